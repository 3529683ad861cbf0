/**
 * Matches the task itself and the runs of its schedule. See task-key.ts. Needs a row `i` of `instance` and the value
 * `taskId`.
 */
export const isOfTask = `(i.task_id = @taskId OR (i.task_id >= '#' || @taskId || '#' AND i.task_id < '#' || @taskId || '$')
  OR (i.task_id >= '$' || @taskId || '#' AND i.task_id < '$' || @taskId || '$'))`;
