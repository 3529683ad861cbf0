/*
 * Retries, backfills, triggers and leaders first read whether work is still open, and then start it. Two of them at the
 * same time would both find it open, so each holds the lock of its task from the read to the commit. Steps, shards and
 * parts use the lock of their outermost run. The locks are not reentrant.
 */

/** A task, or with an empty `taskId` all tasks of a group. */
export interface LockedTask {
  nodeGroup: string;
  taskId: string;
}

export class RepairLocks {
  /** Promise of the last holder, by group and task. */
  readonly #last = new Map<string, Map<string, Promise<unknown>>>();

  /** Runs `work` after all earlier holders have ended. */
  run<T>({ nodeGroup, taskId }: LockedTask, work: () => Promise<T>): Promise<T> {
    const tasks = this.#last.get(nodeGroup) ?? new Map<string, Promise<unknown>>();
    const earlier = taskId === '' ? [...tasks.values()] : ['', taskId].flatMap((each) => tasks.get(each) ?? []);
    const own = Promise.allSettled(earlier).then(work);
    this.#last.set(nodeGroup, tasks.set(taskId, own));
    return own.finally(() => {
      if (tasks.get(taskId) === own) tasks.delete(taskId);
      if (tasks.size === 0) this.#last.delete(nodeGroup);
    });
  }
}
