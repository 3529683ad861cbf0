import type { AuditFilter, AuditRow, AuditStore } from '../../../services/job-tracker/store/audit-store.js';
import type { Revocation } from '../../../shared/access/tokens/revocations.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import {
  type CommitBatch,
  CommitFailed,
  type ExecutingRow,
  type FeedbackRow,
  type FeedbackSettlement,
  type GroupCounts,
  type GuardedRun,
  type HeldEpoch,
  type LoadedPartition,
  type LogRow,
  type Outcome,
  type OwnerIdentity,
  type QueueStore,
  type PastDefinition,
  type PastSchedule,
  type ReadyChoice,
  type ReadyDemands,
  type ReadyKey,
  type ReadyRow,
  type ScheduleKey,
  type ScheduleRow,
  type StoredOwner,
  type StoreHealth,
  type StoreIdentity,
} from '../../../services/job-tracker/store/queue-store.js';
import type {
  AttemptRow,
  IdPage,
  IdRange,
  InstanceFilter,
  InstanceRow,
  InstanceTarget,
  KnownState,
  LivePage,
} from '../../../services/job-tracker/store/status-store.js';
import { isChosen } from '../../../services/job-tracker/store/group-choice.js';
import { page } from '../../../services/job-tracker/store/page.js';
import { type UserStore, usersBehind } from '../../../services/job-tracker/store/user-store.js';
import { namesOf } from '../../../services/job-tracker/store/task-key.js';
import type { InstanceState } from '../../../services/job-tracker/store/instance-state.js';
import type { StatisticsStore } from '../../../services/job-tracker/store/statistics-store.js';
import type { MemoryDatabase } from './memory-database.js';
import { attemptOf, isBefore, type Row, taskKey } from './rows.js';

/** Number of lines in one step of the lower lane. */
const stepLines = 200;
/** Number of instances that one page of a list looks at. */
const scanRows = 5_000;

/** The connection over which statements reach the database. */
export interface StatementLane {
  /** Runs a statement in the order of the calls. */
  run<T>(name: string, statement: () => T): Promise<T>;
}

/** Runs one statement after the other, each in its own turn of the event loop. */
class TurnByTurn implements StatementLane {
  #last: Promise<unknown> = Promise.resolve();

  run<T>(_name: string, statement: () => T): Promise<T> {
    const result = this.#last.then(statement);
    this.#last = result.catch(() => undefined).then(() => new Promise((resolve) => setImmediate(resolve)));
    return result;
  }
}

/** A connection to the database. */
export class MemoryStore implements QueueStore {
  readonly #db: MemoryDatabase;
  readonly #wanted: { cluster: string; partitions: number };
  readonly #lane: StatementLane;
  readonly #clockOffsetMs: () => number;
  #open = false;

  readonly users: UserStore = usersBehind((name, args) =>
    this.#run(name, ({ users }) => (users[name] as (...given: readonly unknown[]) => unknown).apply(users, [...args])),
  );

  /** @param clockOffsetMs the store's clock minus the clock of the host */
  constructor(
    db: MemoryDatabase,
    wanted: { cluster: string; partitions: number } = db,
    lane: StatementLane = new TurnByTurn(),
    clockOffsetMs = (): number => 0,
  ) {
    this.#db = db;
    this.#wanted = wanted;
    this.#lane = lane;
    this.#clockOffsetMs = clockOffsetMs;
  }

  /** These numbers change nothing in the cluster, so they need no place in the order of the calls. */
  get statistics(): StatisticsStore {
    return this.#db.statistics;
  }

