import { shellWord } from '../../../shared/text/shell-word.ts';

interface Name {
  task_id: string;
  node_group: string;
}

/** Returns a command on a schedule that can be pasted into a shell. */
export function scheduleCommand(verb: string, { task_id: task, node_group: group }: Name): string {
  return `lts schedule ${verb} --task-id ${shellWord(task)} --group ${group}`;
}

export function restoreHint(name: Name): string {
  return `to bring the schedule back within the retention: ${scheduleCommand('restore', name)}`;
}
