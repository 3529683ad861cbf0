/** Loads that are less friendly than jobs in bulk. */
import { decimals, whole } from './numbers.ts';
import { ratioOf } from './rounds.ts';
import type { Scenario } from './scenario.ts';

const table: Omit<Scenario, 'work'> = {
  headings: [
    'jobs/s, median',
    'jobs/s by round',
    'ours is',
    'processor µs a job',
    'ours is',
    'submit to start p50 ms',
    'lost',
    'duplicates',
    'results missing or repeated',
  ],
  row: (standing, ours) => [
    whole(standing.jobsPerSecond),
    standing.rounds.map((round) => whole(round.jobsPerSecond)).join('  '),
    ratioOf(ours, standing, (round) => round.jobsPerSecond),
    whole(standing.processorUs),
    ratioOf(ours, standing, (round) => round.processorUs),
    decimals(standing.submitToStartMs.p50),
    whole(standing.lost),
    whole(standing.duplicates),
    whole(standing.wrongResults),
  ],
};

/**
 * An ordinary application: 64 callers submit one job at a time, and four processes of 25 slots run them. Each job takes
 * 10 ms, writes two log lines, and sends its result back.
 */
export const application: Scenario = {
  ...table,
  work: ({ jobs, payload, rate, warmUp }, { isSlowAtSingleJobs }) => {
    const share = isSlowAtSingleJobs ? 1 / 8 : 1;
    return {
      scenario: 'throughput',
      jobs: rate === undefined ? Math.ceil(jobs * share) : jobs,
      warmUp: Math.ceil(warmUp * share),
      batch: 1,
      inFlight: 64,
      payload,
      rate,
      workers: { processes: 4, perProcess: 1, slots: 25 },
      application: { runMs: 10 },
    };
  },
};

/** The application at a rate that all systems keep up with, so that they differ only in cost and delay. */
export const steady: Scenario = {
  work: (options, contender) => application.work(options, contender),
  headings: [
    'jobs/s',
    'processor µs a job',
    'ours is',
    'cores',
    'submit to start p50 ms',
    'ours is',
    'p99 ms',
    'lost',
    'duplicates',
    'results missing or repeated',
  ],
  row: (standing, ours) => [
    whole(standing.jobsPerSecond),
    whole(standing.processorUs),
    ratioOf(ours, standing, (round) => round.processorUs),
    decimals((standing.processorUs * standing.jobsPerSecond) / 1e6),
    decimals(standing.submitToStartMs.p50),
    ratioOf(ours, standing, (round) => round.submitToStartMs.p50),
    decimals(standing.submitToStartMs.p99),
    whole(standing.lost),
    whole(standing.duplicates),
    whole(standing.wrongResults),
  ],
};

/** Each caller submits a job of 10 ms and waits for its result. One worker has 100 slots. */
export const results: Scenario = {
  headings: ['callers', 'submit to result p50 ms', 'ours is', ...table.headings],
  row: (standing, ours) => [
    whole(standing.work.inFlight),
    decimals(standing.callMs),
    ratioOf(ours, standing, (round) => round.callMs),
    ...table.row(standing, ours),
  ],
  work: ({ jobs, payload, warmUp, inFlight = 1_000 }) => ({
    scenario: 'throughput',
    jobs,
    warmUp,
    warmUpInFlight: Math.max(inFlight, 64),
    batch: 1,
    inFlight,
    payload,
    workers: { processes: 1, perProcess: 1, slots: 100 },
    application: { runMs: 10, isAwaited: true },
  }),
};

/** All jobs are queued before the worker starts. The time is from its start to the last durable end. */
export const backlog: Scenario = {
  ...table,
  work: ({ jobs, payload }, { fastestInFlight: inFlight }) => ({
    scenario: 'backlog',
    jobs,
    warmUp: 0,
    batch: 100,
    inFlight,
    payload,
  }),
};

/** Jobs in bulk for 1,000 slots in two processes. */
export function workersOf(slots: number): Scenario {
  return {
    ...table,
    work: ({ jobs, payload, warmUp }, { fastestInFlight: inFlight }) => ({
      scenario: 'throughput',
      jobs,
      warmUp,
      batch: 100,
      inFlight,
      payload,
      workers: { processes: 2, perProcess: 500 / slots, slots },
    }),
  };
}
