import type { Database } from 'better-sqlite3';
import { countMessages, listChunks, listMessages } from '../journals.ts';
import { bindAll, methodsOf } from '../../common/facets.ts';
import { listAudit, listRevocations } from '../audit.ts';
import { catalogReads } from '../catalog.ts';
import { openForReading, usedBytes } from '../database.ts';
import { countBackoffs } from '../failures.ts';
import { findDeletions, listDeletedSchedules } from '../deleted-schedules.ts';
import { findPastPeriods, listPastPeriods } from '../past-periods.ts';
import { FeedbackReads } from '../reads/feedback-reads.ts';
import { InstanceReads } from '../reads/instance-reads.ts';
import { KeyReads } from '../reads/key-reads.ts';
import { ScheduleReads } from '../reads/schedule-reads.ts';
import { QueueReads } from '../reads/queue-reads.ts';
import { findLiveTasks } from '../reads/live-tasks.ts';
import { findRequests } from '../requests.ts';
import { answer, servedBy } from './serve-calls.ts';
import { listReleases, readCounts } from '../statistics.ts';
import type { ThreadPort } from './store-thread.ts';
import { findOwed, listDuplicates } from '../retention/erase.ts';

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
    listDeletedSchedules,
    findDeletions,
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
