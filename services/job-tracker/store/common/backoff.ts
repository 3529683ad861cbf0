import type { AttemptEnd } from '../transitions.ts';

/** The number of a group's runs that wait in a backoff. */
export interface BackoffCount {
  nodeGroup: string;
  runs: number;
}

/**
 * Whether the wait after this attempt is a backoff, which means that the run or one of its durable steps has failed and will
 * be tried again. The stores mark such waits, so that they can count and list them among millions of delayed and sleeping
 * runs. `go_on.sql` has the same rule.
 */
export function beginsBackoff({ outcome, endCause }: Pick<AttemptEnd, 'outcome' | 'endCause'>): boolean {
  return outcome === 'EXCEPTION' || outcome === 'LATER' || endCause === 'END_CAUSE_STEP_BACKOFF';
}
