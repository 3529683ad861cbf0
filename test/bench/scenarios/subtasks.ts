import { join } from 'node:path';
import { JobClient } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { OwnServer, serverFolder } from '../../kit/own-server.ts';
import { storeParent } from '../frame/disk.ts';
import { watchRss } from '../frame/memory.ts';
import { median, percentile } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import type { MapOrder, MapTimes } from '../ours/part-runners.ts';
import { Queues } from '../ours/queues.ts';
import { startTrackers, type Trackers } from '../ours/servers.ts';
import { type Report, table } from '../report.ts';
import { decimals, ratio, whole } from './numbers.ts';

const group = 'subtasks';
const workers = 2;
const threads = 500;
const shards = 8;
/** Jobs that measure how soon a job begins: at most, and between them. */
const maxStarts = 1_000;
const betweenMs = 5;
const perCall = 1_000;
const callsInFlight = 4;

interface Round {
  plainPerS: number;
  partsPerS: number;
  readPerS: number;
  /** Time until plain jobs begin while the parts run, and while as many plain jobs do. */
  starts: number[];
  besidePlain: number[];
  /** The same while the parts run, but on a tracker without them: what the busy machine alone adds. */
  elsewhere: number[];
}

/** Compares parts of a run with as many plain jobs, in turns, and watches the memory of all processes. */
export function subtasks(options: Options): Promise<Report> {
  return onStage(options, (stage) => onStage(options, (quiet) => compare(options, stage, quiet)));
}

export async function onStage(options: Options, work: (stage: Stage) => Promise<Report>): Promise<Report> {
  const trackers = await startTrackers({ ...options, parent: storeParent() });
  const stage = new Stage(trackers, options);
  try {
    await stage.online();
    return await work(stage);
  } finally {
    await stage.close();
    await trackers.stop();
  }
}

async function oneRound(stage: Stage, quiet: Stage): Promise<Round> {
  const plain = stage.plain();
  await quiet.startsDuring(plain);
  const parts = stage.parts();
  return { elsewhere: await quiet.startsDuring(parts), ...(await plain), ...(await parts) };
}

async function compare(options: Options, stage: Stage, quiet: Stage): Promise<Report> {
  // Compiles its code, so that both are equally warm.
  await quiet.startsOf('start');
  const idle = await stage.startsOf('start');
  const sharded = await stage.startsOf('shards');
  const watched = { tracker: watchRss(stage.trackerPid), workers: stage.pids.map(watchRss) };
  const rounds: Round[] = [];
  for (let round = 1; round <= options.rounds; round++) {
    const measured = await oneRound(stage, quiet);
    rounds.push(measured);
    process.stderr.write(
      `round ${round}: ${whole(measured.plainPerS)} plain jobs/s, ${whole(measured.partsPerS)} parts/s, ${whole(measured.readPerS)} results/s read\n`,
    );
  }
  const of = (name: 'plainPerS' | 'partsPerS' | 'readPerS'): number => median(rounds.map((each) => each[name]));
  const beside = rounds.flatMap(({ starts }) => starts);
  const besidePlain = rounds.flatMap((each) => each.besidePlain);
  const memory = { tracker: watched.tracker(), worker: Math.max(...watched.workers.map((max) => max())) };
  const percentilesOf = (starts: number[]): number[] =>
    [0.5, 0.99].map((share) =>
      percentile(
        starts.toSorted((a, b) => a - b),
        share,
      ),
    );
  const [idleMs, besideMs, plainMs, shardMs] = [idle, beside, besidePlain, sharded].map(percentilesOf);
  const elsewhereMs = percentilesOf(rounds.flatMap(({ elsewhere }) => elsewhere));
  return {
    text: [
      `subtasks: ${options.store}; ${whole(options.jobs)} jobs, then a run with as many parts; medians of ${options.rounds}`,
      table(
        ['plain jobs/s', 'parts/s', 'ratio', 'results/s read', 'tracker MB', 'largest worker MB'],
        [
          [
            whole(of('plainPerS')),
            whole(of('partsPerS')),
            ratio(of('partsPerS'), of('plainPerS')),
            whole(of('readPerS')),
            whole(memory.tracker),
            whole(memory.worker),
          ],
        ],
      ),
      table(
        ['submit to start', 'p50 ms', 'p99 ms'],
        [
          ['a plain job, idle', ...(idleMs ?? []).map(decimals)],
          ['a plain job beside the parts', ...(besideMs ?? []).map(decimals)],
          ['at the same time on a tracker without them', ...elsewhereMs.map(decimals)],
          ['a plain job beside as many plain jobs', ...(plainMs ?? []).map(decimals)],
          [`the first of ${shards} shards, idle`, ...(shardMs ?? []).map(decimals)],
        ],
      ),
    ].join('\n'),
    json: {
      scenario: 'subtasks',
      store: options.store,
      parts: options.jobs,
      parts_per_s: Math.round(of('partsPerS')),
      ratio: Math.round((of('partsPerS') / of('plainPerS')) * 1_000) / 1_000,
      results_per_s: Math.round(of('readPerS')),
      tracker_mb: Math.round(memory.tracker),
      worker_mb: Math.round(memory.worker),
      start_ms: { idle: idleMs, beside: besideMs, elsewhere: elsewhereMs, beside_plain: plainMs, shards: shardMs },
    },
    fault: undefined,
  };
}

