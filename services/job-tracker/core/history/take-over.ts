import type { Admit } from '../../store/transitions.ts';
import type { Findings } from './known-result.ts';
import { policyOfRerun } from './repeated-state.ts';

/** Gives a job what it takes over from the runs that it repeats. */
export function takeOver(admit: Admit, { known, inherited }: Findings): void {
  if (known.kind === 'state') admit.runState = known.state;
  admit.policy = policyOfRerun(admit.policy, admit.runState, inherited);
}
