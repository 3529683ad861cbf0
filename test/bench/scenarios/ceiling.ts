import pg from 'pg';
import type { Contender, Work } from '../contender.ts';
import { lts } from '../contenders/lts.ts';
import { storeParent } from '../frame/disk.ts';
import { processorMs } from '../frame/processor.ts';
import type { Options } from '../options.ts';
import type { Trackers } from '../ours/servers.ts';
import { type Report, table } from '../report.ts';
import { application } from './loads.ts';
import { whole } from './numbers.ts';
import { throughput } from './throughput.ts';

/** The costs of a job in the three places that more cores do not relieve. */
interface Costs {
  tracker_us: number;
  commit_us: number;
  wal_bytes: number;
}

const loads: Record<string, (options: Options, contender: Contender) => Work> = {
  bulk: (options, contender) => throughput.work(options, contender),
  keys: (options, contender) => throughput.work({ ...options, keys: { count: 1_000, maxRunning: 4 } }, contender),
  application: (options, contender) => application.work({ ...options, payload: 2_048 }, contender),
};

/** Measures the costs from which the highest rates of one tracker and of a cluster follow, on PostgreSQL. */
export async function ceiling(options: Options): Promise<Report> {
  const costs: Record<string, Costs> = {};
  for (const [name, workOf] of Object.entries(loads)) costs[name] = await costsOf(options, workOf);
  const rows = Object.entries(costs).map(([name, { tracker_us, commit_us, wal_bytes }]) => [
    name,
    ...[tracker_us, commit_us, wal_bytes, 1e6 / Math.max(tracker_us, commit_us)].map((figure) => whole(figure)),
  ]);
  const headings = ['load', 'tracker µs', 'committing process µs', 'WAL bytes', 'jobs/s of one tracker, calculated'];
  return {
    text: `ceiling: postgres; costs for each of ${whole(options.jobs)} jobs, after as many others\n${table(headings, rows)}`,
    json: { scenario: 'ceiling', ...costs },
    fault: undefined,
  };
}

async function costsOf(options: Options, workOf: (typeof loads)[string]): Promise<Costs> {
  let trackers: Trackers | undefined;
  const onStart = (started: Trackers): Trackers => (trackers = started);
  const contender = lts({ parent: storeParent(), store: 'postgres', trackers: 1, groups: 1, onStart });
  await contender.start();
  try {
    const work = { ...workOf(options, contender), warmUp: 0 };
    await contender.run(work);
    const before = await totalsOf(trackers as Trackers);
    const { lost, duplicates } = await contender.run(work);
    if (lost + duplicates > 0) throw new Error(`${lost} jobs never ran, and ${duplicates} runs were repeated`);
    const after = await totalsOf(trackers as Trackers);
    const each = (name: keyof Costs): number => Math.round((after[name] - before[name]) / work.jobs);
    return { tracker_us: each('tracker_us'), commit_us: each('commit_us'), wal_bytes: each('wal_bytes') };
  } finally {
    await contender.stop();
  }
}

/** Returns the costs of all jobs so far. */
async function totalsOf({ servers: [tracker], postgres }: Trackers): Promise<Costs> {
  const client = new pg.Client({ connectionString: postgres?.url });
  await client.connect();
  const { rows } = await client.query<{ pid: number; wal: number }>(
    `SELECT pid, (pg_current_wal_lsn() - '0/0')::float8 AS wal FROM pg_stat_activity WHERE application_name LIKE 'lts/commit/%'`,
  );
  await client.end();
  const [row] = rows;
  if (tracker === undefined || row === undefined) throw new Error('the tracker has no connection for commits');
  return { tracker_us: processorMs(tracker.pid) * 1_000, commit_us: processorMs(row.pid) * 1_000, wal_bytes: row.wal };
}
