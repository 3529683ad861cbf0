import type { ScheduleKey, ScheduleRow } from '../../../store/schedule-store.ts';
import { type FiringRow, isFiring, type UpcomingFire } from './fire-window.ts';
import { taskName } from './guarded-runs.ts';

/** A pass through the late schedules in the store. */
interface Round {
  readonly until: number;
  after: ScheduleKey | undefined;
  /** Schedules (`sched`) that had their turn in this round and wait for the next one. */
  readonly seen: Set<number>;
  /** Schedules that have changed while a page is being read. */
  touched: Set<string> | undefined;
}

/** Maximum number of schedules that a round remembers. Others may have several turns. */
const maxTrackedSchedules = 100_000;

/**
 * The late schedules of one partition. Memory holds some of them; a round through the store finds the others, page by
 * page, oldest first. A fire usually moves its schedule ahead of the round. Each schedule has one turn per round, so
 * that schedules which stay late do not hide the others.
 */
export class LateFires {
  readonly #byTask = new Map<string, UpcomingFire>();
  readonly #queue: (fire: UpcomingFire) => void;
  /**
   * Time by which all schedules are due that were left to the store since the last round began. Undefined means that
   * there are none.
   */
  #left: number | undefined;
  #round: Round | undefined;

  /** @param queue called with each new fire, which then waits for its turn */
  constructor(queue: (fire: UpcomingFire) => void) {
    this.#queue = queue;
  }

  /** Whether late schedules are only in the store, and no page is being read. */
  get wantsRead(): boolean {
    return this.#round === undefined ? this.#left !== undefined : this.#round.touched === undefined;
  }

  has(name: string): boolean {
    return this.#byTask.has(name);
  }

  enter(row: FiringRow): void {
    const fire: UpcomingFire = { row, state: 'queued' };
    this.#byTask.set(taskName(row.nodeGroup, row.taskId), fire);
    this.#see(row);
    this.#queue(fire);
  }

  /** Leaves the schedule to the next round through the store. */
  leave(row: FiringRow): void {
    this.#see(row);
    this.leaveAll(row.nextAt);
  }

  /** Leaves all schedules that are due by this time to the store. */
  leaveAll(until: number): void {
    this.#left = Math.max(this.#left ?? until, until);
  }

  remove(nodeGroup: string, taskId: string): void {
    const name = taskName(nodeGroup, taskId);
    this.#round?.touched?.add(name);
    this.#byTask.delete(name);
  }

  /** Whether the schedule has not changed since this fire was added. */
  isCurrent(fire: UpcomingFire): boolean {
    return this.#byTask.get(taskName(fire.row.nodeGroup, fire.row.taskId)) === fire;
  }

  /** Whether memory has this fire, or has left it to the store on purpose. */
  knows({ nodeGroup, taskId, nextAt, version }: FiringRow): boolean {
    const known = this.#byTask.get(taskName(nodeGroup, taskId))?.row;
    if (known !== undefined) return known.nextAt === nextAt && known.version === version;
    return nextAt <= Math.max(this.#left ?? Number.NEGATIVE_INFINITY, this.#round?.until ?? Number.NEGATIVE_INFINITY);
  }

  /** Starts to read a page. Returns where it continues, and until which time. */
  beginRead(now: number): { after: ScheduleKey | undefined; until: number } {
    if (this.#round === undefined) {
      this.#round = { until: Math.max(now, this.#left ?? now), after: undefined, seen: new Set(), touched: undefined };
      this.#left = undefined;
    }
    this.#round.touched = new Set();
    return this.#round;
  }

  /** Adds the rows of a page and returns the new ones. Fewer rows than requested end the round. */
  endRead(rows: readonly ScheduleRow[], asked: number): FiringRow[] {
    const { touched, seen } = this.#round ?? {};
    if (this.#round === undefined || touched === undefined) return [];
    const last = rows.at(-1);
    if (rows.length >= asked && last !== undefined && isFiring(last)) {
      this.#round.after = { nextAt: last.nextAt, sched: last.sched };
      this.#round.touched = undefined;
    } else this.#round = undefined;
    return rows.filter(isFiring).filter((row) => {
      const name = taskName(row.nodeGroup, row.taskId);
      if (touched.has(name) || this.#byTask.has(name)) return false;
      if (seen?.has(row.sched) !== true) return true;
      this.leaveAll(row.nextAt);
      return false;
    });
  }

  /** Handles a failed read of a page, which is read again. */
  failRead(): void {
    if (this.#round !== undefined) this.#round.touched = undefined;
  }

  #see({ sched }: FiringRow): void {
    const seen = this.#round?.seen;
    if (seen !== undefined && seen.size < maxTrackedSchedules) seen.add(sched);
  }
}
