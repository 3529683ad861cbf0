/** The warning of `warn_other_type`. */
import type { SubmitResult } from '../../../shared/grpc/generated/lts/v1/SubmitResult.js';
import type { WithStatus } from '../store/status-store.js';
import type { Admit } from '../store/transitions.js';
import { withWarnings } from './answers.js';

/** @param other the job or schedule that had the task id */
export function typeWarnings({ type }: Admit, other: { type: string } | undefined): string[] {
  if (other === undefined || other.type === type) return [];
  // Clients log each text once, so it names no task.
  return [
    `a task_id of type ${type} was in use by a job of type ${other.type}, and only one of them stays; give each type ids of its own with scope_ids: true, or set warn_other_type: false if that is meant`,
  ];
}

/** Returns a function that adds the warning to the answer for a single job. */
export function withTypeWarning(
  { status }: WithStatus<'findInstance' | 'findSchedule'>,
  admit: Admit,
  settle: (result: SubmitResult) => void,
): typeof settle {
  return (result) => {
    if (!result.existing_instance_id) return settle(result);
    void status
      .findInstance({ id: result.existing_instance_id })
      .then(async (run) => run ?? (await status.findSchedule(admit.nodeGroup, admit.taskId)))
      // The job is stored, so a failed read must not change its outcome.
      .catch(() => undefined)
      .then((other) => withWarnings(typeWarnings(admit, other), settle)(result));
  };
}
