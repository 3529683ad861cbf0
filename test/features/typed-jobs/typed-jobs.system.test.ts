import { randomUUID } from 'node:crypto';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';
import { type JobOptions, jobType } from '../../../services/task-tracker/job-type.js';
import { scene } from '../../harness/played/scene.js';

const node_group = 'g';

describe('two types that compute the same id', () => {
  const typeOf = (type: string, more = {}) =>
    jobType({ type, node_group, task_id: (n: number) => `order-${n}`, ...more });
  const [later, daily]: JobOptions[] = [{ delay: '1h' }, { cron_expression: '@daily' }];

  it.each([
    [later, later],
    [later, { ...later, replace_on_exist: true, same_type_only: true }],
    [daily, later],
    [daily, { ...daily, replace_on_exist: true, same_type_only: true }],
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
  ])('replace each other on request, with a warning: %j, %j', async (first, second) => {
    const { lts, effects } = await scene((done) => ({ mail: () => done.push('mail'), pdf: () => done.push('pdf') }));
    const replace = async (type: string, options: JobOptions | undefined): Promise<string> =>
      (await lts.client.submit(typeOf(type, { replace_on_exist: true }).job(1, options))).message;
    await replace('pdf', first);
    expect(await replace('mail', { ...first, warn_other_type: false })).toBe('');
    expect(await replace('mail', first)).toBe('');
    expect(await replace('pdf', second)).toMatch(/of type pdf was in use by a job of type mail/);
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
  ['a Date travels as an ISO string', z.object({ at: z.date() }), { at: new Date(0) }],
  ['has thrown', z.string().transform((text) => new URL(text)), 'nope'],
])('refuses a payload with the cause: %s', (cause, payload, value) => {
  expect(() => jobType({ type: 'a', node_group, payload }).job(value)).toThrow(cause);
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
  await expect(client.run(echo.job('x'.repeat(70_000)))).rejects.toThrow('truncated');
  await expect(client.run(echo.job([]))).rejects.toThrow(
    'FAILED: the runner has returned, but the result does not fit',
  );
});
