import type { AuditStore } from '../../../services/job-tracker/store/audit-store.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { CommitFailed } from '../../../services/job-tracker/store/commit-failed.ts';
import { forward } from '../../../services/job-tracker/store/common/facets.ts';
import type {
  ExecutingRow,
  GroupCounts,
  ReadyChoice,
  ReadyDemands,
  ReadyKey,
  ReadyRow,
} from '../../../services/job-tracker/store/queue-rows.ts';
import type {
  FeedbackRow,
  FeedbackSettlement,
  LogRow,
} from '../../../services/job-tracker/store/log-and-feedback-rows.ts';
import type {
  CommitBatch,
  HeldEpoch,
  LoadedPartition,
  OwnerIdentity,
  QueueStore,
  StoredOwner,
  StoreIdentity,
} from '../../../services/job-tracker/store/queue-store.ts';
import type {
  GuardedRun,
  PastPeriodsChange,
  ScheduleKey,
  ScheduleRow,
} from '../../../services/job-tracker/store/schedule-store.ts';
import type { StoreHealth } from '../../../services/job-tracker/store/store-health.ts';
import type { Outcome } from '../../../services/job-tracker/store/transitions.ts';
import type { UserStore } from '../../../services/job-tracker/store/user-store.ts';
import type { StatisticsStore } from '../../../services/job-tracker/store/statistics-store.ts';
import type { StatusStore } from '../../../services/job-tracker/store/status-store.ts';
import { MemoryContinuity } from './memory-continuity.ts';
import type { MemoryDatabase } from './memory-database.ts';
import { MemoryStatus } from './memory-status.ts';
import { taskKey } from './rows.ts';
import type { Dismissal } from '../../../services/job-tracker/store/status-store.ts';
import { erase } from './erase.ts';

/** Number of lines in one step of the background queue. */
const stepLines = 200;

/** The connection over which statements reach the database. */
export interface StatementLane {
  /** Whether the database cannot be reached. */
  readonly isCutOff?: boolean;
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

  readonly status: StatusStore = new MemoryStatus((name, statement) => this.#run(name, statement));
  readonly audit: AuditStore = this.#facet('audit');
  readonly users: UserStore = this.#facet('users');
  readonly catalog: QueueStore['catalog'] = this.#facet('catalog');
  readonly continuity: MemoryContinuity;
  #lastAppend: Promise<void> = Promise.resolve();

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
    this.continuity = new MemoryContinuity(db, (name, statement) => this.#run(name, statement));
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
    return this.continuity.write('take', (db) => db.take(partitions, owner, now));
  }

  release(held: readonly HeldEpoch[]): Promise<void> {
    return this.#run('release', (db) => db.release(held));
  }

  raiseEpochs(epoch: number): Promise<void> {
    return this.#run('raiseEpochs', (db) => db.raiseEpochs(epoch));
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

  recount(nodeGroup: string, max: number): Promise<GroupCounts> {
    return this.#run('recount', (db) => db.recount(nodeGroup, max));
  }

  nextDue(partition: number): Promise<number | undefined> {
    return this.#run('nextDue', (db) => db.nextDue(partition));
  }

  commit(batch: CommitBatch): Promise<Outcome[]> {
    if (!this.#open) return Promise.reject(new CommitFailed('STORE_FAILED', 'the store is not open', true));
    return this.continuity.write('commit', (db) => db.commit(batch));
  }

  appendLogs(nodeGroup: string, lines: readonly LogRow[]): Promise<void> {
    const appended = this.#lastAppend.then(() => this.#appendInSteps(nodeGroup, lines));
    this.#lastAppend = appended.catch(() => undefined);
    return appended;
  }

  async #appendInSteps(nodeGroup: string, lines: readonly LogRow[]): Promise<void> {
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

  keepLastRuns(sched: number, text: string): Promise<void> {
    return this.#run('keepLastRuns', ({ tables }) => {
      if ([...tables.schedules.values()].some((row) => row.sched === sched)) tables.lastRuns.set(sched, text);
    });
  }

  changePastPeriods({ from, ...change }: PastPeriodsChange): Promise<boolean> {
    return this.#run('changePastPeriods', ({ tables }) => {
      const past = tables.pastPeriods.get(taskKey(change));
      if (past?.periods === from) tables.pastPeriods.set(taskKey(change), { ...past, ...change });
      return past?.periods === from;
    });
  }

  erase(ids: readonly string[]): Promise<void> {
    return this.#run('erase', ({ tables }) => ids.forEach((id) => erase(tables, id)));
  }

  dismiss(ids: readonly string[], dismissal: Dismissal | undefined): Promise<void> {
    return this.#run('dismiss', ({ tables }) => {
      for (const row of ids.map((id) => tables.byId.get(id)))
        if (row?.endedAt) row.dismissal = dismissal && (row.dismissal ?? dismissal);
    });
  }

  forgetDeletedSchedules(before: number): Promise<number> {
    return this.#run('forgetDeletedSchedules', ({ tables }) => {
      const gone = [...tables.definitions].filter(
        ([key, [last]]) => last && last.deletedAt < before && !tables.schedules.has(key) && !tables.past.has(last.id),
      );
      for (const [key] of gone) tables.definitions.delete(key);
      return gone.flatMap(([, versions]) => versions).length;
    });
  }

  purge(before: number, limit: number, _waitMs?: number, retentionMs = 0): Promise<number> {
    return this.#run('purge', (db) => db.purge(before, limit, retentionMs));
  }

  shrink(maxBytes: number, until: number, limit: number): Promise<number> {
    return this.#run('shrink', (db) => db.shrink(maxBytes, until, limit));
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

  async indexArrivals(): Promise<void> {}

  async health(): Promise<StoreHealth> {
    return {
      state: this.#lane.isCutOff ? 'AWAY' : this.#open ? 'OK' : 'CLOSED',
      message: '',
      freeBytes: undefined,
      clockOffsetMs: this.#clockOffsetMs(),
      warnings: [],
    };
  }

  async close(): Promise<void> {
    this.#open = false;
  }

  #facet<K extends 'audit' | 'users' | 'catalog'>(facet: K): QueueStore[K] {
    const call = (db: MemoryDatabase, name: string, args: unknown[]): unknown =>
      Reflect.apply(Reflect.get(db[facet], name) as () => unknown, db[facet], args);
    return forward((name, args) => this.#run(name, (db) => call(db, name, args))) as QueueStore[K];
  }

  async #run<T>(name: string, statement: (db: MemoryDatabase) => T): Promise<T> {
    if (!this.#open) throw new LtsError('STORE_FAILED', 'the store is not open');
    return this.#lane.run(name, () => statement(this.#db));
  }
}
