import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { systemClock } from '../../../shared/time/clock.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { FullLoad, waitsOneOf } from '../ours/full-load.ts';
import type { Trackers } from '../ours/servers.ts';
import { type Report, table } from '../report.ts';
import { decimals, ratio, whole } from './numbers.ts';

/** Time until deletions with the short retention are steady. */
const settleMs = 150_000;
/** Longest time for which the short retention is watched alone. */
const aloneMinutes = 2;

/** Results of the time in which as many jobs were deleted as arrived. */
interface Seen {
  jobsPerSecond: number;
  processorUsPerJob: number;
  /** Size of the store in MB. */
  begun: number;
  ended: number;
}

type Round = Record<'long' | 'short' | 'alone', Seen>;

/**
 * Measures the cost of retention: a tracker that deletes nothing runs beside one with the shortest retention, so that
 * changes in the speed of the machine affect both. Then the latter runs alone, which shows whether its store
 * stops growing at the highest rate.
 */
export async function retention(options: Options): Promise<Report> {
  const rounds: Round[] = [];
  while (rounds.length < options.rounds) rounds.push(await round(options));
  const [long, short, alone] = [middle(rounds, 'long'), middle(rounds, 'short'), middle(rounds, 'alone')];
  return {
    text: [
      `retention: ${options.store}; full load for ${options.minutes} minutes, side by side; one job of ${waitsOneOf} waits for an hour`,
      table(
        ['retention', 'jobs/s', 'processor µs a job', 'ratio', 'store MB at the beginning', 'at the end'],
        [
          row('7d', long),
          row('1m', short, ratio(short.processorUsPerJob, long.processorUsPerJob)),
          row('1m, alone', alone),
        ],
      ),
    ].join('\n'),
    json: {
      scenario: 'retention',
      store: options.store,
      jobs_per_s: Math.round(alone.jobsPerSecond),
      processor_ratio: Math.round((short.processorUsPerJob / long.processorUsPerJob) * 1_000) / 1_000,
      store_mb: [Math.round(alone.begun), Math.round(alone.ended)],
    },
    fault: undefined,
  };
}

function row(name: string, { jobsPerSecond, processorUsPerJob, begun, ended }: Seen, compared = ''): string[] {
  return [name, whole(jobsPerSecond), decimals(processorUsPerJob), compared, whole(begun), whole(ended)];
}

function middle(rounds: readonly Round[], part: keyof Round): Seen {
  const of = (name: keyof Seen): number => median(rounds.map((one) => one[part][name]));
  return {
    jobsPerSecond: of('jobsPerSecond'),
    processorUsPerJob: of('processorUsPerJob'),
    begun: of('begun'),
    ended: of('ended'),
  };
}

function round(options: Options): Promise<Round> {
  const { minutes } = options;
  return FullLoad.during(options, ['--retention', '1m'], async (deleting) => {
    const [long, short] = await FullLoad.during(options, ['--retention', '7d'], (keeping) =>
      Promise.all([watch(keeping, minutes), watch(deleting, minutes)]),
    );
    process.stderr.write(
      `${decimals(long.processorUsPerJob)} µs a job with 7d, ${decimals(short.processorUsPerJob)} with 1m\n`,
    );
    return { long, short, alone: await watch(deleting, Math.min(minutes, aloneMinutes)) };
  });
}

async function watch(load: FullLoad, minutes: number): Promise<Seen> {
  await systemClock.sleep(settleMs * Math.min(1, minutes));
  const begun = await storeMb(load.trackers);
  return { ...(await load.measure(minutes * 60_000)), begun, ended: await storeMb(load.trackers) };
}

async function storeMb({ folder, postgres }: Trackers): Promise<number> {
  if (postgres === undefined) {
    const data = join(folder, 'tracker');
    const files = readdirSync(data).filter((name) => name.startsWith('queue.db'));
    return files.reduce((sum, name) => sum + statSync(join(data, name)).size, 0) / 1e6;
  }
  const connection = new pg.Client({ connectionString: postgres.url });
  await connection.connect();
  const { rows } = await connection.query<{ size: string }>('SELECT pg_database_size(current_database()) AS size');
  await connection.end();
  return Number(rows[0]?.size) / 1e6;
}
