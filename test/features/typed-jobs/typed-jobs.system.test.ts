import { randomUUID } from 'node:crypto';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';
import type { JobInput } from '../../../services/job-client/index.ts';
import { type JobOptions, jobType } from '../../../services/task-tracker/job-type.ts';
import { scene } from '../../harness/played/scene.ts';

const node_group = 'g';

describe('two types that compute the same id', () => {
  const typeOf = (type: string, more = {}) =>
    jobType({ type, node_group, task_id: (n: number) => `order-${n}`, ...more });
  const [later, daily]: JobOptions[] = [{ delay: '1h' }, { cron_expression: '@daily' }];

  it.each([
    [later, later],
    [later, { ...later, replace_on_exist: true }],
    [later, { ...later, replace_on_exist: true, same_type_only: false, warn_other_type: true }],
    [daily, later],
    [daily, { ...daily, replace_on_exist: true }],
    [later, daily],
  ])('do not swallow or replace each other: %j, %j', async (first, second) => {
    const { lts, effects } = await scene((done) => ({ mail: () => done.push('mail'), pdf: () => done.push('pdf') }));
    await lts.client.submit(typeOf('mail').job(1, first));
    await expect(lts.client.submit(typeOf('pdf').job(1, second))).rejects.toThrow(
      /of type pdf is taken by .* of type mail/,
    );
    expect((await lts.client.submit(typeOf('mail').job(1, first))).outcome).toBe('SUBMIT_OUTCOME_DUPLICATE_IGNORED');
    await lts.advance('1d');
    expect(effects).toEqual(['mail']);
  });

  it.each([
    [later, later],
    [daily, daily],
    [daily, later],
    [later, daily],
  ])('replace each other with same_type_only: false: %j, %j', async (first, second) => {
    const { lts, effects } = await scene((done) => ({ mail: () => done.push('mail'), pdf: () => done.push('pdf') }));
    const replace = async (type: string, options: JobOptions | undefined): Promise<string> =>
      (await lts.client.submit(typeOf(type, { replace_on_exist: true, same_type_only: false }).job(1, options)))
        .message;
    await replace('pdf', first);
    expect(await replace('mail', first)).toBe('');
    await replace('pdf', second);
    await lts.advance('1d');
    // A single job and a schedule never replace each other.
    expect(effects).toEqual([first === second ? 'pdf' : 'mail']);
  });

  it('both run with scope_ids', async () => {
    const { lts, effects } = await scene((done) => ({
      mail: ({ job }) => done.push(job.taskId),
      pdf: ({ job }) => done.push(job.taskId),
    }));
    await lts.client.submitMany(['mail', 'pdf'].map((type) => typeOf(type, { scope_ids: true, delay: '1s' }).job(1)));
    await lts.advance('1s');
    expect(effects).toEqual(['mail:order-1', 'pdf:order-1']);
  });
});

it('makes a distinct id and key of any text or number', () => {
  const same = (name: string | number): string | number => name;
  const names = [
    'plain-1',
    "o'brien@example.com",
    'o_brien@example.com',
    'müller',
    'möller',
    0,
    'x'.repeat(200),
    'x'.repeat(201),
  ];
  const jobs = names.map((name) => jobType({ type: 'a', node_group, task_id: same, limit_key: same }).job(name));
  expect(jobs[0]).toMatchObject({ task_id: 'plain-1', limit_key: 'plain-1' });
  for (const field of ['task_id', 'limit_key'] as const)
    expect(new Set(jobs.map((job) => job[field])).size).toBe(names.length);
});

