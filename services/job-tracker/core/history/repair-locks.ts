/*
 * Reruns, backfills, triggers and leaders first read whether work is still open, and then start it. Two of them at the
 * same time would both find it open, so each holds the lock of its task from the read to the commit. Steps, shards and
 * parts use the lock of their outermost run. The locks are not reentrant.
 */
import type { InstanceRow } from '../../store/status-store.ts';

type Task = Pick<InstanceRow, 'nodeGroup' | 'taskId'>;

/** Takes the lock of a further task of the group, unless the caller has it. */
export type LockTask = (taskId: string) => Promise<void>;

export class RepairLocks {
  /** Promise of the last holder, by group and task. */
  readonly #last = new Map<string, Promise<unknown>>();

  /** Runs `work` after all earlier holders have ended. */
  run<T>({ nodeGroup, taskId }: Task, work: () => Promise<T>): Promise<T> {
    const name = `${nodeGroup} ${taskId}`;
    const own = Promise.allSettled([this.#last.get(name)]).then(work);
    this.#last.set(name, own);
    return own.finally(() => this.#last.get(name) === own && this.#last.delete(name));
  }

  /**
   * Runs `work` for a filter, whose empty `taskId` means any task. It keeps the locks that it takes until its end. Only
   * one caller in a group can hold several, so there is no deadlock.
   */
  runForFilter<T>(filter: Task, work: (lock: LockTask) => Promise<T>): Promise<T> {
    const held = new Map([[filter.taskId, Promise.resolve()]]);
    const lock: LockTask = (taskId) => {
      const taken =
        held.get(taskId) ??
        new Promise<void>((resolve) => {
          void this.run({ ...filter, taskId }, () => {
            resolve();
            return Promise.allSettled([result]);
          });
        });
      held.set(taskId, taken);
      return taken;
    };
    const result = this.run(filter, () => work(lock));
    return result;
  }
}
