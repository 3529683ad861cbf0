import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { QueueStore } from '../../../store/queue-store.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { countUnheld, type GuardedRuns, type GuardedTask } from '../firing/guarded-runs.ts';
import type { Scheduler } from '../firing/scheduler.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import type { Repairs } from '../../../core/recover/repairs.ts';
import { RepeatedFindings } from '../../../core/recover/repeated-findings.ts';

/** Tolerated delay of a fire in milliseconds, because it is usually under way. */
const toleratedMs = 2_000;
/** Number of rows that one step reads. */
const rowsAtOnce = 100;
/** Number of schedules with held runs that one step covers. */
const tasksAtOnce = 20;

/** Finds due schedules that memory does not know, and held runs that have nothing left to wait for. */
export class ScheduleCheck {
  readonly #groups: OwnedGroups;
  readonly #scheduler: Scheduler;
  readonly #guarded: GuardedRuns;
  readonly #store: Pick<QueueStore, 'readSchedules'> & WithStatus<'findInstance'>;
  readonly #clock: Clock;
  readonly #repairs: Repairs;
  readonly #findings = new RepeatedFindings();
  /** Number of the partition's schedules with held runs that this round has checked. */
  #seen = 0;

  constructor(
    groups: OwnedGroups,
    scheduler: Scheduler,
    guarded: GuardedRuns,
    store: Pick<QueueStore, 'readSchedules'> & WithStatus<'findInstance'>,
    clock: Clock,
    repairs: Repairs,
  ) {
    this.#groups = groups;
    this.#scheduler = scheduler;
    this.#guarded = guarded;
    this.#store = store;
    this.#clock = clock;
    this.#repairs = repairs;
  }

  /** Checks the next schedules, and returns true when the partition is complete. */
  async check(partition: number): Promise<boolean> {
    const rows = await this.#store.readSchedules(partition, undefined, this.#clock.now() - toleratedMs, rowsAtOnce);
    const owned = this.#groups.partitions.get(partition);
    for (const row of owned === undefined ? [] : rows) {
      if (this.#scheduler.timer.knows(partition, row)) continue;
      this.#findings.add(`fire ${row.sched} ${row.nextAt}`, () => {
        this.#repairs.count('FIRE', { group: row.nodeGroup, taskId: row.taskId, dueAt: row.nextAt });
        this.#scheduler.changed(partition, row);
      });
    }
    const holding = [...this.#guarded.all()].filter(
      (task) => task.partition === partition && task.runs.some(({ phase }) => phase === 'held'),
    );
    const next = holding.slice(this.#seen, this.#seen + tasksAtOnce);
    for (const task of next) await this.#checkHeld(task);
    const suspects = this.#findings.repair();
    if (suspects) return false;
    this.#seen += next.length;
    if (this.#seen < holding.length) return false;
    this.#seen = 0;
    return true;
  }

  /** Ended runs never change, so this read needs no order with commits. */
  async #checkHeld(task: GuardedTask): Promise<void> {
    for (const { id, seq, phase } of task.runs) {
      if (phase === 'held' || seq === undefined || this.#groups.runningParts.has(id)) continue;
      const row = await this.#store.status.findInstance({ id });
      if (row !== undefined && row.endedAt === 0) continue;
      this.#findings.add(`ended ${id}`, () => {
        this.#repairs.count('HELD_RUN', { group: task.nodeGroup, taskId: task.taskId, behind: id });
        this.#guarded.ended(id);
      });
    }
    if (countUnheld(task) > 0) return;
    this.#findings.add(`held ${task.nodeGroup} ${task.taskId}`, () => {
      this.#repairs.count('HELD_RUN', { group: task.nodeGroup, taskId: task.taskId });
      this.#scheduler.releaseRuns(task);
    });
  }
}
