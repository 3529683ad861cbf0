import { page } from '../../../services/job-tracker/store/page.ts';
import { withGap } from './log-gap.ts';
import { runPhaseOf } from '../../../services/job-tracker/store/common/run-phase.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { runNamedIn } from '../../../shared/workflow/step-elsewhere.ts';
import { isChosen } from '../../../services/job-tracker/store/group-choice.ts';
import { CommitFailed } from '../../../services/job-tracker/store/commit-failed.ts';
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
} from '../../../services/job-tracker/store/queue-store.ts';
import {
  type GuardedRun,
  type PastSchedule,
  type ScheduleKey,
  type ScheduleQueries,
  type ScheduleRow,
} from '../../../services/job-tracker/store/schedule-store.ts';
import { startsOfTurn } from '../../../services/job-tracker/store/common/turn-starts.ts';
import type {
  Outcome,
  Promote,
  PromoteOutcome,
  Start,
  Transition,
} from '../../../services/job-tracker/store/transitions.ts';
import { isManual, isGuarded, isRunKey, namesOf } from '../../../services/job-tracker/store/task-key.ts';
import { timeOfId } from '../../../shared/ids.ts';
import { allKeys, heldByKeyUntil } from '../../../services/job-tracker/store/key-store.ts';
import { ownLimits, storeNotedKeys } from './keys.ts';
import { runsOf } from './end-runs.ts';
import {
  type EndedSchedule,
  isBefore,
  readyRow,
  type Row,
  type RowState,
  small,
  type StoredSchedule,
  Tables,
  taskKey,
} from './rows.ts';
import { purgeRequests } from './requests.ts';
import { keptStateOf } from './run-states.ts';
import { applyTransition } from './transitions.ts';
import { MemoryAudit } from './memory-audit.ts';
import { MemoryStatistics } from '../../kit/memory-statistics.ts';
import { MemoryCatalog } from './memory-catalog.ts';
import { MemoryUsers } from './memory-users.ts';
import { undoAhead } from './undo-ahead.ts';
import { keepMsOf } from './erase.ts';
import { demandOf } from '../../../services/job-tracker/store/demand.ts';

/** Assumed size of a row. */
const rowBytes = 500;

/** Called with each commit, in the order in which they take effect. */
export type CommitListener = (batch: CommitBatch, outcomes: readonly Outcome[]) => void;

/**
 * The database behind QueueStore, in memory. Every call is one transaction, which is complete when it returns. The
 * database outlives all connections.
 */
export class MemoryDatabase {
  readonly audit = new MemoryAudit();
  readonly statistics = new MemoryStatistics();
  readonly users = new MemoryUsers();
  readonly catalog = new MemoryCatalog((fence) => this.fenced([fence]).length > 0);
  readonly tables: Tables;
  /** Maximum number of runs that one transition handles, whatever its bound allows. */
  maxRuns = Number.POSITIVE_INFINITY;
  /** Number of connections so far. */
  writers = 0;
  now: () => number = () => 0;
  readonly cluster: string;
  readonly storeId: string;
  /** Called directly after each change. */
  onApplied: (t: Transition, outcome: Outcome) => void = () => undefined;
  onCommit: CommitListener = () => undefined;
  /** Called with each schedule that has to search for its next time because the clock was set back. */
  onSetBack: (schedule: StoredSchedule) => void = () => undefined;
  /** Called with each partition that another owner takes. */
  onTake: (partition: number) => void = () => undefined;

  constructor(cluster: string, partitions: number, storeId: string) {
    this.cluster = cluster;
    this.storeId = storeId;
    this.tables = new Tables(partitions);
  }

  get partitions(): number {
    return this.tables.owners.length;
  }

