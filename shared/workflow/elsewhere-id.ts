import { derivedId } from '../ids.ts';

/**
 * The id of the job that runs a step in another group. It is the same for all attempts.
 *
 * @param proxyId the run that stands for the step in its workflow
 * @param dueAt when that run was first due
 */
export function elsewhereId(step: string, proxyId: string, dueAt: number): string {
  return derivedId(`${step} elsewhere of ${proxyId}`, dueAt);
}
