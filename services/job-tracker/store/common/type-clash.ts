import type { Admit, AdmitOutcome } from '../transitions.ts';
import { givenFormOf } from '../task-key.ts';

/** Makes the refusal of a job with `sameTypeOnly` whose task id is taken by another type. */
export function typeClash(
  { taskId, type }: Pick<Admit, 'taskId' | 'type'>,
  other: { id: string; type: string },
): Extract<AdmitOutcome, { result: 'refused' }> {
  const message = `task_id ${taskId} of type ${type} is taken by ${other.id} of type ${other.type}; give each type ids of its own, such as with scope_ids: true`;
  return { kind: 'admit', result: 'refused', message };
}

/** Like `typeClash`, for an admit that has its task id in stored form. */
export const storedTypeClash: typeof typeClash = ({ taskId, type }, other) =>
  typeClash({ taskId: givenFormOf(taskId), type }, other);
