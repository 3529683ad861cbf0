/* The writer or the reader of feeds: on DBOS for the URL of a PostgreSQL, else on the tracker at the given address. */
import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import { machineNow } from '../frame/machine-clock.ts';
import { median } from '../frame/statistics.ts';
import { importExtraPeer } from './extra-peers.ts';

/** Each run emits for so long, at most so many values. A rate of 0 means as fast as it can. */
export interface FeedLoad {
  runs: number;
  perSecond: number;
  ms: number;
  maxValues: number;
}

/** Figures that the reader has measured. */
export interface FeedFigures {
  medianMs: number;
  perSecond: number;
  /** Number of values that did not follow the one before. */
  faults: number;
}

/** A short text like a token: its number, a blank, and the time of its emit in microseconds. */
type Value = string;
type Plan = FeedLoad & { startAt: number };

interface Dbos {
  DBOS: {
    setConfig(config: object): void;
    registerWorkflow<Body>(body: Body, options: { name: string }): Body;
    startWorkflow<Body>(body: Body): (plan: Plan) => Promise<{ workflowID: string }>;
    runStep(work: () => Promise<void>, options: { name: string }): Promise<void>;
    writeStream(key: string, value: Value): Promise<void>;
    closeStream(key: string): Promise<void>;
    readStream(id: string, key: string): AsyncIterable<Value>;
    launch(): Promise<void>;
  };
}

interface System {
  start(plan: Plan): Promise<string>;
  follow(id: string, take: (value: Value) => void): Promise<void>;
}

/** Time for the runs and their readers to begin, before the first value. */
const leadMs = 2_000;

async function emitAll({ startAt, perSecond, ms, maxValues }: Plan, emit: (value: Value) => Promise<void>) {
  const from = startAt + (perSecond && (Math.random() * 1_000) / perSecond);
  for (let n = 0; n < maxValues && machineNow() < startAt + ms; n++) {
    const earlyMs = from + (perSecond && (n * 1_000) / perSecond) - machineNow();
    if (earlyMs > 0) await setTimeout(earlyMs);
    await emit(`${n} ${Math.round(1_000 * machineNow())}`);
  }
}

/** DBOS has its defaults. Its reader is launched too, so that it gets the notifications of PostgreSQL. */
async function onDbos(url: string): Promise<System> {
  const { DBOS: dbos } = (await importExtraPeer('@dbos-inc/dbos-sdk')) as Dbos;
  dbos.setConfig({ name: 'bench', systemDatabaseUrl: new URL('/dbos', url).href, logLevel: 'error' });
  const body = async (plan: Plan): Promise<void> => {
    await dbos.runStep(() => emitAll(plan, (value) => dbos.writeStream('feed', value)), { name: 'llm' });
    await dbos.closeStream('feed');
  };
  const workflow = dbos.registerWorkflow(body, { name: 'body' });
  await dbos.launch();
  return {
    start: async (plan) => (await dbos.startWorkflow(workflow)(plan)).workflowID,
    follow: async (id, take) => {
      for await (const value of dbos.readStream(id, 'feed')) take(value);
    },
  };
}

async function onTracker(address: string, isWriter: boolean): Promise<System> {
  const { durable, TaskTracker } = await import('../../../services/task-tracker/index.ts');
  const { JobClient } = await import('../../../services/job-client/index.ts');
  const runners = durable(({ job, step }) => step('llm', ({ emit }) => emitAll(job.json() as Plan, emit)));
  const options = { trackers: [address], nodeGroup: 'bench', runners, workThreads: 200, dataDir: false } as const;
  if (isWriter) await new TaskTracker(options).start();
  const client = new JobClient({ trackers: [address] });
  return {
    start: async (plan) =>
      (await client.submit({ task_id: randomUUID(), node_group: 'bench', payload: JSON.stringify(plan) })).instance_id,
    follow: async (instance_id, take) => {
      for await (const item of client.followFeed<Value>({ instance_id })) if (item.kind === 'value') take(item.value);
    },
  };
}

async function read(system: System, ids: readonly string[]): Promise<FeedFigures> {
  const delays: number[] = [];
  let [first, last, faults] = [Infinity, 0, 0];
  const follow = (id: string): Promise<void> => {
    let next = 0;
    return system.follow(id, (value) => {
      const blank = value.indexOf(' ');
      const at = Number(value.slice(blank + 1)) / 1_000;
      [first, last] = [Math.min(first, at), machineNow()];
      delays.push(last - at);
      if (Number(value.slice(0, blank)) !== next++) faults++;
    });
  };
  await Promise.all(ids.map(follow));
  return { medianMs: median(delays), perSecond: (1_000 * delays.length) / (last - first), faults };
}

function startRuns(system: System, load: FeedLoad): Promise<string[]> {
  const plan = { ...load, startAt: machineNow() + leadMs };
  return Promise.all(Array.from({ length: load.runs }, () => system.start(plan)));
}

const [address = '', role] = process.argv.slice(2);
const system = await (address.startsWith('postgres') ? onDbos(address) : onTracker(address, role === 'writer'));
process.on('message', (message: FeedLoad | string[]) => {
  const answer = Array.isArray(message) ? read(system, message) : startRuns(system, message);
  void answer.then((each) => process.send?.(each));
});
process.once('disconnect', () => process.exit());
process.send?.('ready');
