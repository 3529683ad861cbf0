import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import type { HeldEpoch, ReadyKey } from '../../queue-store.js';
import type { AuditFilter } from '../../audit-store.js';
import type { GroupChoice } from '../../group-choice.js';
import type { CountsFilter } from '../../statistics-store.js';
import type { IdRange, InstanceFilter } from '../../status-store.js';
import { listAudit, listRevocations } from '../audit.js';
import { openForReading } from '../database.js';
import { FeedbackReads } from '../reads/feedback-reads.js';
import { InstanceReads } from '../reads/instance-reads.js';
import { ScheduleReads, type ScheduleFilter } from '../reads/schedule-reads.js';
import { QueueReads } from '../reads/queue-reads.js';
import { answer, servedBy } from './serve-calls.js';
import { sizeOf } from '../retention/size.js';
import { listReleases, readCounts } from '../statistics.js';
import type { CallMessage } from './store-thread.js';

const port = parentPort as MessagePort;
const db = openForReading((workerData as { file: string }).file);
const instances = new InstanceReads(db);
const feedback = new FeedbackReads(db);
const queues = new QueueReads(db);
const schedules = new ScheduleReads(db);

const served = {
  findById: (id: string) => instances.byId(id),
  findLive: (nodeGroup: string, taskId: string) => instances.liveOfTask(nodeGroup, taskId),
  searchTask: (nodeGroup: string, taskId: string, before: number) => instances.searchTask(nodeGroup, taskId, before),
  listInstances: (filter: InstanceFilter) => instances.list(filter),
  listByIds: (filter: Omit<InstanceFilter, 'before'>, range: IdRange) => instances.byIds(filter, range),
  findStates: (ids: readonly string[]) => instances.states(ids),
  findJobs: (ids: readonly string[]) => instances.jobs(ids),
  listLive: (nodeGroup: string, afterKey: string, limit: number) => instances.live(nodeGroup, afterKey, limit),
  oldestArrival: () => instances.oldestArrival(),
  listAttempts: (id: string) => instances.attempts(id),
  listLogs: (...which: Parameters<QueueReads['logs']>) => queues.logs(...which),
  lastLogLine: (...which: Parameters<QueueReads['lastLog']>) => queues.lastLog(...which),
  countBefore: (nodeGroup: string, key: ReadyKey, most: number) => queues.countBefore(nodeGroup, key, most),
  readDemands: (nodeGroup: string, after: ReadyKey | undefined, rows: number) => queues.demands(nodeGroup, after, rows),
  owners: () => queues.owners(),
  size: () => sizeOf(db),
  fenced: (held: readonly HeldEpoch[]) => queues.fenced(held),
  readFeedback: (group: string, partitions: readonly number[], afterSeq: number, now: number, limit: number) =>
    feedback.due(group, partitions, afterSeq, now, limit),
  listFeedback: (group: string, deadOnly: boolean, limit: number) => feedback.list(group, deadOnly, limit),
  countFeedback: () => feedback.counts(),
  listSchedules: (filter: ScheduleFilter) => schedules.list(filter),
  listNextSchedules: (...which: Parameters<ScheduleReads['next']>) => schedules.next(...which),
  listDefinitions: (nodeGroup: string, taskId: string) => schedules.definitions(nodeGroup, taskId),
  findSchedule: (nodeGroup: string, taskId: string) => schedules.find(nodeGroup, taskId),
  searchPast: (nodeGroup: string, taskId: string, before: number) => schedules.searchPast(nodeGroup, taskId, before),
  listAudit: (filter: AuditFilter) => listAudit(db, filter),
  listRevocations: () => listRevocations(db),
  readCounts: (filter: CountsFilter) => readCounts(db, filter),
  listReleases: (nodeGroup: GroupChoice, until: number, limit: number) => listReleases(db, nodeGroup, until, limit),
  close: () => void db.close(),
};

/** The calls that this thread serves. */
export type ReaderCalls = typeof served;

port.on('message', (message: CallMessage) => answer(port, message.call, servedBy(served, message)));
