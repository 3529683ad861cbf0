import pg from 'pg';
import { JobClient } from '../../../services/job-client/index.ts';
import { submitSchema } from '../../../services/job-client/relay/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { median } from '../frame/statistics.ts';
import { storeParent } from '../frame/disk.ts';
import type { Options } from '../options.ts';
import { startTrackers } from '../ours/servers.ts';
import { type Report, table } from '../report.ts';
import { decimals, ratioRange, whole } from './numbers.ts';

const jobsPerCall = 500;
const idleCommits = 100;

/** Measures a relay on PostgreSQL: its rate against direct submits of the same jobs, and its delay when it is idle. */
export async function outbox({ scenario, store, jobs, rounds }: Options): Promise<Report> {
  const trackers = await startTrackers({ store, trackers: 1, parent: storeParent() });
  const database = await startPostgres({ parent: storeParent() });
  const db = new pg.Client({ connectionString: database.url });
  await db.connect();
  await db.query(submitSchema('postgres'));
  const relay = new ServiceProcess([
    'relay',
    '--from',
    database.url,
    '--trackers',
    trackers.addresses.join(),
    '--data-dir',
    trackers.folder,
  ]);
  const client = new JobClient({ trackers: trackers.addresses, submitTimeout: 60_000 });
  try {
    const delayMs = median(await idleDelays(db, trackers.addresses));
    const direct: number[] = [];
    const relayed: number[] = [];
    // The first round warms up.
    for (let round = 0; round <= rounds; round++) {
      const rates = [
        await directRate(client, `direct-${round}`, jobs),
        await relayRate(db, `relayed-${round}`, jobs),
      ] as const;
      if (round === 0) continue;
      direct.push(rates[0]);
      relayed.push(rates[1]);
    }
    const cells = [[whole(median(relayed)), whole(median(direct)), ratioRange(relayed, direct), decimals(delayMs)]];
    const head = ['rows a second', 'direct submits a second', 'ratio', 'commit to start, idle (p50, ms)'];
    return {
      text: `${scenario}: medians of ${rounds} rounds\n${table(head, cells)}`,
      json: { scenario, jobs, relayed, direct, delayMs },
      fault: undefined,
    };
  } finally {
    await relay.stop();
    await client.close();
    await db.end();
    await database.stop();
    await trackers.stop();
  }
}

/** Returns the time from each commit to the start of its job. The pauses vary, so that they meet all phases of the polls. */
async function idleDelays(db: pg.Client, trackers: string[]): Promise<number[]> {
  let onStart = (): void => undefined;
  const worker = new TaskTracker({ trackers, nodeGroup: 'idle', runners: { default: () => onStart() } });
  await worker.start();
  const delays: number[] = [];
  for (let commit = 0; commit < idleCommits; commit++) {
    const started = new Promise<void>((resolve) => {
      onStart = resolve;
    });
    await db.query("INSERT INTO lts_submit (node_group, job) VALUES ('idle', '{}')");
    const committedAt = systemClock.monotonic();
    await started;
    delays.push(systemClock.monotonic() - committedAt);
    await systemClock.sleep(20 + ((commit * 37) % 200));
  }
  await worker.drain();
  return delays;
}

async function directRate(client: JobClient, group: string, jobs: number): Promise<number> {
  const startedAt = systemClock.monotonic();
  for (let first = 0; first < jobs; first += jobsPerCall) {
    const orders = Array.from({ length: Math.min(jobsPerCall, jobs - first) }, (_, at) => first + at);
    const results = await client.submitMany(
      orders.map((order) => ({ task_id: `order-${order}`, node_group: group, type: 'mail', payload_json: { order } })),
    );
    if (results.some(({ outcome }) => outcome !== 'SUBMIT_OUTCOME_ACCEPTED')) throw new Error('a job was not accepted');
  }
  return (jobs * 1_000) / (systemClock.monotonic() - startedAt);
}

/** The time runs from the commit of all rows until the relay has deleted the last. A refused row would stay. */
async function relayRate(db: pg.Client, group: string, jobs: number): Promise<number> {
  await db.query(
    `INSERT INTO lts_submit (node_group, job)
     SELECT $1, json_build_object('type', 'mail', 'payload_json', json_build_object('order', n)) FROM generate_series(1, $2::int) n`,
    [group, jobs],
  );
  const startedAt = systemClock.monotonic();
  const isEmpty = async (): Promise<boolean> =>
    (await db.query('SELECT FROM lts_submit ORDER BY seq DESC LIMIT 1')).rowCount === 0;
  await eventually(isEmpty, { everyMs: 50, what: 'the relay has submitted all rows' });
  return (jobs * 1_000) / (systemClock.monotonic() - startedAt);
}
