/** The column `task_ids` of the audit. Each id stands between two line breaks, which no id has, so a search finds whole ids. */
import { type AuditRow, maxListedTasks } from '../audit-store.ts';

/** A record as SQL has it. */
export type AuditData = Omit<AuditRow, 'taskIds'> & { taskIds: string };

/** Selects enough of the column for the listed ids, which have up to 1,000 characters. */
export const listedTasksColumn = `substr(task_ids, 1, ${1 + maxListedTasks * 1_001}) AS "taskIds"`;

export function tasksText(taskIds: readonly string[]): string {
  return taskIds.length === 0 ? '' : `\n${taskIds.join('\n')}\n`;
}

export function toAuditRow(data: AuditData): AuditRow {
  return { ...data, taskIds: data.taskIds.split('\n').slice(1, -1).slice(0, maxListedTasks) };
}