  commit(batch: CommitBatch): Outcome[] {
    for (const held of batch.epochs) {
      if (this.tables.holds(held)) continue;
      throw new CommitFailed(
        'STALE_EPOCH',
        `partition ${held.partition} has epoch ${this.tables.owners[held.partition]?.epoch}, the commit came with ${held.epoch}`,
        true,
      );
    }
    const unheld = batch.transitions.find(
      ({ partition }) => !batch.epochs.some((held) => held.partition === partition),
    );
    if (unheld !== undefined)
      throw new CommitFailed(
        'STORE_FAILED',
        `a transition touches partition ${unheld.partition}, but the commit brings no epoch for it`,
        true,
      );
    // Listeners get the starts of a turn as transitions of their own, after its promote.
    const [transitions, effects]: [Transition[], Outcome[]] = [[], []];
    const apply = (asked: Transition): Outcome => {
      const t = this.#bounded(asked);
      const outcome = applyTransition(this.tables, t);
      this.onApplied(t, outcome);
      transitions.push(asked);
      effects.push(outcome);
      return t.kind === 'promote' && outcome.kind === 'promote' ? this.#startInTurn(t, outcome, apply) : outcome;
    };
    const outcomes = batch.transitions.map(apply);
    storeNotedKeys(this.tables);
    this.onCommit({ ...batch, transitions }, effects);
    return outcomes;
  }

