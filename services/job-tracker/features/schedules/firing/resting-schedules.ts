import type { Clock } from '../../../../../shared/time/clock.ts';
import type { CommitPipeline, Settle } from '../../../core/queue/commit-pipeline.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { Alter, Fire, ScheduleRow } from '../../../store/schedule-store.ts';
import { oneTime } from '../../../store/ran-record.ts';
import { type GuardedRuns, hasScheduledRun, taskName } from './guarded-runs.ts';
import type { PlanCache } from './plan-cache.ts';

const retryMs = 500;
/** Approximate size of a change of the next time. */
const entryBytes = 256;

interface Resting {
  partition: number;
  row: ScheduleRow;
  /** Whether the next time is being committed. */
  setting: boolean;
}

/** Callbacks for a schedule that has a next time again. */
export interface RestingEvents {
  /** Called when the schedule fires again. */
  fires(partition: number, row: ScheduleRow): void;
  /** Called when the schedule has changed and must be read again. */
  unclear(partition: number, nodeGroup: string, taskId: string): void;
}

/**
 * Sets the next time of ACTIVE schedules without one, because their delay counts from the end of a run. That happens
 * once no run for a scheduled time lives: when the run ends, or when a new owner finds none.
 */
export class RestingSchedules {
  readonly #resting = new Map<string, Resting>();
  readonly #groups: OwnedGroups;
  readonly #pipeline: CommitPipeline;
  readonly #guarded: GuardedRuns;
  readonly #plans: PlanCache;
  readonly #ends: RestingEvents;
  readonly #clock: Clock;

  constructor(
    groups: OwnedGroups,
    pipeline: CommitPipeline,
    guarded: GuardedRuns,
    plans: PlanCache,
    ends: RestingEvents,
    clock: Clock,
  ) {
    this.#groups = groups;
    this.#pipeline = pipeline;
    this.#guarded = guarded;
    this.#plans = plans;
    this.#ends = ends;
    this.#clock = clock;
  }

  drop(partition: number): void {
    for (const [name, resting] of this.#resting) if (resting.partition === partition) this.#resting.delete(name);
  }

  /** Adds a schedule without a next time. */
  put(partition: number, row: ScheduleRow): void {
    this.#resting.set(taskName(row.nodeGroup, row.taskId), { partition, row, setting: false });
    this.setIfIdle(row.nodeGroup, row.taskId);
  }

  /** Removes a schedule that has a next time or was replaced. */
  remove(nodeGroup: string, taskId: string): void {
    this.#resting.delete(taskName(nodeGroup, taskId));
  }

  /** Sets the next time unless a run is still active. */
  setIfIdle(nodeGroup: string, taskId: string): void {
    const resting = this.#resting.get(taskName(nodeGroup, taskId));
    if (resting === undefined || resting.setting || !this.#groups.isOpen(resting.partition)) return;
    if (hasScheduledRun(this.#guarded.find(nodeGroup, taskId))) return;
    this.#setNext(resting);
  }

  #setNext(resting: Resting): void {
    const { partition, row } = resting;
    const { nodeGroup, taskId, version } = row;
    const at = this.#clock.now();
    const { plan, timetable } = this.#plans.of(row);
    const earliest = at + (plan.times.kind === 'repeat' ? plan.times.interval : 0);
    // After its end a schedule has no next time. The next fire then finds it over.
    const next = timetable.next(earliest) ?? earliest;
    // The clock may have been set back, and no time may fire twice.
    const nextAt = next === row.lastAt ? next + 1 : next;
    const isSetBack = row.lastAt !== undefined && row.lastAt > nextAt;
    const record = { ran: oneTime(nextAt), lastAt: isSetBack ? undefined : row.lastAt };
    resting.setting = true;
    const alter: Alter = { kind: 'alter', change: 'next', partition, nodeGroup, taskId, nextAt, version, at };
    const settle: Settle<Alter> = (altered, error) => {
      if (this.#resting.get(taskName(nodeGroup, taskId)) !== resting) return;
      if (error !== undefined) {
        resting.setting = false;
        this.#clock.after(retryMs, () => this.setIfIdle(nodeGroup, taskId), { unref: true });
        return;
      }
      this.remove(nodeGroup, taskId);
      if (altered.result === 'done')
        this.#ends.fires(partition, { ...row, ...record, nextAt, version: altered.version, updatedAt: at });
      else this.#ends.unclear(partition, nodeGroup, taskId);
    };
    if (!isSetBack) return this.#pipeline.add(alter, settle);
    // The last run came while the clock was ahead. Without this record, a schedule that replaces this one would count
    // all times up to it as run.
    const update: Fire = {
      kind: 'fire',
      partition,
      nodeGroup,
      sched: row.sched,
      version: version + 1,
      from: nextAt,
      nextAt,
      at,
      over: false,
      runs: [],
      passed: [],
      record,
    };
    this.#pipeline.addPair(
      { transition: alter, settle, bytes: entryBytes },
      { transition: update, settle: () => undefined },
    );
  }
}
