import type { Database } from 'better-sqlite3';
import { countMessages, listChunks, listMessages } from '../journals.js';
import { bindAll, methodsOf } from '../../common/facets.js';
import { listAudit, listRevocations } from '../audit.js';
import { catalogReads } from '../catalog.js';
import { openForReading, usedBytes } from '../database.js';
import { countBackoffs } from '../failures.js';
import { findPastPeriods, listPastPeriods } from '../past-periods.js';
import { FeedbackReads } from '../reads/feedback-reads.js';
import { InstanceReads } from '../reads/instance-reads.js';
import { KeyReads } from '../reads/key-reads.js';
import { ScheduleReads } from '../reads/schedule-reads.js';
import { QueueReads } from '../reads/queue-reads.js';
import { findLiveTasks } from '../reads/live-tasks.js';
import { findRequests } from '../requests.js';
import { answer, servedBy } from './serve-calls.js';
import { listReleases, readCounts } from '../statistics.js';
import type { ThreadPort } from './store-thread.js';
import { findOwed, listDuplicates } from '../retention/erase.js';

const callsOf = (db: Database) => ({
  ...methodsOf(new InstanceReads(db)),
  ...methodsOf(new FeedbackReads(db)),
  ...methodsOf(new QueueReads(db)),
  ...methodsOf(new KeyReads(db)),
  ...methodsOf(new ScheduleReads(db)),
  ...bindAll(db, {
    countBackoffs,
    listAudit,
    listRevocations,
    readCounts,
    listReleases,
    listChunks,
    listMessages,
    countMessages,
    size: usedBytes,
  }),
  ...bindAll(db, {
    ...catalogReads,
    findLiveTasks,
    findPastPeriods,
    listPastPeriods,
    findRequests,
    findOwed,
    listDuplicates,
  }),
  close: (): void => void db.close(),
});

/** The calls that the reader serves. */
export type ReaderCalls = ReturnType<typeof callsOf>;

/** Serves the reads of a store. */
export function serve(port: ThreadPort, data: unknown): void {
  const served = callsOf(openForReading((data as { file: string }).file));
  port.on('message', (message) => answer(port, message.call, servedBy(served, message)));
}
