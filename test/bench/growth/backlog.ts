import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { JobClient } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { storeParent } from '../frame/disk.ts';
import { median } from '../frame/statistics.ts';
import type { StoreName } from '../options.ts';
import { LightWorker } from '../ours/light-worker.ts';
import { allOwn, startTrackers, type Trackers } from '../ours/servers.ts';

/** Number of workers that connect one after the other, each for one job. */
const workers = 15;
const restarts = 3;
const group = 'work';

/** Costs of other operations beside a backlog, in milliseconds. */
export interface BacklogCosts {
  /** Time to submit a thousand lines of a file. */
  thousandLines: number;
  /** Time from the submit of a job of another type until a worker gets it. */
  otherType: number;
  /** The same for the first job after the tracker was killed and has taken over again. */
  afterRestart: number;
}

/** Submits a file of jobs of one type that nobody runs, then jobs of another type, each with a free worker. */
export async function backlogCosts(store: StoreName, jobs: number): Promise<BacklogCosts> {
  const trackers = await startTrackers({ parent: storeParent(), store, trackers: 1 });
  const [address = ''] = trackers.addresses;
  const client = new JobClient({ trackers: trackers.addresses });
  try {
    const file = join(trackers.folder, 'jobs.jsonl');
    await writeJobs(file, jobs);
    const from = systemClock.monotonic();
    await submit(file, address);
    const thousandLines = ((systemClock.monotonic() - from) / jobs) * 1_000;
    const took: number[] = [];
    for (let number = 0; number < workers; number++) took.push(await firstJob(client, address, number));
    const restarted: number[] = [];
    for (let number = 0; number < restarts; number++)
      restarted.push(await firstJobAfterRestart(trackers, workers + number));
    return { thousandLines, otherType: median(took), afterRestart: median(restarted) };
  } finally {
    await client.close();
    await trackers.stop();
  }
}

async function writeJobs(file: string, jobs: number): Promise<void> {
  const lines = createWriteStream(file);
  for (let number = 0; number < jobs; number++) {
    const line = JSON.stringify({ task_id: `slow-${number}`, node_group: group, type: 'slow' });
    if (!lines.write(`${line}\n`)) await once(lines, 'drain');
  }
  lines.end();
  await finished(lines);
}

async function submit(file: string, target: string): Promise<void> {
  const command = [join(packageRoot, 'dist/services/cli/main.js'), 'job', 'submit', '--file', file, '--target', target];
  const child = spawn(process.execPath, command, { stdio: ['ignore', 'ignore', 'inherit'] });
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`lts job submit --file ended with ${code}`);
}

async function firstJobAfterRestart({ servers: [server], addresses }: Trackers, number: number): Promise<number> {
  await server?.kill();
  server?.restart();
  await allOwn(addresses);
  const client = new JobClient({ trackers: addresses });
  try {
    // The first submit connects, and makes the new process load its code.
    await client.submit({ task_id: `first-${number}`, node_group: 'other' });
    return await firstJob(client, addresses[0] ?? '', number);
  } finally {
    await client.close();
  }
}

async function firstJob(client: JobClient, tracker: string, number: number): Promise<number> {
  let begin = (): void => undefined;
  const begun = new Promise<void>((resolve) => (begin = resolve));
  const worker = new LightWorker(tracker, group, 1, async () => begin(), ['quick']);
  await worker.online();
  const from = systemClock.monotonic();
  await client.submit({ task_id: `quick-${number}`, node_group: group, type: 'quick' });
  await begun;
  const took = systemClock.monotonic() - from;
  worker.close();
  return took;
}
