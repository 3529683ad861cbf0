import { LtsError } from '../../errors/lts-error.ts';

/** The refusal of a cancel that names only the task of a schedule. It may mean the schedule or its runs. */
export function scheduleCancelRefusal(nodeGroup: string, taskId: string): LtsError {
  return new LtsError(
    'INVALID_ARGUMENT',
    `task ${taskId} of group ${nodeGroup} is a schedule; to end it, use "lts schedule delete" (schedules.delete); to cancel only its runs, add --all to "lts job cancel", or cancel each by its instance_id`,
  );
}
