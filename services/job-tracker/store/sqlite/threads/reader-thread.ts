import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { bindAll, methodsOf } from '../../common/facets.js';
import { listAudit, listRevocations } from '../audit.js';
import { catalogReads } from '../catalog.js';
import { openForReading, usedBytes } from '../database.js';
import { FeedbackReads } from '../reads/feedback-reads.js';
import { InstanceReads } from '../reads/instance-reads.js';
import { KeyReads } from '../reads/key-reads.js';
import { ScheduleReads } from '../reads/schedule-reads.js';
import { QueueReads } from '../reads/queue-reads.js';
import { answer, servedBy } from './serve-calls.js';
import { listReleases, readCounts } from '../statistics.js';
import type { CallMessage } from './store-thread.js';

const port = parentPort as MessagePort;
const db = openForReading((workerData as { file: string }).file);

const served = {
  ...methodsOf(new InstanceReads(db)),
  ...methodsOf(new FeedbackReads(db)),
  ...methodsOf(new QueueReads(db)),
  ...methodsOf(new KeyReads(db)),
  ...methodsOf(new ScheduleReads(db)),
  ...bindAll(db, { listAudit, listRevocations, readCounts, listReleases, size: usedBytes }),
  ...bindAll(db, catalogReads),
  close: (): void => void db.close(),
};

/** The calls that this thread serves. */
export type ReaderCalls = typeof served;

port.on('message', (message: CallMessage) => answer(port, message.call, servedBy(served, message)));
