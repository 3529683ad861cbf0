import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { Work } from './contender.ts';
import { BadArguments, readArguments } from '../kit/read-arguments.ts';

export const usage = `npm run bench -- --scenario NAME [options]

  --scenario NAME   application: single jobs of 10 ms and 2 KB, with two log lines and a result each;
                    steady: the same at a fixed rate; its processor time, and the time from submit to start;
                    results: callers who submit a job of 10 ms and wait for its result;
                    backlog: how fast a worker drains a queue; workers: 500 workers of two slots, and two of 500;
                    imports: how long the libraries take to load; embedded: start time and idle memory of Scheduler.start;
                    durable: durable steps, on PostgreSQL beside DBOS; python-durable: the same in Python;
                    feeds: delay and rate of emitted values, on PostgreSQL beside the streams of DBOS;
                    throughput: all jobs as fast as they go; latency: one at a time, idle in between;
                    groups: how long a free slot waits, with many groups and with one, and what limit keys cost;
                    failover: how long groups pause when an owner is killed or leaves, and when the store is away;
                    timers: many schedules; how late each fire is, while others are edited, then very many at once;
                    waiting: many one-shot jobs that wait for their time;
                    sleepers: what runs cost that sleep, and a tenth as many workflows that wait for an approval;
                    pollers: workers that poll against the stream, and submits beside 1,000 idle polls;
                    waits: a submit of each library beside many open waits for results (--jobs), against one beside none;
                    outbox: rows a second through a relay on PostgreSQL against direct submits, and the time from a commit to its job;
                    java, go: that worker against the stream of Node.js, with 64 slots each; go on PostgreSQL also against River;
                    python: the Python library against Celery on a synced Redis, with 8 processes each;
                    growth: what each operation costs with a history, and with one ten times as long (--jobs);
                    subtasks: a run with very many parts against as many plain jobs, and how soon shards begin;
                    batches: the time of parts of a job type against that of plain parts;
                    workflows: how soon a step begins after the one before, against the submit of a plain job;
                    access: whether jobs pause while certificates change and tokens are revoked;
                    console: how soon its pages show a long history (--jobs), and what open pages cost a busy tracker;
                    ceiling: what a job costs the tracker, its committing process and the WAL of PostgreSQL (--jobs, default 60000);
                    disk: by how much the store grows for each ended run (--jobs, default 100000);
                    rules: what 1,000 alert rules cost an idle tracker;
                    retention: what it costs to remove as much as arrives, and whether the store stops growing
  --store NAME      the store behind our trackers: sqlite (default) or postgres
  --trackers N      trackers that share the groups, with a registry (default 1; more need --store postgres)
  --registry NAME   zookeeper (default), or postgres with that store (failover only)
  --groups N        node groups among which the jobs are spread (default 1; groups 200)
  --jobs N          jobs per round (default 100000; application and results 30000; steady 8 s of --rate; workers 20000; latency 500; groups: per group, 10000; waiting and subtasks 1000000; workflows 1000; sleepers 100000; pollers 20000; waits 2000; outbox, java and go 50000; python 5000; growth and console 10000000)
  --batch N         jobs per submit call (default 100; throughput only)
  --in-flight N     submit calls in flight (default: for each system those with which it is fastest, as the table shows,
                    64 with --batch 1; throughput), or callers (default 1000; results)
  --keys N          spread the jobs among this many keys, and run without keys as well (throughput only)
  --key-limit N     jobs of each key that may run at once (default: all); the run without keys has as many slots as all keys
                    together; with 1, --peers runs graphile-worker's named queues
  --rate N          jobs a second (default 1000; steady only)
  --warm-up N       jobs that each system runs without a pause before it is measured (default: --jobs, at most 30000;
                    steady 15000; latency 0; backlog has none)
  --delay MS        delay in each direction between each system's server and its clients and workers; ours runs
                    without it as well (the scenarios with --peers but timers; also pollers, subtasks and workflows)
  --store-delay MS  the same between our trackers and PostgreSQL
  --release FOLDER  the same work on a built checkout of another release as well
  --part NAME       only one part of groups: slots, keys or types (default all)
  --keyed-jobs N    jobs per round and case in the parts keys and types (default 50000; groups only)
  --beside N        jobs of the blocked key or type, and number of other keys (default 1000000; groups only)
  --schedules N     schedules (default 1000000; timers only)
  --minutes N       how long fires, the full load or open pages are watched, such as 10 or 0.5 (default 1; timers, retention, console, rules and sleepers)
  --payload N       bytes of payload per job (default 100; application and steady 2048)
  --rounds N        rounds; medians are shown (default 3 where --peers applies and for console, 15 for imports and embedded, else 1; growth, timers and waiting have one)
  --peers           the same work on graphile-worker, tuned, and on BullMQ, synced, alternating round by round
                    (timers: after it, as many schedules as they take; steady and results: only BullMQ; application on
                    PostgreSQL: also BullMQ on it, and pg-boss, which is installed)
  --peer NAME       like --peers, but only those whose names begin with this, such as "bullmq (synced)"
  --all-peers       the same with the defaults of both as well, which takes much longer
  --access          the same work with TLS and tokens as well (throughput and latency)
  --relay           the same work with the workers behind a gateway as well (the scenarios with --peers but timers)
  --monitored       the same work while the trackers are scraped each second and have 100 alert rules (throughput and latency)
  --calendar        all schedules have one calendar, which changes every five seconds (timers)
  --json            the last line is one JSON object
`;

