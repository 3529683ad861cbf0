/* The console loads this file, so it imports nothing. */

/** The end of a task id that a typed job has made as a hash. */
export const typedHashForm: RegExp = /-[\da-f]{24}$/;

/** Returns the text that a job's task id is a hash of. Empty if it is no hash, or the text is not known. */
export function originalTaskId(job: Parameters<typeof shownTaskId>[0]): string {
  const shown = shownTaskId(job);
  return shown === (job?.task_id ?? '') ? '' : shown;
}

/** Returns the name under which people know a job: the text that its task id is a hash of, or else the task id. */
export function shownTaskId(job: { task_id?: string; original_task_id?: string } | null | undefined): string {
  const { task_id: taskId = '', original_task_id: original } = job ?? {};
  // A program may have copied a typed job, and given it another task id.
  return original && typedHashForm.test(taskId) ? original : taskId;
}
