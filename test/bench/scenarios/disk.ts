import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import pg from 'pg';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { storeParent } from '../frame/disk.ts';
import type { Options } from '../options.ts';
import { Queues } from '../ours/queues.ts';
import { startTrackers, type Trackers } from '../ours/servers.ts';
import { type Report, table } from '../report.ts';
import { decimals, whole } from './numbers.ts';

interface Shape {
  name: string;
  payloadBytes: number;
  logLines: number;
}

const shapes: readonly Shape[] = [
  { name: '100 bytes, no log', payloadBytes: 100, logLines: 0 },
  { name: '2 KB, two log lines', payloadBytes: 2_048, logLines: 2 },
];
const group = 'shop';
const jobsPerCall = 500;
/** Time after which the tracker has indexed all ended runs. */
const indexedAfterMs = 15_000;

/** Measures by how much the store grows for each succeeded run that it keeps. */
export async function disk(options: Options): Promise<Report> {
  const bytes: number[] = [];
  for (const shape of shapes) bytes.push(await bytesPerRun(options, shape));
  return {
    text: [
      `disk: ${options.store}; growth of the store by ${whole(options.jobs)} succeeded runs, without the write-ahead log`,
      table(
        ['job', 'bytes a run', 'GB for a million runs'],
        bytes.map((each, i) => [shapes[i]?.name ?? '', whole(each), decimals(each / 1_000)]),
      ),
    ].join('\n'),
    json: { scenario: 'disk', store: options.store, runs: options.jobs, bytes_per_run: bytes.map(Math.round) },
    fault: undefined,
  };
}

async function bytesPerRun({ store, jobs }: Options, shape: Shape): Promise<number> {
  const trackers = await startTrackers({ parent: storeParent(), store, trackers: 1 });
  try {
    const empty = await storeBytes(trackers);
    await runJobs(trackers, jobs, shape);
    await systemClock.sleep(indexedAfterMs);
    return ((await storeBytes(trackers)) - empty) / jobs;
  } finally {
    await trackers.stop();
  }
}

/** Runs the jobs one call at a time, so that no backlog takes room in the store. */
async function runJobs({ addresses, folder }: Trackers, jobs: number, shape: Shape): Promise<void> {
  const client = new JobClient({ trackers: addresses });
  const queues = new Queues(addresses);
  const worker = new TaskTracker({
    trackers: addresses,
    nodeGroup: group,
    workThreads: jobsPerCall,
    dataDir: join(folder, 'worker'),
    runners: ({ job, log }) => {
      for (let line = 1; line <= shape.logLines; line++) log.info(`step ${line} of ${job.taskId} is done`);
      return 'done';
    },
  });
  try {
    await worker.start();
    for (let first = 0; first < jobs; first += jobsPerCall) {
      const results = await client.submitMany(
        Array.from({ length: Math.min(jobsPerCall, jobs - first) }, (_, i) => ({
          task_id: `order-${first + i}`,
          node_group: group,
          // Random bytes, which PostgreSQL cannot compress.
          payload: randomBytes(shape.payloadBytes),
        })),
      );
      if (results.some(({ outcome }) => outcome !== 'SUBMIT_OUTCOME_ACCEPTED')) throw new Error('a job was refused');
      await queues.empty();
    }
  } finally {
    await worker.drain();
    await client.close();
    queues.close();
  }
}

async function storeBytes({ folder, postgres }: Trackers): Promise<number> {
  if (postgres === undefined) {
    const database = new Database(join(folder, 'tracker/queue.db'), { readonly: true });
    const read = (name: string): number => Number(database.pragma(name, { simple: true }));
    const bytes = read('page_count') * read('page_size');
    database.close();
    return bytes;
  }
  const connection = new pg.Client({ connectionString: postgres.url });
  await connection.connect();
  const { rows } = await connection.query<{ size: string }>('SELECT pg_database_size(current_database()) AS size');
  await connection.end();
  return Number(rows[0]?.size);
}
