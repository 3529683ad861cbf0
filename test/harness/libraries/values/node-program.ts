/* The test program of `suite.ts` for the Node.js library. */
import { createInterface } from 'node:readline';
import { inspect, isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { JobClient } from '../../../../services/job-client/index.ts';
import { durable, type Runner, TaskTracker } from '../../../../services/task-tracker/index.ts';
import { jobType, type JobType } from '../../../../services/task-tracker/job-type.ts';
import { places, type releases, type valueRows } from './tables.ts';

const gateway = process.argv[2] ?? '';
const client = new JobClient({ gateway, log: false });
const workers = new Map<string, TaskTracker>();

const order = z.object({
  customer: z.object({ name: z.string() }),
  lines: z.array(z.object({ sku: z.string(), count: z.int() })),
  note: z.string().optional(),
});
const event = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('paid'), cents: z.int() }),
  z.object({ kind: z.literal('shipped'), at: z.date() }),
]);
const lines = [
  { sku: 'A-1', count: 2 },
  { sku: 'B-2', count: 0 },
];
const vector = (seed: number): number[] => Array.from({ length: 1_536 }, (_, at) => Math.sin(seed + at));

const rows: Record<keyof typeof valueRows, [z.ZodType, unknown]> = {
  'empty text': [z.string(), ''],
  'Chinese name': [z.string(), '张伟'],
  emoji: [z.string(), '👨‍👩‍👧 🇯🇵'],
  'Windows path': [z.string(), String.raw`C:\new\table "x".csv`],
  URL: [z.url(), 'https://example.com/a%20b?q=1&r=<2>#top'],
  lines: [z.string(), 'a\r\n\tb\u2028  '],
  'digits as text': [z.string(), '007'],
  'JSON as text': [z.string(), '{"a": 1.0}'],
  'null as text': [z.string(), 'null'],
  'CSV of 5,000 rows': [
    z.string(),
    Array.from({ length: 5_000 }, (_, at) => `${at},张伟,"Müller, Anna",100.00,2026-01-01\n`).join(''),
  ],
  'text of 900 KB': [z.string(), '日'.repeat(300_000)],
  zero: [z.int(), 0],
  negative: [z.int(), -42],
  'id of 64 bits': [z.bigint(), 2064875200729235458n],
  amount: [z.string(), '100.00'],
  'tiny amount': [z.string(), '0.00000010'],
  float: [z.number(), 0.1 + 0.2],
  'huge float': [z.number(), 1.7976931348623157e308],
  false: [z.boolean(), false],
  instant: [z.date(), new Date('2026-03-29T01:30:00.123Z')],
  day: [z.date(), new Date('2028-02-29')],
  UUID: [z.uuid(), '0190a6f2-7c1e-7b3a-9f4d-2e5c8a1b6d70'],
  bytes: [z.base64(), Uint8Array.from({ length: 256 }, (_, byte) => byte).toBase64()],
  enum: [z.enum(['free', 'pro']), 'pro'],
  'empty list': [z.array(z.string()), []],
  'list with a gap': [z.array(z.int().nullable()), [1, null, 3]],
  map: [z.record(z.string(), z.int()), { b: 1, 'a.b': 2, '': 3, 键: 4 }],
  'nested record': [order, { customer: { name: '张伟' }, lines }],
  subtypes: [
    z.array(event),
    [
      { kind: 'paid', cents: 1 },
      { kind: 'shipped', at: new Date(0) },
    ],
  ],
  embeddings: [z.array(z.array(z.number())), [1, 2, 3].map(vector)],
};

/** Returns the runners for one value, and the function that carries it. */
function carrier(name: string, group: string, schema: z.ZodType, value: unknown) {
  const seen = new Map<string, string>();
  const see = (place: string, got: unknown): void =>
    void seen.set(place, isDeepStrictEqual(got, value) ? place : `${place}: ${inspect(got).slice(0, 200)}`);
  const payload = z.object({ value: schema });
  const typeOf = (suffix: string, result: z.ZodType) =>
    jobType({ type: `${name}-${suffix}`, node_group: group, payload, result });
  const [carry, echo, pass, last] = [
    typeOf('carry', schema),
    typeOf('echo', schema),
    typeOf('pass', payload),
    typeOf('last', z.void()),
  ];
  const runners = {
    ...carry.runner(
      durable(async (given: { value: unknown }, { step, sleep, runParts, attempt }) => {
        see('payload', given.value);
        see(attempt === 1 ? 'step' : 'replay', await step('keep', () => given.value));
        await sleep('replay', '2s');
        const parts = await runParts('echo', [echo.part('echo', given)]);
        for await (const part of parts.results()) see('part', echo.result(part));
        return given.value;
      }),
    ),
    ...echo.runner((given) => given.value),
    ...pass.runner((given) => given),
    ...last.runner((given) => see('input', given.value)),
  };
  const run = async (): Promise<string[]> => {
    try {
      see('result', (await client.run(carry.job({ value }))).result);
      const steps = [
        { name: 'pass', job: pass.step({ value }) },
        { name: 'last', job: last.step(), after: ['pass'], input: 'pass' },
      ];
      await client.run({ task_id: name, node_group: group, workflow: { steps } });
    } catch (error) {
      return [String(error)];
    }
    return places.flatMap((place) => seen.get(place) ?? []);
  };
  return { runners, run };
}

