import type { Scenario } from './scenario.ts';
import { decimals, whole } from './numbers.ts';
import { ratioOf } from './rounds.ts';

/**
 * Measures how many jobs a second are submitted, acked, run and durably ended. The time is from the first submit call
 * to the last durable end, so a remaining backlog counts as time. Each contender has the number of calls in flight with
 * which it is fastest, unless the user sets one. All contenders run code that has to warm up.
 */
export const throughput: Scenario = {
  work: ({ jobs, batch, inFlight, payload, warmUp, keys }, { fastestInFlight }) => ({
    scenario: 'throughput',
    jobs,
    batch,
    inFlight: inFlight ?? fastestInFlight,
    payload,
    warmUp,
    keys,
  }),
  headings: [
    'calls in flight',
    'jobs/s, median',
    'jobs/s by round',
    'ours is',
    'submit to start p50 ms',
    'p99 ms',
    'lost',
    'duplicates',
  ],
  row: (standing, ours) => [
    whole(standing.work.inFlight),
    whole(standing.jobsPerSecond),
    standing.rounds.map((round) => whole(round.jobsPerSecond)).join('  '),
    ratioOf(ours, standing, (round) => round.jobsPerSecond),
    decimals(standing.submitToStartMs.p50),
    decimals(standing.submitToStartMs.p99),
    whole(standing.lost),
    whole(standing.duplicates),
  ],
};
