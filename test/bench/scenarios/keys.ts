import type { Contender, Measurement, Work } from '../contender.ts';
import { lts } from '../contenders/lts.ts';
import { storeParent } from '../frame/disk.ts';
import { watchRss } from '../frame/memory.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { ParkedKeys } from '../ours/parked-keys.ts';
import type { Trackers } from '../ours/servers.ts';
import { type Report, roundMs, table } from '../report.ts';
import { ratio, ratioRange, whole } from './numbers.ts';

const measuredKeys = 1_000;
const keyMaxRunning = 4;
const warmUpShare = 0.2;

/** One kind of load. */
export interface Load {
  /** Its name in the JSON. */
  name: string;
  title: string;
  keys?: Work['keys'];
  /** Submits the jobs that wait beside the measured ones. */
  park?: (parked: ParkedKeys) => Promise<void>;
}

/** A load with a tracker and a store of its own. */
interface Stage {
  load: Load;
  contender: Contender;
  parked: ParkedKeys;
  /** Returns the tracker's maximum memory since its start, and stops watching it. */
  maxRssMb: () => number;
  rounds: Measurement[];
}

interface Figures extends Pick<Measurement, 'jobsPerSecond' | 'processorUs' | 'lost' | 'duplicates'> {
  load: Load;
  rssMb: number;
  /** Jobs a second in each round. */
  rates: number[];
}

function loadsOf({ beside, payload }: Options): Load[] {
  const keyed = { keys: { count: measuredKeys, maxRunning: keyMaxRunning } };
  const text = 'x'.repeat(payload);
  return [
    { name: 'plain', title: 'no key' },
    { name: 'one_key', title: 'one key without limits', keys: { count: 1 } },
    { name: 'many_keys', title: `${whole(measuredKeys)} keys, ${keyMaxRunning} running each`, ...keyed },
    {
      name: 'beside_blocked_key',
      title: `the same beside a paused key with ${whole(beside)} jobs`,
      ...keyed,
      park: (parked) => parked.parkInOneKey(beside, text),
    },
    {
      name: 'beside_other_keys',
      title: `the same beside ${whole(beside)} keys with a job each`,
      ...keyed,
      park: (parked) => parked.parkInManyKeys(beside, text, measuredKeys),
    },
  ];
}

/**
 * Measures the rate of keyed jobs against that of plain ones, their cost beside very many waiting jobs and keys, and the
 * turn of a small tenant.
 */
export function keys(options: Options): Promise<Report> {
  return measureLoads(options, loadsOf(options), async (stages) => {
    const blocked = stages.find(({ load }) => load.name === 'beside_blocked_key');
    const starts = (await blocked?.parked.startsBeforeSmallTenant()) ?? Number.NaN;
    return report(options, stages.map(figuresOf), starts);
  });
}

/** Fills the stores of all loads first, and then lets them alternate round by round. */
export async function measureLoads(
  options: Options,
  loads: readonly Load[],
  reportOf: (stages: Stage[]) => Report | Promise<Report>,
): Promise<Report> {
  const stages: Stage[] = [];
  // Each child process has an exit listener, and those of all loads live at once.
  process.setMaxListeners(0);
  try {
    for (const load of loads) {
      const stage = await startStage(options, load);
      stages.push(stage);
      if (load.park !== undefined) process.stderr.write(`filling the store for ${load.name}\n`);
      await load.park?.(stage.parked);
    }
    for (let round = 1; round <= options.rounds; round++)
      for (const stage of stages) await measureRound(options, stage, round);
    return await reportOf(stages);
  } finally {
    for (const { maxRssMb } of stages) maxRssMb();
    for (const { parked, contender } of stages) {
      await parked.close();
      await contender.stop();
    }
  }
}

async function startStage({ store, beside }: Options, load: Load): Promise<Stage> {
  let trackers: Trackers | undefined;
  const contender = lts({
    parent: storeParent(),
    store,
    trackers: 1,
    groups: 1,
    parked: load.park === undefined ? 0 : beside,
    onStart: (started) => (trackers = started),
  });
  await contender.start();
  const [address, server] = [trackers?.addresses[0], trackers?.servers[0]];
  if (address === undefined || server === undefined) throw new Error('there is no tracker');
  return { load, contender, parked: new ParkedKeys(address), maxRssMb: watchRss(server.pid), rounds: [] };
}

async function measureRound(options: Options, stage: Stage, round: number): Promise<void> {
  const { keyedJobs: jobs, batch, payload, beside } = options;
  const { load, contender, parked } = stage;
  const work = { jobs, warmUp: Math.ceil(jobs * warmUpShare), batch, inFlight: contender.fastestInFlight, payload };
  const measured = await contender.run({ scenario: 'throughput', keys: load.keys, ...work });
  stage.rounds.push(measured);
  process.stderr.write(`round ${round} of ${options.rounds}  ${load.name}: ${whole(measured.jobsPerSecond)} jobs/s\n`);
  const waiting = await parked.waiting();
  if (load.park !== undefined && waiting !== beside)
    throw new Error(`${load.name}: ${waiting} jobs wait after the round, not ${beside}`);
}

export function figuresOf({ load, rounds, maxRssMb }: Stage): Figures {
  return {
    load,
    jobsPerSecond: median(rounds.map((each) => each.jobsPerSecond)),
    processorUs: median(rounds.map((each) => each.processorUs)),
    lost: rounds.reduce((sum, each) => sum + each.lost, 0),
    duplicates: rounds.reduce((sum, each) => sum + each.duplicates, 0),
    rssMb: maxRssMb(),
    rates: rounds.map((each) => each.jobsPerSecond),
  };
}

function report({ store, keyedJobs, beside, rounds }: Options, all: Figures[], starts: number): Report {
  const rateOf = (name: string): number => all.find(({ load }) => load.name === name)?.jobsPerSecond ?? Number.NaN;
  const [plain, keyed] = [rateOf('plain'), rateOf('many_keys')];
  const row = ({ load, jobsPerSecond, processorUs, rssMb, rates }: Figures): string[] => [
    load.title,
    whole(jobsPerSecond),
    ratioRange(rates, all[0]?.rates ?? []),
    load.park === undefined ? '' : ratio(keyed, jobsPerSecond),
    whole(processorUs),
    whole(rssMb),
  ];
  const json = ({ load, jobsPerSecond, processorUs, rssMb, lost, duplicates }: Figures): Record<string, number> => ({
    jobs_per_s: Math.round(jobsPerSecond),
    rate_ratio: roundMs(jobsPerSecond / plain),
    ...(load.park && { cost_ratio: roundMs(keyed / jobsPerSecond) }),
    processor_us: Math.round(processorUs),
    rss_mb: Math.round(rssMb),
    lost,
    duplicates,
  });
  const faults = all
    .filter(({ lost, duplicates }) => lost + duplicates > 0)
    .map(({ load, lost, duplicates }) => `${load.name}: ${lost} jobs never ran, and ${duplicates} runs were repeated`);
  return {
    text: [
      `keys: ${store}; ${whole(keyedJobs)} jobs a round; medians of ${rounds} rounds`,
      table(['jobs with', 'jobs/s', 'rate to no key', 'time a job', 'processor µs a job', 'tracker MB'], all.map(row)),
      `a small tenant's job beside ${whole(beside)} of another key began after at most ${starts} starts of that key`,
    ].join('\n'),
    json: {
      keys: {
        jobs: keyedJobs,
        beside,
        ...Object.fromEntries(all.map((each) => [each.load.name, json(each)])),
        starts_before_small_tenant: starts,
      },
    },
    fault: faults.length === 0 ? undefined : faults.join('\n'),
  };
}
