import * as fc from 'fast-check';
import type { InstanceRow } from '../../../services/job-tracker/store/status-store.ts';
import type { Transition } from '../../../services/job-tracker/store/transitions.ts';
import { handOver, save, signal, sleep } from './fixture.ts';

/** One random step with checkpoints, signals or sleep. */
export interface StateStep {
  do: 'save' | 'signal' | 'sleep' | 'handOver';
  pick: number;
  wrong: boolean;
  /** The number of a save, the name of a signal, or the length of a sleep. */
  choice: number;
  value: string;
}

export const stateStep: fc.Arbitrary<StateStep> = fc.record({
  do: fc.constantFrom('save', 'signal', 'sleep', 'handOver'),
  pick: fc.nat({ max: 1_000 }),
  wrong: fc.nat({ max: 4 }).map((n) => n === 0),
  choice: fc.nat({ max: 3 }),
  // Two of the large values are too many for one run.
  value: fc.constantFrom('', 'a', 'NULL', '{"\\":\'\n', 'é'.repeat(20_000)),
});

export function stateTransition(
  each: StateStep,
  { id, seq, nodeGroup, attempts }: InstanceRow,
  at: number,
): Transition {
  const { wrong, choice, value } = each;
  if (each.do === 'save') return save(id, choice + 1, value, { nodeGroup, fence: wrong ? 2 : 1 });
  if (each.do === 'signal') return signal(id, `s${choice}`, value, { nodeGroup, at, endsWait: wrong });
  if (each.do === 'handOver') return handOver(seq, { attempt: attempts, at });
  return sleep(seq, at + choice * 100, { attempt: attempts, at });
}
