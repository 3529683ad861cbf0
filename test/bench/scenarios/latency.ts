import { idleWarmUp } from '../frame/measure.ts';
import type { Scenario } from './scenario.ts';
import { decimals, whole } from './numbers.ts';
import { ratioOf } from './rounds.ts';

/**
 * Measures how long an idle system takes from the submit call to the start of the runner. Each job is submitted a short
 * pause after the start of the one before.
 */
export const latency: Scenario = {
  work: ({ jobs, payload, warmUp }) => ({
    scenario: 'latency',
    jobs,
    batch: 1,
    inFlight: 1,
    payload,
    warmUp: warmUp + idleWarmUp,
  }),
  headings: [
    'submit to start p50 ms',
    'p99 ms',
    'p50 by round',
    'its p50 / ours',
    'its p99 / ours',
    'lost',
    'duplicates',
  ],
  row: (standing, ours) => [
    decimals(standing.submitToStartMs.p50),
    decimals(standing.submitToStartMs.p99),
    standing.rounds.map((round) => decimals(round.submitToStartMs.p50)).join('  '),
    ratioOf(standing, ours, (round) => round.submitToStartMs.p50),
    ratioOf(standing, ours, (round) => round.submitToStartMs.p99),
    whole(standing.lost),
    whole(standing.duplicates),
  ],
};