  #startInTurn(t: Promote, outcome: PromoteOutcome, apply: (start: Start) => Outcome): PromoteOutcome {
    const { tables } = this;
    const starts = startsOfTurn(t, outcome.ready, (seq) => 'runState' in keptStateOf(tables.rows.get(seq) as Row));
    if (starts.length === 0) return outcome;
    for (const start of starts) apply(start);
    const isNoted = tables.notedKeys.values().some(({ partition }) => partition === t.partition);
    const started = starts.map(({ seq, fence }) => ({ seq, fence }));
    return { ...outcome, started, nextDueAt: isNoted ? 0 : outcome.nextDueAt };
  }

  #bounded(t: Transition): Transition {
    if (t.kind === 'endRuns') return { ...t, max: Math.min(t.max, this.maxRuns) };
    if ((t.kind !== 'alter' && t.kind !== 'cancel') || t.bound === undefined) return t;
    return { ...t, bound: { ...t.bound, max: Math.min(t.bound.max, this.maxRuns) } };
  }

  take(partitions: readonly number[], { nodeId, incarnation }: OwnerIdentity, now: number): HeldEpoch[] {
    const unknown = partitions.find((partition) => this.tables.owners[partition] === undefined);
    if (unknown !== undefined) throw new LtsError('CONFIG_INVALID', `the store has no partition ${unknown}`);
    return partitions.map((partition) => {
      const owner = this.tables.owners[partition] as Tables['owners'][number];
      if (owner.takenAt > now) undoAhead(this.tables, partition, now, this.onSetBack);
      // An owner that takes its own partition again knows since when its workers are silent.
      if (owner.incarnation !== incarnation) this.onTake(partition);
      Object.assign(owner, { nodeId, incarnation, takenAt: now });
      return { partition, epoch: ++owner.epoch };
    });
  }

  release(held: readonly HeldEpoch[]): void {
    for (const each of held) {
      const owner = this.tables.owners[each.partition];
      if (owner?.epoch === each.epoch) Object.assign(owner, { epoch: owner.epoch + 1, nodeId: '', incarnation: '' });
    }
  }

  raiseEpochs(epoch: number): void {
    for (const owner of this.tables.owners) owner.epoch = Math.max(owner.epoch, epoch);
  }

  fenced(held: readonly HeldEpoch[]): number[] {
    return held.filter((each) => !this.tables.holds(each)).map(({ partition }) => partition);
  }

  load(partition: number): LoadedPartition {
    const { tables } = this;
    const rows = [...tables.live.values()].filter((row) => row.partition === partition);
    const names = [...tables.groups].filter(([, group]) => group.partition === partition).map(([name]) => name);
    return {
      groups: names.sort().map((nodeGroup) => {
        const ofGroup = rows.filter((row) => row.nodeGroup === nodeGroup);
        const waiting = ofGroup.filter(({ state }) => state === 'WAITING' || state === 'BLOCKED').length;
        const held = ofGroup.filter(({ dueAt }) => dueAt === heldByKeyUntil).length;
        const hasKeys =
          ofGroup.some(({ policy }) => policy.limitKey !== undefined) ||
          [...tables.keys.values()].some((key) => key.nodeGroup === nodeGroup);
        return {
          nodeGroup,
          waiting,
          ready: ofGroup.filter(({ state }) => state === 'READY').length,
          limits: tables.groups.get(nodeGroup)?.limits,
          ...(hasKeys && { keys: { held, limits: ownLimits(tables, nodeGroup, allKeys) } }),
        };
      }),
      executing: this.readExecuting(partition, 0, Number.POSITIVE_INFINITY),
      nextDueAt: this.nextDue(partition),
      schedules: {
        guarded: rows.filter(({ key }) => isGuarded(key)).map(guardedRun),
        resting: this.#schedules(
          (each) => each.partition === partition && each.state === 'ACTIVE' && each.nextAt === undefined,
        ).map(ownerSchedule),
        left: [...tables.left.values()]
          .filter((each) => each.partition === partition)
          .sort((a, b) => a.lastSeq - b.lastSeq)
          .map(({ nodeGroup, taskId, by }) => ({ nodeGroup, taskId, by })),
      },
    };
  }

  readExecuting(partition: number, afterSeq: number, limit: number): ExecutingRow[] {
    return this.tables
      .in('EXECUTING', 'CANCELLING')
      .filter((row) => row.partition === partition && row.seq > afterSeq)
      .slice(0, limit)
      .map(
        ({
          seq,
          id,
          nodeGroup,
          taskId,
          type,
          priority,
          dueAt,
          scheduledAt,
          attempts,
          fence,
          worker,
          assignedAt,
          isAhead = false,
          state,
          retryTimes,
          lostTimes,
          policy,
        }) => ({
          seq,
          id,
          nodeGroup,
          taskId,
          type,
          priority,
          dueAt,
          scheduledAt,
          attempt: attempts,
          fence,
          worker,
          assignedAt,
          isAhead,
          cancelling: state === 'CANCELLING',
          retryTimes,
          lostTimes,
          policy,
        }),
      );
  }

  recount(nodeGroup: string, max: number): GroupCounts {
    const { tables } = this;
    const count = (...states: RowState[]): number =>
      tables.in(...states).filter((row) => row.nodeGroup === nodeGroup).length;
    const scanned = tables.waiting(tables.groups.get(nodeGroup)?.partition ?? -1).length;
    const [ready, blocked] = [count('READY'), count('BLOCKED')];
    return {
      waiting: scanned > max || blocked > max ? undefined : count('WAITING') + blocked,
      ready: ready > max ? undefined : ready,
    };
  }

  nextDue(partition: number): number | undefined {
    return this.tables.nextDue(partition);
  }

  readSchedules(partition: number, after: ScheduleKey | undefined, until: number, limit: number): ScheduleRow[] {
    const key = ({ nextAt, sched }: StoredSchedule): ScheduleKey => ({
      nextAt: nextAt ?? Number.POSITIVE_INFINITY,
      sched,
    });
    const comes = (a: ScheduleKey, b: ScheduleKey): number => a.nextAt - b.nextAt || a.sched - b.sched;
    return this.#schedules(
      (each) =>
        each.partition === partition &&
        each.state === 'ACTIVE' &&
        key(each).nextAt <= until &&
        (after === undefined || comes(after, key(each)) < 0),
    )
      .sort((a, b) => comes(key(a), key(b)))
      .slice(0, limit)
      .map(ownerSchedule);
  }

  readSchedule(nodeGroup: string, taskId: string): ScheduleRow | undefined {
    const row = this.tables.schedules.get(taskKey({ nodeGroup, taskId }));
    return row === undefined ? undefined : ownerSchedule(row);
  }

  readUnguardedRuns(nodeGroup: string, taskId: string, limit: number): GuardedRun[] {
    return runsOf(this.tables, { nodeGroup, taskId })
      .filter(({ key }) => !isGuarded(key))
      .sort((a, b) => (a.key < b.key ? -1 : 1))
      .slice(0, limit)
      .map(guardedRun);
  }

  findSchedule(nodeGroup: string, taskId: string): ScheduleRow | undefined {
    const row = this.tables.schedules.get(taskKey({ nodeGroup, taskId }));
    return row === undefined ? undefined : scheduleRow(row, row.job);
  }

  findPastSchedule(nodeGroup: string, taskId: string): PastSchedule | undefined {
    const past = [...this.tables.past.values()].findLast(
      (each): each is EndedSchedule => 'endedAt' in each && each.nodeGroup === nodeGroup && each.taskId === taskId,
    );
    if (past === undefined) return undefined;
    const times = [...this.tables.rows.values()].filter(
      (row) => row.nodeGroup === nodeGroup && row.taskId === taskId && isRunKey(row.key) && !isManual(row.key),
    );
    const lastAt = times.findLast(({ state }) => state !== 'MISSED' && state !== 'DISCARDED')?.scheduledAt;
    return {
      id: past.id,
      nodeGroup,
      taskId,
      endedAt: past.endedAt,
      job: past.job,
      lastAt,
      answeredAt: times.at(-1)?.createdAt,
    };
  }

  listSchedules({ nodeGroup, state, after, limit }: Parameters<ScheduleQueries['listSchedules']>[0]): ScheduleRow[] {
    const place = (each: { nodeGroup: string; taskId: string }): string => `${each.nodeGroup}\n${each.taskId}`;
    return this.#schedules(
      (each) =>
        isChosen(each.nodeGroup, nodeGroup) &&
        (state === undefined || each.state === state) &&
        (after === undefined || place(each) > place(after)),
    )
      .sort((a, b) => (place(a) < place(b) ? -1 : 1))
      .slice(0, limit)
      .map((row) => scheduleRow(row, undefined));
  }

  #schedules(wanted: (each: StoredSchedule) => boolean): StoredSchedule[] {
    return [...this.tables.schedules.values()].filter(wanted);
  }

  readReady(nodeGroup: string, after: ReadyKey | undefined, limit: number, only?: ReadyChoice): ReadyRow[] {
    return this.#readyBehind(nodeGroup, after)
      .filter((row) => only === undefined || (only.demands.includes(demandOf(row)) && !isBefore(only.upTo, row)))
      .slice(0, limit)
      .map((row) => ({ ...readyRow(row), taskId: row.taskId }));
  }

  seekReady(nodeGroup: string, after: ReadyKey, types: readonly string[]): ReadyKey | undefined {
    const row = this.#readyBehind(nodeGroup, after).find(({ type }) => types.includes(type));
    return row && { priority: row.priority, dueAt: row.dueAt, seq: row.seq };
  }

  readDemands(nodeGroup: string, after: ReadyKey | undefined, rows: number): ReadyDemands {
    const scanned = this.#readyBehind(nodeGroup, after).slice(0, rows);
    const last = scanned.at(-1);
    return {
      demands: [...new Set(scanned.map(demandOf))],
      last: last === undefined ? undefined : { priority: last.priority, dueAt: last.dueAt, seq: last.seq },
      more: scanned.length === rows,
    };
  }

  #readyBehind(nodeGroup: string, after: ReadyKey | undefined): Row[] {
    return this.tables
      .in('READY')
      .filter((row) => row.nodeGroup === nodeGroup && (after === undefined || isBefore(after, row)))
      .sort((a, b) => (isBefore(a, b) ? -1 : 1));
  }

  appendLogs(nodeGroup: string, lines: readonly LogRow[]): void {
    for (const line of lines) {
      const row = this.tables.byId.get(line.id);
      if (row?.nodeGroup !== nodeGroup || row.policy.erased) continue;
      const known = this.tables.logs.get(line.id) ?? [];
      known.push({ ...line, line: (known.at(-1)?.line ?? 0) + 1, dropped: 0 });
      this.tables.logs.set(line.id, line.dropThrough ? withGap(known, line.attempt, line.dropThrough) : known);
    }
  }

  readFeedback(
    submitNodeGroup: string,
    partitions: readonly number[],
    afterSeq: number,
    now: number,
    limit: number,
  ): FeedbackRow[] {
    const due = this.owed(submitNodeGroup).filter(
      (row) =>
        !row.dead &&
        row.seq > afterSeq &&
        row.nextAt <= now &&
        partitions.includes(this.tables.groups.get(row.nodeGroup)?.partition ?? -1),
    );
    return page(due, limit, ({ message }) => message).rows;
  }

  /** Returns copies of the results that are owed to the group, oldest first. An empty name means all groups. */
  owed(submitNodeGroup: string): FeedbackRow[] {
    return [...this.tables.feedback.values()]
      .filter((row) => isChosen(row.submitNodeGroup, submitNodeGroup))
      .map((row) => ({ ...row }));
  }

  settleFeedback({ taken, failed }: FeedbackSettlement): void {
    for (const id of taken) this.tables.feedback.delete(id);
    for (const { id, message, nextAt, dead } of failed) {
      const row = this.tables.feedback.get(id);
      if (row !== undefined) Object.assign(row, { deliveries: row.deliveries + 1, lastError: message, nextAt, dead });
    }
  }

  resendFeedback(ids: readonly string[], submitNodeGroup: string, now: number): number {
    const wanted = [...this.tables.feedback.values()].filter(
      (row) => row.dead && (ids.length > 0 ? ids.includes(row.id) : row.submitNodeGroup === submitNodeGroup),
    );
    for (const row of wanted) Object.assign(row, { dead: false, deliveries: 0, nextAt: now });
    return wanted.length;
  }

  purge(before: number, limit: number, retentionMs = 0): number {
    const { tables } = this;
    const old = [...tables.rows.values()]
      .filter((row) => this.#endOf(row, retentionMs) < before && row.createdAt < before)
      .slice(0, limit);
    for (const row of old) this.#remove(row);
    const past = [...tables.past.keys()].filter((id) => timeOfId(id) < before);
    for (const id of past) tables.past.delete(id);
    purgeRequests(tables, before);
    return old.length + past.length;
  }

  /** When the row has ended, and all runs to which it belongs as a part or a step. */
  #endOf(row: Row, retentionMs = Infinity, depth = 0): number {
    const { tables } = this;
    const ended = tables.live.has(row.seq) ? Infinity : row.endedAt + Math.max(0, keepMsOf(tables, row) - retentionMs);
    const { parent = runNamedIn(row.key) } = namesOf(row.key, 0);
    const above = parent === undefined || depth === 32 ? undefined : tables.byId.get(parent);
    return above === undefined ? ended : Math.max(ended, this.#endOf(above, retentionMs, depth + 1));
  }

  /** Size of all rows. Each row counts the same. */
  get bytes(): number {
    return this.tables.rows.size * rowBytes;
  }

  shrink(maxBytes: number, until: number, limit: number): number {
    const { tables } = this;
    const max = Math.min(limit, Math.ceil((this.bytes - maxBytes) / rowBytes));
    const old = [...tables.rows.values()]
      .filter(
        (row) =>
          this.#endOf(row) < Infinity &&
          !tables.feedback.has(row.id) &&
          timeOfId(row.id) < until &&
          row.endedAt <= until,
      )
      .slice(0, Math.max(0, max));
    tables.knownSince = Math.max(tables.knownSince, ...old.map(({ id }) => timeOfId(id) + 1));
    for (const row of old) this.#remove(row);
    return old.length;
  }

  #remove({ seq, id }: Row): void {
    const { tables } = this;
    tables.rows.delete(seq);
    tables.byId.delete(id);
    tables.feedback.delete(id);
    tables.logs.delete(id);
  }

  /** Returns the newest live instance of a task, or the newest one if none lives. */
  newestOf(task: { nodeGroup: string; taskId: string }): string | undefined {
    const newest = (rows: Map<number, Row>): string | undefined =>
      [...rows.values()].findLast(
        (row) => row.state !== 'IGNORED' && row.nodeGroup === task.nodeGroup && row.taskId === task.taskId,
      )?.id;
    return newest(this.tables.live) ?? newest(this.tables.rows);
  }
}

function guardedRun({ seq, id, nodeGroup, key, state, dueAt, kept }: Row): GuardedRun {
  const phase = runPhaseOf(state === 'WAITING', dueAt, kept?.isAsleep === true);
  return { seq, id, nodeGroup, taskKey: key, phase, dueAt };
}

function ownerSchedule(row: StoredSchedule): ScheduleRow {
  return scheduleRow(row, small(row.job));
}

function scheduleRow(
  { partition: _partition, first: _first, existingId: _existingId, movedAt: _movedAt, ...row }: StoredSchedule,
  job: Buffer | undefined,
): ScheduleRow {
  return { ...row, job };
}
