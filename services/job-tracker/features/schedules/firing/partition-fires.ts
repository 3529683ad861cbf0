import type { OwnedPartition } from '../../../core/queue/owned-groups.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { LateFires } from './late-fires.ts';
import { type FiringRow, FireWindow, isFiring, type UpcomingFire } from './fire-window.ts';
import { taskName } from './guarded-runs.ts';
import type { LateQueue } from './late-queue.ts';

/** Delay in milliseconds from which a schedule takes turns with all late ones. */
const lateMs = 1_000;
/** Maximum number of late schedules in memory over all partitions, except for a few pages. */
export const maxLateSchedules = 10_000;
/** Maximum share of schedules that are late again. The rest is for those that are only in the store. */
const maxLateAgain = maxLateSchedules / 2;

/**
 * The fires of one partition. Those on time are in order (fire-window.ts). Those that were already due when they were
 * read or set are apart (late-fires.ts). Each ACTIVE schedule is in the window, after its frontier, among the late
 * ones, or left to the next round through the store.
 */
export class PartitionFires {
  readonly partition: OwnedPartition;
  readonly window = new FireWindow();
  readonly late: LateFires;
  readonly #turns: LateQueue<PartitionFires>;

  constructor(partition: OwnedPartition, turns: LateQueue<PartitionFires>) {
    this.partition = partition;
    this.#turns = turns;
    this.late = new LateFires((fire) => turns.push(this, fire));
  }

  /** Takes the new state of a schedule. */
  put(row: ScheduleRow, now: number): void {
    this.remove(row.nodeGroup, row.taskId);
    if (isFiring(row) && row.nextAt <= now) this.#fallBehind(row);
    else this.window.put(row);
  }

  /** Removes a schedule that does not fire any more. */
  remove(nodeGroup: string, taskId: string): void {
    this.window.remove(nodeGroup, taskId);
    this.late.remove(nodeGroup, taskId);
  }

  /** Whether the schedule has not changed since this fire was taken. */
  isCurrent(fire: UpcomingFire): boolean {
    return this.window.isCurrent(fire) || this.late.isCurrent(fire);
  }

  /** Whether memory has the next fire of the schedule, or has left it to the store on purpose. */
  knows(row: ScheduleRow): boolean {
    return !isFiring(row) || this.late.knows(row) || this.window.knows(row);
  }

  /** Removes the schedule from memory and leaves it to the store. */
  leave({ row }: UpcomingFire): void {
    this.remove(row.nodeGroup, row.taskId);
    this.late.leave(row);
  }

  /** Moves fires that have waited too long in the window to the late ones. */
  sortOutLate(now: number): void {
    for (
      let first = this.window.first();
      first !== undefined && first.row.nextAt < now - lateMs;
      first = this.window.first()
    ) {
      this.window.shift();
      this.put(first.row, now);
    }
  }

  /** Leaves fires that were not read in time to the late ones, so that the window reaches the next ones. */
  skipLate(now: number): void {
    if (this.window.reading || this.window.reach >= now - lateMs) return;
    this.window.skipTo(now);
    this.late.leaveAll(now);
  }

  /** Adds a page of the window. */
  endRead(rows: readonly ScheduleRow[], asked: number, now: number): void {
    this.window.endRead(rows, asked, (row) => {
      if (this.late.has(taskName(row.nodeGroup, row.taskId))) return false;
      if (row.nextAt > now) return true;
      this.#fallBehind(row);
      return false;
    });
  }

  /** Adds a page of late schedules. */
  endReadBehind(rows: readonly ScheduleRow[], asked: number, now: number): void {
    for (const row of this.late.endRead(rows, asked)) {
      if (this.window.has(taskName(row.nodeGroup, row.taskId))) continue;
      // The clock may have been set back.
      if (row.nextAt > now) this.window.put(row);
      else this.late.enter(row);
    }
  }

  #fallBehind(row: FiringRow): void {
    if (this.#turns.length < maxLateAgain) this.late.enter(row);
    else this.late.leave(row);
  }
}
