import type { TestSizes } from '../../services/job-tracker/core/queue/owned-groups.ts';
import { Random } from './random.ts';

/** The settings of a run, chosen by the seed. Times are milliseconds of virtual time. */
export interface Settings {
  seed: number;
  /** Whether the faults end, at faultsUntilMs. Then the jobs must make progress. Otherwise only safety is checked. */
  heals: boolean;
  partitions: number;
  groups: number;
  workersPerGroup: number;
  graceMs: number;
  /** Time after which a statement without an answer is given up. */
  storeDeadlineMs: number;
  backlogLimit: number;
  loadEveryMs: number;
  burst: number;
  loadUntilMs: number;
  faultsUntilMs: number;
  faultEveryMs: number;
  /** Interval at which operators change limits and drain trackers. */
  operateEveryMs: number;
  /** Whether the store has a clock of its own, like a database server. */
  storeHasClock: boolean;
  /** Maximum change of a clock that is set. */
  stepMs: number;
  /** Share of a client's calls that concern schedules. */
  scheduleShare: number;
  /** Minimum number of transitions for a second commit while another one is running. */
  worthSending: number;
  /** Starts a second from which a group holds admits. Undefined means the usual rate, which no simulation reaches. */
  minStartRate: number | undefined;
  /** Slots of each worker, which then runs all types. Default: a random number up to 4. */
  workThreads?: number;
  /** Whether each group also has a worker that polls. */
  hasPollers: boolean;
  /** Whether the store goes back in time, or single trackers lose it. */
  storeFault: 'rewind' | 'cut-off' | undefined;
  /** Whether further trackers start on a copy of the store, or with a mistyped address. */
  hasWrongTrackers: boolean;
  /** Whether jobs block and kill their workers. */
  hasHarmfulJobs: boolean;
  /** Whether bursts of short jobs come, which are sent ahead. */
  hasShortJobs: boolean;
  /** Very small sizes, so that trackers have most ready rows only in the store. */
  fewRows: TestSizes | undefined;
}

/** A little less than a day, because ids that are a day ahead are refused. */
const dayMs = 86_000_000;

export const firstSeedWithPollers = 200;

/** From this seed on, two of each four have bursts of short jobs. */
export const firstSeedWithShortJobs = 100;

/** Of each hundred seeds, ten from each of these on have that fault of the store. */
export const firstSeedWith = { rewind: 80, 'cut-off': 90 } as const;

/** Of each hundred seeds, ten from this one on have wrong trackers. */
export const firstSeedWithWrongTrackers = 40;

/** Of each hundred seeds, twenty from this one on have harmful jobs. */
export const firstSeedWithHarmfulJobs = 55;

export function settingsOf(seed: number): Settings {
  const random = new Random(seed);
  const heals = seed % 2 === 0;
  const partitions = random.pick([1, 1, 4, 8]);
  const groups = partitions === 1 ? random.int(1, 2) : random.int(4, 8);
  const faultsUntilMs = random.between(60_000, 200_000);
  return {
    seed,
    heals,
    storeFault: (['cut-off', 'rewind'] as const).find((fault) => seed % 100 >= firstSeedWith[fault]),
    hasWrongTrackers: seed % 100 >= firstSeedWithWrongTrackers && seed % 100 < firstSeedWithWrongTrackers + 10,
    hasPollers: seed >= firstSeedWithPollers,
    hasHarmfulJobs: seed % 100 >= firstSeedWithHarmfulJobs && seed % 100 < firstSeedWithHarmfulJobs + 20,
    hasShortJobs: seed >= firstSeedWithShortJobs && seed % 4 < 2,
    partitions,
    groups,
    workersPerGroup: partitions === 1 ? random.int(2, 4) : 1,
    graceMs: random.pick([3_000, 15_000]),
    storeDeadlineMs: random.pick([3_000, 20_000]),
    backlogLimit: random.pick([40, 100_000, 100_000]),
    loadEveryMs: random.pick([500, 1_500, 4_000]),
    burst: random.pick([10, 20, 120]),
    loadUntilMs: faultsUntilMs + 15_000,
    faultsUntilMs,
    faultEveryMs: random.pick([1_500, 4_000, 10_000, 30_000]),
    operateEveryMs: random.pick([3_000, 10_000, 60_000]),
    storeHasClock: random.chance(0.5),
    stepMs: random.pick([5_000, 5_000, 5_000, 3_600_000, dayMs]),
    scheduleShare: random.pick([0.05, 0.2, 0.5]),
    worthSending: random.pick([1, 3, 100]),
    fewRows: random.chance(0.5)
      ? { ready: random.int(1, 4), further: { held: 4, segment: 3, demands: random.int(1, 2), segments: 6 } }
      : undefined,
    minStartRate: random.chance(0.5) ? 0 : undefined,
  };
}