describe('a default that the schema generates', () => {
  it.each<[string, () => string, JobOptions]>([
    ['a job', () => String(Math.random()), {}],
    ['each run of a schedule', randomUUID, { task_id: 's', repeat_interval: '1h', repeat_count: 2 }],
  ])('is the same in all attempts and the failure handler of %s', async (_, generate, options) => {
    const charge = jobType({
      type: 'charge',
      node_group,
      max_retry_times: 1,
      payload: z.object({ key: z.string().default(() => generate()) }),
    });
    const { lts, effects } = await scene((done) => ({
      ...charge.runner(({ key }) => Promise.reject(new Error(`try ${done.push(key)}`))),
      ...charge.onFailure(({ key }) => done.push(key)),
    }));
    await lts.client.apply({ owner: 'o', revision: 1, jobs: [], failure_handlers: [charge.failureHandler] });
    await lts.client.submit(charge.job({}, options));
    await lts.advance('2h');
    const runs = options.repeat_count ?? 1;
    expect([effects.length, new Set(effects).size]).toEqual([3 * runs, runs]);
  });

  it('is stored if it is the time, while a constant is not', () => {
    const payload = z.object({ at: z.coerce.date().default(() => new Date()), currency: z.string().default('EUR') });
    expect(String(jobType({ type: 'a', node_group, payload }).job({}).payload)).toMatch(/^{"at":"[^"]+"}$/);
  });
});

it.each<[string, z.ZodType, unknown]>([
  ['anew for each attempt', z.object({}).transform(() => ({ key: Math.random() })), {}],
  ['1970', z.object({ at: z.coerce.date() }), { at: null }],
  ['payload.at: Too small', z.object({ at: z.date().min(1) }), { at: new Date(0) }],
  ['payload.id: Too small', z.object({ id: z.bigint().positive() }), { id: -1n }],
  ['payload.id is a BigInt that would arrive as a text', z.object({ id: z.any() }), { id: 1n }],
  ['payload.id is a BigInt that would arrive as another value', z.object({ id: z.bigint().catch(0n) }), { id: 500n }],
  ['expected string, received bigint', z.object({ id: z.string() }), { id: 1n }],
  [
    'type a: payload.n: Invalid input: expected number, received string',
    z.object({ at: z.date(), n: z.number() }),
    { at: new Date(0), n: '7' },
  ],
  ['Too small', z.preprocess((text: string) => text.trim(), z.string().min(5)), '12'],
  ['has thrown', z.string().transform((text) => new URL(text)), 'nope'],
])('refuses a payload with the cause: %s', (cause, payload, value) => {
  expect(() => jobType({ type: 'a', node_group, payload }).job(value)).toThrow(cause);
});

it.each<[string, number, z.ZodType, unknown]>([
  ['caught', 1, z.object({ at: z.date().nullable().catch(null) }), { at: new Date(5) }],
  ['dropped', 1, z.union([z.object({ at: z.date() }), z.object({})]), { at: new Date(5) }],
  [
    'transformed',
    0,
    z.object({ at: z.date().transform(Number), n: z.bigint().transform(Number) }),
    { at: new Date(5), n: 5n },
  ],
  ['wrapped', 0, z.object({ n: z.bigint().transform((n) => () => n) }), { n: 5n }],
  ['stripped', 0, z.object({}), { at: new Date(5), n: 5n }],
  ['text', 0, z.object({ at: z.string() }), { at: new Date(5) }],
])('refuses only a Date that would arrive as another value: %s', (type, count, payload, value) => {
  const make = (): unknown => jobType({ type, node_group, payload }).job(value);
  if (count > 0) expect(make).toThrow('payload.at is a Date that would arrive as');
  else expect(make()).toMatchObject({ type });
});

it('fails for a BigInt of a result that would arrive as another value', async () => {
  const sum = jobType({ type: 'sum', node_group, result: z.object({ cents: z.bigint().catch(0n) }) });
  const { client } = (await scene(() => sum.runner(() => ({ cents: 500n })))).lts;
  await expect(client.run(sum.job({}))).rejects.toThrow('result.cents is a BigInt that would arrive as another value');
});

it('a typed result keeps its type, and is never cut or wrong', async () => {
  const echo = jobType({ type: 'typed', node_group, result: z.union([z.string(), z.number()]) });
  // @ts-expect-error -- a list is no result of this type
  echo.runner(() => []);
  const { client } = (await scene(() => echo.runner((value) => value as string))).lts;
  const run = await client.run({ ...echo.job('12'), priority: 1 });
  expectTypeOf(run.result).toEqualTypeOf<string | number>();
  expect([run.result, run.message, echo.result(await client.wait(await client.submit(echo.job(12))))]).toEqual([
    '12',
    '"12"',
    12,
  ]);
  expect((await client.run(echo.job('x'.repeat(70_000)))).result).toHaveLength(70_000);
  await expect(client.run(echo.job([]))).rejects.toThrow(
    'FAILED: the runner has returned, but the result does not fit',
  );
});

it('a Date and a BigInt arrive as the schema says, and texts that look like them stay texts', async () => {
  const line = z.object({ id: z.bigint(), coerced: z.coerce.bigint(), paid: z.date().nullable(), zip: z.string() });
  const event = z.union([z.object({ sent: z.date(), zip: z.string() }), z.object({ read: z.date() })]);
  const payload = z.object({ lines: z.array(line), event, note: z.string() });
  const row = jobType({
    type: 'row',
    node_group,
    payload,
    result: z.date(),
    task_id: ({ lines }) => `${lines[0]?.id}`,
  });
  const at = new Date('2027-01-31T10:00:00.123Z');
  const given = {
    lines: [
      { id: 9_007_199_254_740_993n, coerced: -5n, paid: at, zip: '10115' },
      { id: 0n, coerced: 1n, paid: null, zip: '0' },
    ],
    event: { sent: at, zip: '10115' },
    note: '2027-01-31T10:00:00.123Z',
  };
  const arrived: unknown[] = [];
  const { lts } = await scene(() => row.runner((got) => (arrived.push(got) ? at : new Date(0))));
  const run = await lts.client.run(row.job(given));
  expect([arrived, run.result, run.job?.task_id]).toEqual([[given], at, '9007199254740993']);
});

it('wait keeps the type of the result, and fails for an unreadable one only when that is read', async () => {
  const text = jobType({ type: 'text', node_group, payload: z.number(), result: z.object({ text: z.string() }) });
  const { client } = (await scene(() => text.runner((length) => ({ text: 'x'.repeat(length) })))).lts;
  const changed = jobType({ type: 'text', node_group, payload: z.number(), result: z.object({ text: z.never() }) });
  const submitted = await client.submit(text.job(2));
  const { result } = await client.wait(submitted);
  expectTypeOf(result).toEqualTypeOf<{ text: string }>();
  const many = await Promise.all(
    (await client.submitMany([text.job(1), changed.job(1)])).map((each) => client.wait(each)),
  );
  expect([result, many[0]?.result]).toEqual([{ text: 'xx' }, { text: 'x' }]);
  expect(() => many[1]?.result).toThrow(/cannot be read/);

  // oxlint-disable-next-line typescript/no-misused-spread -- a copy has no reader, so it must have no type either
  expectTypeOf(await client.wait({ ...submitted })).not.toHaveProperty('result');
  const plain = await client.submit({ node_group, task_id: 'plain' });
  const run = await client.wait(plain);
  expectTypeOf(run).not.toHaveProperty('result');
  const fake: Pick<typeof client, 'submit' | 'wait'> = { submit: async () => plain, wait: async () => run };
  expect(await fake.wait('id')).not.toHaveProperty('result');
});

it('an id of 64 bits from another language keeps its digits', async () => {
  const payload = z.object({ id: z.bigint(), coerced: z.coerce.bigint(), small: z.bigint() });
  const user = jobType({ type: 'user', node_group, payload, result: z.bigint() });
  const arrived: unknown[] = [];
  const { client } = (await scene(() => user.runner((got) => (arrived.push(got), got.id)))).lts;
  const text = '{"id":1152921504606846977,"coerced":1152921504606846977,"small":7}';
  await client.run({ task_id: 'from-go', node_group, type: 'user', payload: text });
  expect(arrived).toEqual([{ id: 1152921504606846977n, coerced: 1152921504606846977n, small: 7n }]);
  expect(user.result({ state: 'SUCCEEDED', message: '1152921504606846977' })).toBe(1152921504606846977n);
});

it('a result has only the members that its schema reads, and a loose one has a Date as its text', async () => {
  const row = { id: 1, created: new Date(0) };
  const strict = jobType({ type: 'strict', node_group, result: z.object({ id: z.int() }) });
  const loose = jobType({ type: 'loose', node_group, result: z.looseObject({ id: z.int() }) });
  const { client } = (await scene(() => ({ ...strict.runner(() => row), ...loose.runner(() => row) }))).lts;
  expect((await client.run(strict.job({}))).message).toBe('{"id":1}');
  expect((await client.run(loose.job({}))).message).toBe('{"id":1,"created":"1970-01-01T00:00:00.000Z"}');
});

it('a schedule is strict about its payload only while a typed submit has written it', async () => {
  const purge = jobType({ type: 'purge', node_group, payload: z.object({ days: z.int() }) });
  const days: number[] = [];
  const { lts } = await scene(() => purge.runner((payload) => void days.push(payload.days)));
  const { schedules } = lts.client;
  const name = { task_id: 'nightly', node_group };
  const declared = (count: number) => purge.job({ days: count }, { task_id: 'nightly', cron_expression: '@yearly' });
  const apply = (revision: number, job: JobInput) => lts.client.apply({ owner: 'app', revision, jobs: [job] });
  const isStrict = async (): Promise<unknown> => (await schedules.get(name)).job?.whole_payload;
  await apply(1, { ...declared(1), whole_payload: false });
  await schedules.update({ ...name, payload: '{"days":2,"why":"audit"}' });
  await apply(2, declared(1));
  expect(await isStrict()).toBe(false);
  await apply(3, declared(3));
  expect(await isStrict()).toBe(true);
  await schedules.update({ ...name, payload: '{"days":4,"why":"audit"}' });
  await schedules.trigger(name);
  await lts.settle();
  expect(days).toEqual([4]);
});

it('the retry of a scheduled run drops no member, although its schedule has been edited since', async () => {
  const old = jobType({ type: 'purge', node_group, payload: z.object({}) });
  const added = jobType({ type: 'purge', node_group, payload: z.object({ dry_run: z.boolean() }) });
  const { lts, effects } = await scene((done) => old.runner(() => void done.push('deleted')));
  const name = { task_id: 'nightly', node_group };
  await lts.client.submit(added.job({ dry_run: true }, { task_id: 'nightly', cron_expression: '@hourly' }));
  await lts.advance('1h');
  const { instance_id } = await lts.client.get(name);
  await lts.client.cancel({ instance_id, node_group });
  await lts.client.schedules.update({ ...name, payload: '{}', whole_payload: false });
  const { jobs } = await lts.client.retry({ instance_id, node_group });
  await lts.settle();
  expect([jobs[0]?.outcome, effects]).toEqual(['RETRY_OUTCOME_ACCEPTED', []]);
});