/** A mapper, workers and a client before one tracker. */
class Stage {
  readonly trackerPid: number;
  readonly #options: Options;
  readonly #client: JobClient;
  readonly #queues: Queues;
  readonly #processes: OwnServer[];
  #sent = 0;

  constructor({ addresses, servers }: Trackers, options: Options) {
    this.trackerPid = servers[0]?.pid ?? -1;
    this.#options = options;
    this.#client = new JobClient({ trackers: addresses });
    this.#queues = new Queues(addresses);
    const roles = ['mapper', ...Array.from({ length: workers }, () => 'worker')];
    this.#processes = roles.map((role, number) => startWorker(addresses, role, `${role}-${number}`));
  }

  get pids(): number[] {
    return this.#processes.map(({ pid }) => pid);
  }

  async online(): Promise<void> {
    await this.#client.run(this.#job('map', JSON.stringify({ parts: workers * threads, text: '' })));
  }

  /** Submits jobs one after the other, and returns after how many milliseconds each began. */
  async startsOf(type: 'start' | 'shards'): Promise<number[]> {
    const starts: number[] = [];
    const count = Math.min(maxStarts, Math.ceil(this.#options.jobs / 1_000));
    while (starts.length < count) {
      starts.push(await this.#start(type));
      await systemClock.sleep(betweenMs);
    }
    return starts;
  }

  /** Jobs a second from the first submit to the last end. */
  async plain(): Promise<Pick<Round, 'plainPerS' | 'besidePlain'>> {
    const { jobs, payload } = this.#options;
    const text = 'x'.repeat(payload);
    const from = systemClock.monotonic();
    let left = jobs;
    const submitter = async (): Promise<void> => {
      while (left > 0) {
        const count = Math.min(perCall, left);
        left -= count;
        await this.#client.submitMany(Array.from({ length: count }, () => this.#job('work', text)));
      }
    };
    const submitted = Promise.all(Array.from({ length: callsInFlight }, submitter));
    const besidePlain = await this.startsDuring(submitted);
    await this.#queues.empty();
    return { plainPerS: (jobs / (systemClock.monotonic() - from)) * 1_000, besidePlain };
  }

  async parts(): Promise<Pick<Round, 'partsPerS' | 'readPerS' | 'starts'>> {
    const { jobs, payload } = this.#options;
    const order: MapOrder = { parts: jobs, text: 'x'.repeat(payload) };
    const run = this.#client.run(this.#job('map', JSON.stringify(order)));
    const starts = await this.startsDuring(run);
    const { ended, read, results } = JSON.parse((await run).message) as MapTimes;
    if (results !== jobs) throw new Error(`${results} of ${jobs} parts succeeded`);
    return { partsPerS: (jobs / ended) * 1_000, readPerS: (jobs / read) * 1_000, starts };
  }

  async timeOfNamed(call: 'runParts' | 'typedParts', parts: number): Promise<number> {
    const order: MapOrder = { parts, text: 'x'.repeat(this.#options.payload) };
    return Number((await this.#client.run(this.#job(call, JSON.stringify(order)))).message);
  }

  async startsDuring(work: Promise<unknown>): Promise<number[]> {
    const starts: number[] = [];
    let isOver = false;
    const ended = work.finally(() => (isOver = true));
    while (!isOver) {
      starts.push(await this.#start('start'));
      await systemClock.sleep(betweenMs * 20);
    }
    await ended;
    return starts;
  }

  async close(): Promise<void> {
    await this.#client.close();
    this.#queues.close();
    await Promise.all(this.#processes.map((each) => each.stop()));
  }

  async #start(type: 'start' | 'shards'): Promise<number> {
    const job = this.#job(type, String(systemClock.now()));
    return Number((await this.#client.run(type === 'start' ? job : { ...job, sharding: { count: shards } })).message);
  }

  #job(type: string, payload: string): { task_id: string; node_group: string; type: string; payload: string } {
    return { task_id: `${type}-${this.#sent++}`, node_group: group, type, payload };
  }
}

function startWorker(trackers: readonly string[], role: string, nodeId: string): OwnServer {
  const folder = serverFolder(`lts-${nodeId}`, storeParent());
  const runners = join(packageRoot, 'dist/test/bench/ours/part-runners.js');
  return new OwnServer({
    name: nodeId,
    command: process.execPath,
    args: [
      join(packageRoot, 'dist/services/cli/main.js'),
      ...['task-tracker', '--group', group, '--node-id', nodeId, '--work-threads', String(threads)],
      ...['--trackers', trackers.join(), '--runners', runners, '--data-dir', join(folder, 'data')],
    ],
    folder,
    stopSignal: 'SIGTERM',
    env: { BENCH_ROLE: role },
  });
}