export const scenarioNames = [
  'throughput',
  'latency',
  'groups',
  'failover',
  'timers',
  'waiting',
  'sleepers',
  'pollers',
  'waits',
  'outbox',
  'java',
  'go',
  'python',
  'growth',
  'retention',
  'disk',
  'ceiling',
  'subtasks',
  'batches',
  'workflows',
  'access',
  'console',
  'rules',
  'application',
  'steady',
  'results',
  'backlog',
  'workers',
  'imports',
  'embedded',
  'durable',
  'python-durable',
  'feeds',
] as const;
export type ScenarioName = (typeof scenarioNames)[number];

export const storeNames = ['sqlite', 'postgres'] as const;
export type StoreName = (typeof storeNames)[number];

const registryNames = ['zookeeper', 'postgres'] as const;
export type RegistryName = (typeof registryNames)[number];

const groupsParts = ['slots', 'keys', 'types'] as const;

export interface Options {
  scenario: ScenarioName;
  store: StoreName;
  registry: RegistryName;
  trackers: number;
  groups: number;
  jobs: number;
  batch: number;
  /** Undefined selects the number with which each contender is fastest. */
  inFlight: number | undefined;
  warmUp: number;
  /** Milliseconds in each direction: to the servers, and from our trackers to PostgreSQL. */
  delay: number;
  storeDelay: number;
  release: string | undefined;
  /** Start of the names of the chosen peers. */
  peer: string;
  /** Bytes per job. */
  payload: number;
  rounds: number;
  /** The part of the scenario `groups`. Undefined selects both. */
  part: (typeof groupsParts)[number] | undefined;
  keys: Work['keys'];
  keyedJobs: number;
  /** Number of jobs that wait beside the keyed ones. */
  beside: number;
  schedules: number;
  minutes: number;
  /** Jobs a second. Undefined means as fast as they go. */
  rate: number | undefined;
  peers: boolean;
  allPeers: boolean;
  access: boolean;
  monitored: boolean;
  relay: boolean;
  calendar: boolean;
  json: boolean;
}

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const known = {
  scenario: text,
  store: text,
  registry: text,
  trackers: text,
  groups: text,
  jobs: text,
  batch: text,
  'in-flight': text,
  'warm-up': text,
  delay: text,
  'store-delay': text,
  release: text,
  peer: text,
  payload: text,
  rounds: text,
  part: text,
  keys: text,
  'key-limit': text,
  'keyed-jobs': text,
  beside: text,
  schedules: text,
  minutes: text,
  rate: text,
  peers: flag,
  'all-peers': flag,
  access: flag,
  monitored: flag,
  relay: flag,
  calendar: flag,
  json: flag,
  help: { ...flag, short: 'h' },
} as const;

const usualJobs = {
  throughput: 100_000,
  latency: 500,
  groups: 10_000,
  failover: 5_000,
  timers: 0,
  waiting: 1_000_000,
  sleepers: 100_000,
  pollers: 20_000,
  waits: 2_000,
  outbox: 50_000,
  java: 50_000,
  go: 50_000,
  python: 5_000,
  growth: 10_000_000,
  retention: 0,
  disk: 100_000,
  ceiling: 60_000,
  subtasks: 1_000_000,
  batches: 100_000,
  workflows: 1_000,
  access: 0,
  console: 10_000_000,
  rules: 0,
  application: 30_000,
  steady: 0,
  results: 30_000,
  backlog: 100_000,
  workers: 20_000,
  imports: 0,
  embedded: 0,
  durable: 0,
  'python-durable': 0,
  feeds: 0,
} as const;
const comparedScenarios: readonly ScenarioName[] = [
  'throughput',
  'latency',
  'application',
  'steady',
  'results',
  'backlog',
  'workers',
];
const singleJobScenarios: readonly ScenarioName[] = ['latency', 'application', 'steady', 'results'];
const usualWarmUps: Partial<Record<ScenarioName, number>> = { latency: 0, steady: 15_000 };
const usualGroups: Partial<Record<ScenarioName, number>> = { groups: 200, failover: 16 };

