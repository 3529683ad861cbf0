/**
 * The key of a live instance in its group. At most one current instance has it. For a one-shot job it is the task_id.
 * Each run of a schedule has a key of its own, so that several can live. A task_id contains no # and no $:
 *
 *   #task#time   a run for a scheduled time, of a schedule that limits its simultaneous runs (guarded)
 *   $task#time   the same for a schedule without such a limit
 *   #task#m<id>, $task#m<id>   a manual run
 *   $%run#m<name>   a part of a run: to the store, all parts of a run are runs of one task, which no user can name
 */
export type TaskKey = string;

/** @param which the scheduled time, or the id of a manual run */
export function runKey(taskId: string, guarded: boolean, which: number | string): TaskKey {
  return `${guarded ? '#' : '$'}${taskId}#${typeof which === 'number' ? which : `m${which}`}`;
}

/** Whether the key belongs to a run of a schedule. */
export function isRunKey(key: TaskKey): boolean {
  return key.startsWith('#') || key.startsWith('$');
}

/** Whether the key belongs to a part of a run. */
export function isPartKey(key: TaskKey): boolean {
  return key.startsWith('$%');
}

/** Whether its schedule limits its simultaneous runs. */
export function isGuarded(key: TaskKey): boolean {
  return key.startsWith('#');
}

/** Whether the run is a manual one. */
export function isManual(key: TaskKey): boolean {
  return isRunKey(key) && key.charAt(key.lastIndexOf('#') + 1) === 'm';
}

/** Returns the scheduled time of a run that is not a manual one. */
export function timeOf(key: TaskKey): number {
  return Number(key.slice(key.lastIndexOf('#') + 1));
}

/** Returns the task_id that the user knows. */
export function taskIdOf(key: TaskKey): string {
  return isRunKey(key) ? key.slice(1, key.lastIndexOf('#')) : key;
}

/** Returns the ranges of keys of all runs of a task, from the first key (inclusive) to the second (exclusive). */
export function runKeyRanges(taskId: string): [from: string, to: string][] {
  return [[`#${taskId}#`, `#${taskId}$`], unguardedRunKeys(taskId)];
}

/** Returns the range of keys of its runs that are not guarded. */
export function unguardedRunKeys(taskId: string): [from: string, to: string] {
  return [`$${taskId}#`, `$${taskId}$`];
}

/** The task to which all parts of a run belong. */
export function partsTask(runId: string): string {
  return `%${runId}`;
}

/** The key of a part. */
export function partKey(runId: string, name: string): TaskKey {
  return runKey(partsTask(runId), false, name);
}

/** Returns a key that follows those of all parts of a run. */
export function keyAfterParts(runId: string): string {
  return unguardedRunKeys(partsTask(runId))[1];
}

/**
 * Returns the task id, parent and scheduled time that an instance's key stands for. `scheduledAt` is its first due
 * time.
 */
export function namesOf(
  key: TaskKey,
  scheduledAt: number,
): { taskId: string; scheduledAt: number; parent?: string | undefined; manual?: true } {
  if (!isRunKey(key)) return { taskId: key, scheduledAt: 0 };
  const taskId = taskIdOf(key);
  if (!taskId.startsWith('%')) return { taskId, scheduledAt, ...(isManual(key) && { manual: true }) };
  return { taskId: key.slice(key.lastIndexOf('#') + 2), scheduledAt: 0, parent: taskId.slice(1) };
}
