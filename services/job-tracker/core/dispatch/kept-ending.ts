import { findKeptEnding, keptEndingPrefix } from '../../../../shared/workflow/kept-ending.ts';
import type { Execution } from '../queue/owned-groups.ts';
import type { WithStatus } from '../../store/status-store.ts';

const failure = { outcome: 'ATTEMPT_OUTCOME_FAILED', retryAt: 0, signals: 0, failures: 0 };
/** Ending for a run whose mark an older tracker has left after a sleep or retry. With the mark, its runner could run twice. */
const missingEnding = `${keptEndingPrefix}${JSON.stringify(failure)}
a JobTracker before 0.23.0 has ended the wait for the parts, so the runner cannot be called safely again`;

/** Reads the `kept_ending` for a task of a run that only waits for its parts. It is never empty. */
export async function keptEndingFor(
  store: WithStatus<'listAttempts'>,
  { id, attempt }: Pick<Execution, 'id' | 'attempt'>,
): Promise<string> {
  return findKeptEnding(attempt, await store.status.listAttempts(id))?.message ?? missingEnding;
}
