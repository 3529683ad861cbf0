import { type LtsError, toLtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { OwnedGroups, OwnedPartition } from '../../../core/queue/owned-groups.ts';
import type { QueueStore } from '../../../store/queue-store.ts';
import type { GuardedRun, ScheduleRow } from '../../../store/schedule-store.ts';
import type { GuardedRuns } from './guarded-runs.ts';

/** Maximum number of runs in memory for one task. When they have ended, the next ones are read. */
const maxKeptTasks = 1_000;
const retryMs = 500;

/** The task of the runs. */
interface Task {
  nodeGroup: string;
  taskId: string;
}

/**
 * Finds the runs that a schedule made while it had no limit. Their keys are not guarded, and nobody counts them until a
 * replacement or a new schedule of the task has a limit. Then they are read from the store before the schedule fires,
 * is triggered manually or releases a held run, so that they count like all others. A schedule of version 1 has none.
 *
 * A schedule without a limit needs them only if its fire fails: the store refuses a time that has a live run.
 */
export class UnguardedRuns {
  readonly #groups: OwnedGroups;
  readonly #guarded: GuardedRuns;
  readonly #store: Pick<QueueStore, 'readUnguardedRuns'>;
  readonly #clock: Clock;
  readonly #log: Logger;
  /** The runs that were read after a failed fire, by its row. Undefined until then. */
  readonly #found = new WeakMap<ScheduleRow, GuardedRun[] | undefined>();

  constructor(deps: {
    groups: OwnedGroups;
    guarded: GuardedRuns;
    store: Pick<QueueStore, 'readUnguardedRuns'>;
    clock: Clock;
    log: Logger;
  }) {
    this.#groups = deps.groups;
    this.#guarded = deps.guarded;
    this.#store = deps.store;
    this.#clock = deps.clock;
    this.#log = deps.log;
  }

  /** Whether a schedule with a limit may have runs that were not counted. */
  mayExist({ nodeGroup, taskId, version }: Task & { version: number }): boolean {
    return version > 1 && this.#guarded.find(nodeGroup, taskId)?.counted !== true;
  }

  /** Notes that a fire of a schedule without a limit has failed. */
  failed(row: ScheduleRow): void {
    if (row.version > 1) this.#found.set(row, undefined);
  }

  /** Reads the runs if the last fire has failed, and resolves with the error, if any. Runs that are being ended do not count. */
  readAfterFailure(row: ScheduleRow): Promise<LtsError | undefined> | undefined {
    const { nodeGroup, taskId } = row;
    const isUnread = this.#found.has(row) && this.#found.get(row) === undefined;
    if (!isUnread || this.#groups.isHalted(nodeGroup, taskId)) return undefined;
    return this.#store
      .readUnguardedRuns(nodeGroup, taskId, maxKeptTasks)
      .then((runs) => void this.#found.set(row, runs), toLtsError);
  }

  foundFor(row: ScheduleRow): readonly GuardedRun[] {
    return this.#found.get(row) ?? [];
  }

  /**
   * Counts these runs. `counted` is called afterwards, with false if the partition was lost or loaded again meanwhile.
   */
  count(owned: OwnedPartition, task: Task, counted: (owned: boolean) => void): void {
    const { nodeGroup, taskId } = task;
    const isOwned = (): boolean => this.#groups.partitions.get(owned.partition) === owned;
    this.#store.readUnguardedRuns(nodeGroup, taskId, maxKeptTasks).then(
      (rows) => {
        if (isOwned()) this.#guarded.count(owned.partition, nodeGroup, taskId, rows, rows.length === maxKeptTasks);
        counted(isOwned());
      },
      (error: unknown) => {
        const { reason, message } = toLtsError(error);
        this.#log.warn('store.failed', {
          operation: 'read the runs of a schedule',
          reason,
          ...(reason === 'INTERNAL' ? { error } : { why: message }),
        });
        this.#clock.after(retryMs, () => (isOwned() ? this.count(owned, task, counted) : counted(false)), {
          unref: true,
        });
      },
    );
  }
}