/** A call of our own carries at most 4 MiB. */
const longestBatchBytes = 4 * 1024 * 1024;

/** Reads the command line; undefined when it asks for help. Throws BadArguments. */
export function readOptions(args: string[]): Options | undefined {
  const values = readArguments(() => parseArgs({ args, options: known, allowPositionals: false }).values);
  if (values.help === true) return undefined;
  const scenario = oneOf('scenario', values.scenario, scenarioNames);
  refuseForeignOptions(scenario, values);
  const compared = comparedScenarios.includes(scenario);
  const peers = values.peers === true || values['all-peers'] === true || values.peer !== undefined;
  if (peers && !compared && scenario !== 'timers')
    throw new BadArguments(
      `--peers belongs to --scenario throughput, latency, application, steady, results, backlog, workers or timers, not to ${scenario}`,
    );
  if (values.groups !== undefined && ['application', 'steady', 'results', 'workers'].includes(scenario))
    throw new BadArguments(`--scenario ${scenario} has one group`);
  const rate = number('rate', values.rate, scenario === 'steady' ? 1_000 : undefined, 1, 1_000_000);
  for (const name of ['access', 'monitored', 'relay'] as const)
    if (values[name] === true && !compared)
      throw new BadArguments(`--${name} belongs to --scenario throughput or latency, not to ${scenario}`);
  if (values.calendar === true && scenario !== 'timers')
    throw new BadArguments(`--calendar belongs to --scenario timers, not to ${scenario}`);
  const batch = number('batch', values.batch, singleJobScenarios.includes(scenario) ? 1 : 100, 1, 1_000);
  const isApplication = scenario === 'application' || scenario === 'steady';
  const payload = number('payload', values.payload, isApplication ? 2_048 : 100, 0, 1024 * 1024);
  if (batch * payload > longestBatchBytes) {
    throw new BadArguments(
      `--batch ${batch} of --payload ${payload} bytes is ${batch * payload} bytes a call; the limit is ${longestBatchBytes}`,
    );
  }
  const store = oneOf('store', values.store ?? (scenario === 'failover' ? 'postgres' : 'sqlite'), storeNames);
  const trackers = number('trackers', values.trackers, scenario !== 'failover' ? 1 : store === 'sqlite' ? 2 : 3, 1, 3);
  if (store === 'sqlite' && trackers > 1 && scenario !== 'failover')
    throw new BadArguments(`--trackers ${trackers} needs --store postgres: one SQLite file has one owner`);
  if (
    [
      'groups',
      'timers',
      'waiting',
      'growth',
      'retention',
      'disk',
      'ceiling',
      'subtasks',
      'batches',
      'console',
      'rules',
      'sleepers',
      'pollers',
      'java',
      'go',
      'python',
    ].includes(scenario) &&
    trackers > 1
  )
    throw new BadArguments(`--scenario ${scenario} measures one tracker`);
  if (scenario === 'failover' && trackers < 2)
    throw new BadArguments('--scenario failover needs --trackers 2 or 3: somebody has to take over');
  const registry = oneOf('registry', values.registry ?? 'zookeeper', registryNames);
  if (registry === 'postgres' && store !== 'postgres')
    throw new BadArguments('--registry postgres needs --store postgres');
  if (values['store-delay'] !== undefined && store !== 'postgres')
    throw new BadArguments('--store-delay needs --store postgres');
  return {
    ...loadOf(scenario, values, rate, batch),
    scenario,
    store,
    registry,
    trackers,
    groups: number('groups', values.groups, usualGroups[scenario] ?? 1, 1, 1_000),
    batch,
    payload,
    rounds: number(
      'rounds',
      values.rounds,
      scenario === 'imports' || scenario === 'embedded' ? 15 : compared || scenario === 'console' ? 3 : 1,
      1,
      scenario === 'timers' || scenario === 'waiting' || scenario === 'growth' ? 1 : 100,
    ),
    part: values.part === undefined ? undefined : oneOf('part', values.part, groupsParts),
    keys: keysOf(values, peers),
    keyedJobs: number('keyed-jobs', values['keyed-jobs'], 50_000, 1, 10_000_000),
    beside: number('beside', values.beside, 1_000_000, 2_000, 4_000_000),
    schedules: number('schedules', values.schedules, 1_000_000, 1_000, 10_000_000),
    minutes: minutes(values.minutes),
    rate,
    peers,
    allPeers: values['all-peers'] ?? false,
    access: values.access ?? false,
    monitored: values.monitored ?? false,
    relay: values.relay ?? false,
    calendar: values.calendar ?? false,
    json: values.json ?? false,
  };
}