  open(): Promise<StoreIdentity> {
    const { cluster, partitions } = this.#wanted;
    return this.#lane.run('open', () => {
      const db = this.#db;
      if (db.cluster !== cluster)
        throw new LtsError('STORE_FOREIGN', `the store is of cluster "${db.cluster}", this one is "${cluster}"`);
      if (db.partitions !== partitions)
        throw new LtsError('CONFIG_INVALID', `the store has ${db.partitions} partitions, configured are ${partitions}`);
      this.#open = true;
      return { storeId: db.storeId, cluster, partitions };
    });
  }

  take(partitions: readonly number[], owner: OwnerIdentity, now: number): Promise<HeldEpoch[]> {
    return this.#run('take', (db) => db.take(partitions, owner, now));
  }

  release(held: readonly HeldEpoch[]): Promise<void> {
    return this.#run('release', (db) => db.release(held));
  }

  owners(): Promise<StoredOwner[]> {
    return this.#run('owners', ({ tables }) => tables.owners.map(({ takenAt: _takenAt, ...owner }) => owner));
  }

  fenced(held: readonly HeldEpoch[]): Promise<number[]> {
    return this.#run('fenced', (db) => db.fenced(held));
  }

  load(partitions: readonly number[]): Promise<LoadedPartition[]> {
    return this.#run('load', (db) => partitions.map((partition) => db.load(partition)));
  }

  readReady(nodeGroup: string, after: ReadyKey | undefined, limit: number, only?: ReadyChoice): Promise<ReadyRow[]> {
    return this.#run('readReady', (db) => db.readReady(nodeGroup, after, limit, only));
  }

  seekReady(nodeGroup: string, after: ReadyKey, types: readonly string[]): Promise<ReadyKey | undefined> {
    return this.#run('seekReady', (db) => db.seekReady(nodeGroup, after, types));
  }

  readDemands(nodeGroup: string, after: ReadyKey | undefined, rows: number): Promise<ReadyDemands> {
    return this.#run('readDemands', (db) => db.readDemands(nodeGroup, after, rows));
  }

  readExecuting(partition: number, afterSeq: number, limit: number): Promise<ExecutingRow[]> {
    return this.#run('readExecuting', (db) => db.readExecuting(partition, afterSeq, limit));
  }

  recount(nodeGroup: string, most: number): Promise<GroupCounts> {
    return this.#run('recount', (db) => db.recount(nodeGroup, most));
  }

  nextDue(partition: number): Promise<number | undefined> {
    return this.#run('nextDue', (db) => db.nextDue(partition));
  }

  commit(batch: CommitBatch): Promise<Outcome[]> {
    if (!this.#open) return Promise.reject(new CommitFailed('STORE_FAILED', 'the store is not open', true));
    return this.#run('commit', (db) => db.commit(batch));
  }

  async appendLogs(nodeGroup: string, lines: readonly LogRow[]): Promise<void> {
    for (let from = 0; from < lines.length; from += stepLines)
      await this.#run('appendLogs', (db) => db.appendLogs(nodeGroup, lines.slice(from, from + stepLines)));
  }

  readFeedback(
    submitNodeGroup: string,
    partitions: readonly number[],
    afterSeq: number,
    now: number,
    limit: number,
  ): Promise<FeedbackRow[]> {
    return this.#run('readFeedback', (db) => db.readFeedback(submitNodeGroup, partitions, afterSeq, now, limit));
  }

  settleFeedback(settled: FeedbackSettlement): Promise<void> {
    return this.#run('settleFeedback', (db) => db.settleFeedback(settled));
  }

  resendFeedback(ids: readonly string[], submitNodeGroup: string, now: number): Promise<number> {
    return this.#run('resendFeedback', (db) => db.resendFeedback(ids, submitNodeGroup, now));
  }

  purge(before: number, limit: number): Promise<number> {
    return this.#run('purge', (db) => db.purge(before, limit));
  }

  shrink(maxBytes: number, until: number, limit: number): Promise<number> {
    return this.#run('shrink', (db) => db.shrink(maxBytes, until, limit));
  }

  appendAudit(rows: readonly Omit<AuditRow, 'seq'>[]): Promise<void> {
    return this.#run('appendAudit', (db) => db.audit.appendAudit(rows));
  }

  listAudit(filter: AuditFilter): ReturnType<AuditStore['listAudit']> {
    return this.#run('listAudit', (db) => db.audit.listAudit(filter));
  }

  forgetAudit(before: number, keep: number): Promise<number> {
    return this.#run('forgetAudit', (db) => db.audit.forgetAudit(before, keep));
  }

  revoke(revocation: Revocation): Promise<void> {
    return this.#run('revoke', (db) => db.audit.revoke(revocation));
  }

  listRevocations(): Promise<Revocation[]> {
    return this.#run('listRevocations', (db) => db.audit.listRevocations());
  }

  findInstance(target: InstanceTarget): Promise<InstanceRow | undefined> {
    return this.#run('findInstance', (db) => {
      const row = db.tables.byId.get(('id' in target ? target.id : db.newestOf(target)) ?? '');
      return row === undefined || row.state === 'IGNORED' ? undefined : instanceRow(row, row.job);
    });
  }

  listInstances({
    nodeGroup,
    taskId,
    states,
    type = '',
    worker = '',
    from = -Infinity,
    until = Infinity,
    before,
    limit,
  }: InstanceFilter): Promise<{ rows: InstanceRow[]; nextBefore: number | undefined }> {
    return this.#run('listInstances', ({ tables }) => {
      const older = [...tables.rows.values()].reverse().filter(({ seq }) => seq < (before ?? Number.MAX_SAFE_INTEGER));
      const scanned = older.slice(0, scanRows);
      const found = scanned.filter(
        (row) =>
          row.state !== 'IGNORED' &&
          isChosen(row.nodeGroup, nodeGroup) &&
          (taskId === '' || row.taskId === taskId) &&
          (states.length === 0 || states.includes(stateOf(row))) &&
          (type === '' || row.type === type) &&
          (worker === '' || workerOf(row) === worker) &&
          (row.endedAt || row.dueAt) >= from &&
          (row.endedAt || row.dueAt) < until,
      );
      const rows = found.slice(0, limit).map((row) => instanceRow(row, undefined));
      const last = rows.length === limit ? rows.at(-1) : older.length > scanRows ? scanned.at(-1) : undefined;
      return { rows, nextBefore: last?.seq };
    });
  }

  async listByIds(filter: Omit<InstanceFilter, 'before'>, { from, before }: IdRange): Promise<IdPage> {
    const all = await this.listInstances({ ...filter, before: undefined, limit: Number.MAX_SAFE_INTEGER });
    const found = all.rows.filter(({ id }) => id >= from && id < before).toSorted((a, b) => (a.id < b.id ? 1 : -1));
    const rows = found.slice(0, filter.limit);
    return { rows, nextBefore: rows.length === filter.limit ? rows.at(-1)?.id : undefined };
  }

  findStates(ids: readonly string[]): Promise<KnownState[]> {
    return this.#run('findStates', ({ tables }) =>
      ids.flatMap((id) => {
        const row = tables.byId.get(id);
        return row === undefined || row.state === 'IGNORED' ? [] : [instanceRow(row, undefined)];
      }),
    );
  }

  findJobs(ids: readonly string[]): Promise<Buffer[]> {
    return this.#run(
      'findJobs',
      ({ tables }) =>
        page(
          ids.map((id) => tables.byId.get(id)?.job ?? Buffer.alloc(0)),
          ids.length,
          (job) => job,
        ).rows,
    );
  }

  listLive(nodeGroup: string, afterKey: string, limit: number): Promise<LivePage> {
    return this.#run('listLive', ({ tables }) => {
      const alive = [...tables.live.values()].filter((row) => row.nodeGroup === nodeGroup && row.key > afterKey);
      const keys = [...new Set(alive.map(({ key }) => key))].toSorted((a, b) => (a < b ? -1 : 1)).slice(0, limit);
      const rows = keys.flatMap((key) =>
        alive.filter((row) => row.key === key).map((row) => instanceRow(row, undefined)),
      );
      return { rows, nextAfter: keys.length < limit ? undefined : keys.at(-1) };
    });
  }

  oldestArrival(): Promise<number | undefined> {
    return this.#run('oldestArrival', ({ tables }) => [...tables.rows.values()][0]?.createdAt);
  }

  size(): Promise<number> {
    return this.#run('size', (db) => db.bytes);
  }

  listAttempts(id: string): Promise<AttemptRow[]> {
    return this.#run('listAttempts', ({ tables }) => {
      const row = tables.byId.get(id);
      if (row === undefined) return [];
      const running = row.state === 'EXECUTING' || row.state === 'CANCELLING' ? [attemptOf(row)] : [];
      return [...row.records, ...running].map((record) => ({ ...record }));
    });
  }

  listLogs(
    id: string,
    attempt: number,
    afterLine: number,
    limit: number,
    lastLine = Infinity,
  ): Promise<{ rows: LogRow[]; nextAfter: number | undefined }> {
    return this.#run('listLogs', ({ tables }) => {
      const numbered = (tables.logs.get(id) ?? []).map((row, index) => ({ row, line: index + 1 }));
      const found = numbered.filter(
        ({ row, line }) => line > afterLine && line <= lastLine && (attempt === 0 || row.attempt === attempt),
      );
      const page = found.slice(0, limit);
      return { rows: page.map(({ row }) => row), nextAfter: found.length > limit ? page.at(-1)?.line : undefined };
    });
  }

  lastLogLine(id: string, attempt: number, skipped: number, lastLine?: number): Promise<number> {
    return this.#run('lastLogLine', ({ tables }) => {
      const rows = (tables.logs.get(id) ?? []).slice(0, lastLine);
      return (
        rows.flatMap((row, index) => (attempt === 0 || row.attempt === attempt ? [index + 1] : [])).at(-1 - skipped) ??
        0
      );
    });
  }

  listFeedback(submitNodeGroup: string, deadOnly: boolean, limit: number): Promise<FeedbackRow[]> {
    return this.#run('listFeedback', (db) => {
      const rows = db.owed(submitNodeGroup);
      const alive = deadOnly ? [] : rows.filter(({ dead }) => !dead);
      return [...rows.filter(({ dead }) => dead), ...alive].slice(0, limit);
    });
  }

  countFeedback(): Promise<{ submitNodeGroup: string; owed: number; dead: number }[]> {
    return this.#run('countFeedback', (db) => {
      const rows = db.owed('');
      return [...new Set(rows.map((row) => row.submitNodeGroup))].sort().map((submitNodeGroup) => {
        const ofGroup = rows.filter((row) => row.submitNodeGroup === submitNodeGroup);
        return { submitNodeGroup, owed: ofGroup.length, dead: ofGroup.filter(({ dead }) => dead).length };
      });
    });
  }

  countBefore(nodeGroup: string, key: ReadyKey, most: number): Promise<number> {
    return this.#run('countBefore', ({ tables }) =>
      Math.min(most, tables.in('READY').filter((row) => row.nodeGroup === nodeGroup && isBefore(row, key)).length),
    );
  }

  readSchedules(
    partition: number,
    after: ScheduleKey | undefined,
    until: number,
    limit: number,
  ): Promise<ScheduleRow[]> {
    // The answer may be old: statements on their way into the database are missing.
    const rows = this.#db.readSchedules(partition, after, until, limit);
    return this.#run('readSchedules', () => rows);
  }

  readSchedule(nodeGroup: string, taskId: string): Promise<ScheduleRow | undefined> {
    return this.#run('readSchedule', (db) => db.readSchedule(nodeGroup, taskId));
  }

  readUnguardedRuns(nodeGroup: string, taskId: string, limit: number): Promise<GuardedRun[]> {
    return this.#run('readUnguardedRuns', (db) => db.readUnguardedRuns(nodeGroup, taskId, limit));
  }

  listSchedules(filter: Parameters<QueueStore['listSchedules']>[0]): Promise<ScheduleRow[]> {
    return this.#run('listSchedules', (db) => db.listSchedules(filter));
  }

  listNextSchedules(nodeGroup: string, after: ScheduleKey, limit: number): Promise<ScheduleRow[]> {
    const behind = (row: ScheduleRow, key: Partial<ScheduleRow>): number =>
      (row.nextAt ?? 0) - (key.nextAt ?? 0) || row.sched - (key.sched ?? 0);
    return this.#run('listNextSchedules', (db) =>
      db
        .listSchedules({ nodeGroup, state: 'ACTIVE', after: undefined, limit: Infinity })
        .filter((row) => row.nextAt !== undefined && behind(row, after) > 0)
        .toSorted(behind)
        .slice(0, limit),
    );
  }

  listDefinitions(nodeGroup: string, taskId: string): Promise<PastDefinition[]> {
    return this.#run('listDefinitions', ({ tables }) => [
      ...(tables.definitions.get(taskKey({ nodeGroup, taskId })) ?? []),
    ]);
  }

  findSchedule(nodeGroup: string, taskId: string): Promise<ScheduleRow | undefined> {
    return this.#run('findSchedule', (db) => db.findSchedule(nodeGroup, taskId));
  }

  findPastSchedule(nodeGroup: string, taskId: string): Promise<PastSchedule | undefined> {
    return this.#run('findPastSchedule', (db) => db.findPastSchedule(nodeGroup, taskId));
  }

  async noteArrivals(): Promise<void> {}

  async health(): Promise<StoreHealth> {
    return {
      state: this.#open ? 'OK' : 'CLOSED',
      message: '',
      freeBytes: undefined,
      clockOffsetMs: this.#clockOffsetMs(),
      warnings: [],
    };
  }

  async close(): Promise<void> {
    this.#open = false;
  }

  async #run<T>(name: string, statement: (db: MemoryDatabase) => T): Promise<T> {
    if (!this.#open) throw new LtsError('STORE_FAILED', 'the store is not open');
    return this.#lane.run(name, () => statement(this.#db));
  }
}

function stateOf({ state }: Row): InstanceState {
  return state === 'BLOCKED' ? 'WAITING' : (state as InstanceState);
}

/** Returns the worker on which the instance runs or has ended. */
function workerOf({ state, worker, endedAt, records }: Row): string | undefined {
  if (state === 'EXECUTING' || state === 'CANCELLING') return worker.nodeId;
  const last = records.at(-1);
  return endedAt > 0 && last?.endedAt === endedAt ? last.worker : undefined;
}

function instanceRow(row: Row, job: Buffer | undefined): InstanceRow {
  const {
    seq,
    id,
    nodeGroup,
    type,
    priority,
    createdAt,
    dueAt,
    key,
    scheduledAt,
    endedAt,
    attempts,
    retryTimes,
    lostTimes,
    message,
    worker,
  } = row;
  return {
    seq,
    id,
    nodeGroup,
    type,
    priority,
    state: stateOf(row),
    blocked: row.state === 'BLOCKED',
    createdAt,
    dueAt,
    ...namesOf(key, scheduledAt),
    endedAt,
    attempts,
    retryTimes,
    lostTimes,
    worker: row.state === 'EXECUTING' || row.state === 'CANCELLING' ? worker.nodeId : '',
    message,
    job,
  };
}