async function startWorker(
  nodeGroup: string,
  nodeId: string,
  runners: Record<string, Runner>,
  workThreads = 1,
): Promise<string> {
  const worker = new TaskTracker({
    trackers: [gateway],
    nodeGroup,
    nodeId,
    runners,
    workThreads,
    dataDir: false,
    log: false,
  });
  workers.set(nodeId, worker);
  await worker.start();
  return 'ok';
}

async function carryValues(group: string): Promise<string> {
  const carriers = Object.entries(rows).map(([row, [schema, value]], at) => ({
    row,
    ...carrier(`v${at}`, group, schema, value),
  }));
  await startWorker(
    group,
    group,
    Object.assign({}, ...carriers.map(({ runners }) => runners)) as Record<string, Runner>,
    4,
  );
  return JSON.stringify(
    Object.fromEntries(await Promise.all(carriers.map(async ({ row, run }) => [row, await run()]))),
  );
}

async function returnLarge(group: string): Promise<string> {
  const large = jobType({ type: 'large', node_group: group, result: z.string(), max_retry_times: 3 });
  await startWorker(
    group,
    group,
    large.runner(() => 'x'.repeat(1_100_000)),
  );
  return client.run(large.job({})).then(() => 'succeeded', String);
}

const days = z.object({ days: z.int() });
const idRows = z.object({ rows: z.array(z.object({ id: z.int() })) });

/** The definition of each release, and its payload. */
const purges: Record<
  keyof typeof releases,
  [{ payload: z.ZodType<object>; removed?: string[]; partial_payload?: true }, object]
> = {
  first: [{ payload: days }, { days: 3650 }],
  added: [{ payload: days.extend({ dry_run: z.boolean().default(false) }) }, { days: 3650, dry_run: true }],
  required: [{ payload: days.extend({ region: z.string() }) }, { days: 3650, region: 'eu' }],
  removed: [{ payload: days, removed: ['dry_run'] }, { days: 3650 }],
  partial: [{ payload: days, partial_payload: true }, { days: 3650 }],
  renamed: [{ payload: z.object({ keep_days: z.int() }) }, { keep_days: 3650 }],
  both: [{ payload: z.object({ keep_days: z.int(), days: z.int() }).partial() }, { keep_days: 3650 }],
  rows: [{ payload: idRows }, { rows: [{ id: 1 }] }],
  notes: [
    { payload: z.object({ rows: z.array(z.object({ id: z.int(), note: z.string() })) }) },
    { rows: [{ id: 1, note: 'x' }] },
  ],
  unnoted: [{ payload: idRows, removed: ['rows.note'] }, { rows: [{ id: 1 }] }],
};

function purgeOf(group: string, release: string): { purge: JobType<unknown, object>; payload: object } {
  const [definition, payload] = purges[release as keyof typeof releases];
  return { purge: jobType({ type: 'purge', node_group: group, ...definition }), payload };
}

const commands: Record<string, (first: string, second: string, third: string) => Promise<string>> = {
  values: carryValues,
  large: returnLarge,
  start(group, node, release) {
    const describe = (given: object): string =>
      [release, ...Object.values(given).map((each: unknown) => (Array.isArray(each) ? each.length : each))].join(' ');
    return startWorker(group, node, purgeOf(group, release).purge.runner(describe));
  },
  async stop(node) {
    await workers.get(node)?.drain(0);
    return 'ok';
  },
  async submit(group, task, release) {
    const { purge, payload } = purgeOf(group, release);
    await client.submit(purge.job(payload, { task_id: task }));
    return 'ok';
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name = '', first = '', second = '', third = ''] = line.split(' ');
  process.stdout.write(`= ${await commands[name]?.(first, second, third)}\n`);
}