function keysOf(values: Partial<Record<'keys' | 'key-limit' | 'groups', string>>, hasPeers: boolean): Work['keys'] {
  const count = number('keys', values.keys, undefined, 1, 1_000_000);
  const maxRunning = number('key-limit', values['key-limit'], undefined, 1, 1_000_000);
  if (count === undefined && maxRunning !== undefined) throw new BadArguments('--key-limit needs --keys');
  if (count === undefined) return undefined;
  if (values.groups !== undefined) throw new BadArguments('--keys has one group');
  if (hasPeers && maxRunning !== 1) throw new BadArguments('--keys has a peer only with --key-limit 1');
  return { count, maxRunning };
}

function loadOf(
  scenario: ScenarioName,
  values: Partial<Record<'jobs' | 'in-flight' | 'warm-up' | 'delay' | 'store-delay' | 'release' | 'peer', string>>,
  rate: number | undefined,
  batch: number,
): Pick<Options, 'jobs' | 'inFlight' | 'warmUp' | 'delay' | 'storeDelay' | 'release' | 'peer'> {
  const jobs = number('jobs', values.jobs, rate === undefined ? usualJobs[scenario] : 8 * rate, 1, 10_000_000);
  const callers = scenario === 'latency' ? 1 : batch === 1 && scenario !== 'results' ? 64 : undefined;
  return {
    jobs,
    inFlight: number('in-flight', values['in-flight'], callers, 1, 1_000),
    warmUp: number('warm-up', values['warm-up'], usualWarmUps[scenario] ?? Math.min(jobs, 30_000), 0, 1_000_000),
    delay: number('delay', values.delay, 0, 0, 100),
    storeDelay: number('store-delay', values['store-delay'], 0, 0, 100),
    release: values.release && resolve(values.release),
    peer: values.peer ?? '',
  };
}

function refuseForeignOptions(scenario: ScenarioName, values: Partial<Record<keyof typeof known, unknown>>): void {
  refuseForeign(scenario, values, 'throughput', scenario === 'results' ? ['batch'] : ['batch', 'in-flight']);
  refuseForeign(scenario, values, 'throughput', ['keys', 'key-limit']);
  refuseForeign(scenario, values, 'failover', ['registry']);
  if (!comparedScenarios.includes(scenario))
    refuseForeign(
      scenario,
      values,
      'throughput',
      scenario === 'embedded' ? ['warm-up', 'peer'] : ['warm-up', 'release', 'peer'],
    );
  if (![...comparedScenarios, 'pollers', 'subtasks', 'workflows'].includes(scenario))
    refuseForeign(scenario, values, 'throughput', ['delay', 'store-delay']);
  refuseForeign(scenario, values, 'groups', ['part', 'keyed-jobs', 'beside']);
  refuseForeign(scenario, values, 'timers', ['schedules']);
  if (!['retention', 'console', 'rules', 'sleepers'].includes(scenario))
    refuseForeign(scenario, values, 'timers', ['minutes']);
  refuseForeign(scenario, values, 'steady', ['rate']);
}

function refuseForeign<Name extends string>(
  scenario: ScenarioName,
  values: Partial<Record<Name, unknown>>,
  home: ScenarioName,
  names: readonly Name[],
): void {
  const foreign = scenario === home ? undefined : names.find((name) => values[name] !== undefined);
  if (foreign !== undefined) throw new BadArguments(`--${foreign} belongs to --scenario ${home}, not to ${scenario}`);
}

function minutes(value: string | undefined): number {
  const given = value === undefined ? 1 : /^\d+(\.\d+)?$/.test(value) ? Number(value) : Number.NaN;
  if (given >= 0.05 && given <= 1_440) return given;
  throw new BadArguments(`--minutes cannot be "${value}"; give a number from 0.05 to 1440`);
}

function oneOf<Choice extends string>(name: string, value: string | undefined, choices: readonly Choice[]): Choice {
  const chosen = choices.find((choice) => choice === value);
  if (chosen !== undefined) return chosen;
  const given = value === undefined ? `--${name} is missing` : `--${name} cannot be "${value}"`;
  throw new BadArguments(`${given}; choose ${choices.join(', ')}`);
}

function number<Usual extends number | undefined>(
  name: string,
  value: string | undefined,
  usual: Usual,
  least: number,
  max: number,
): number | Usual {
  if (value === undefined) return usual;
  const given = /^\d+$/.test(value) ? Number(value) : Number.NaN;
  if (given >= least && given <= max) return given;
  throw new BadArguments(`--${name} cannot be "${value}"; give a whole number from ${least} to ${max}`);
}
