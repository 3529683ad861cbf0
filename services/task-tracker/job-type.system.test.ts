import { afterEach, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { checkJob } from '../../shared/job/check-job.ts';
import type { JobInput } from '../../shared/job/new-job.ts';
import { eventually } from '../../test/kit/eventually.ts';
import { taskOf } from '../../test/kit/fake-tracker-for-workers.ts';
import { cleanUp, fakeTracker, startWorker } from '../../test/kit/worker.ts';
import { jobType, type PayloadSchema } from './job-type.ts';

afterEach(cleanUp);

const invoice = jobType({
  type: 'invoice',
  node_group: 'billing',
  payload: z.object({ order: z.number(), lines: z.array(z.object({ cents: z.int() })).default([]) }),
  task_id: ({ order }) => `invoice:${order}`,
  max_retry_times: 4,
  execution_timeout: '2m',
});
const anyType = { type: 'a', node_group: 'g' };
const refusal = (message: RegExp): unknown =>
  expect.objectContaining({ reason: 'INVALID_ARGUMENT', message: expect.stringMatching(message) });
const jsonJob = (payload: string): object => ({ payload: Buffer.from(payload), content_type: 'application/json' });

describe('the jobs of a type', () => {
  it('have its defaults, the input of the schema as JSON, and no instance id', () => {
    expect(invoice.job({ order: 12 }, { max_retry_times: undefined, priority: 3 })).toEqual({
      type: 'invoice',
      node_group: 'billing',
      task_id: 'invoice:12',
      max_retry_times: 4,
      execution_timeout: 120_000,
      priority: 3,
      same_type_only: true,
      whole_payload: true,
      ...jsonJob('{"order":12}'),
    });
  });

  it('are due after their delay', () => {
    const before = Date.now();
    const submitted = Number(invoice.job({ order: 1 }, { delay: '1h' }).trigger_time) - 3_600_000;
    expect(submitted).toBeGreaterThanOrEqual(before);
    expect(submitted).toBeLessThanOrEqual(Date.now());
    expect(() => invoice.job({ order: 1 }, { delay: 5, trigger_time: before })).toThrow(refusal(/give only one/));
  });

  it('get a random task id if the type has none, but a schedule does not', () => {
    const ping = jobType<void>({ type: 'ping', node_group: 'g' });
    expect(ping.job().task_id).not.toBe(ping.job().task_id);
    expect(() => ping.job(undefined, { cron_expression: '0 4 * * *' })).toThrow(refusal(/task_id.*a schedule needs/));
  });

  it('are steps without the fields that a step cannot have', () => {
    const job = invoice.step({ order: 2 });
    expect(job).toMatchObject({ type: 'invoice', max_retry_times: 4, ...jsonJob('{"order":2}') });
    const steps = [
      { name: 'a', job },
      { name: 'b', job: invoice.step(), after: 'a' },
    ];
    expect(checkJob({ task_id: 't', node_group: 'billing', workflow: { steps } }).workflow?.steps).toHaveLength(2);
  });
});

describe('what does not fit is refused', () => {
  it('by the compiler, and at run time with its path', () => {
    // @ts-expect-error: a number is needed
    expect(() => invoice.job({ order: 1, lines: [{ cents: '5' }] })).toThrow(refusal(/payload\.lines\.0\.cents: /));
    // @ts-expect-error: no such field
    expect(() => invoice.job({ order: 1 }, { max_retries: 1 })).toThrow(refusal(/max_retries/));
    // @ts-expect-error: no such field
    expect(() => jobType({ ...anyType, timeout: '1s' })).toThrow(refusal(/timeout/));
    // @ts-expect-error: the payload has no such member
    invoice.runner(({ customer }) => customer);
  });

  it('by a schema that is written by hand, with keys as path segments', () => {
    const issues = [{ message: 'is odd', path: [{ key: 'count' }] }];
    const validate: PayloadSchema<{ count: number }>['~standard']['validate'] = (value) =>
      (value as { count: number }).count % 2 === 0 ? { value: value as { count: number } } : { issues };
    const pairs = jobType<{ count: number }>({ ...anyType, payload: { '~standard': { validate } } });
    expect(() => pairs.job({ count: 3 })).toThrow(refusal(/payload\.count: is odd$/));
    // @ts-expect-error: an object is needed
    expect(() => pairs.job(3)).toThrow(refusal(/is odd/));
  });

  it('as the runner would read it', () => {
    const at = new Date(0);
    expect(jobType({ ...anyType, payload: z.date() }).job(at)).toMatchObject(jsonJob(JSON.stringify(at)));
    expect(jobType({ ...anyType, payload: z.coerce.date() }).job(at)).toMatchObject(jsonJob(JSON.stringify(at)));
    expect(() => jobType(anyType).job({ ids: new Set([1]) })).toThrow(refusal(/a Set in ids/));
  });

  it('with an asynchronous schema, or without the key that its limit needs', () => {
    const payload = z.string().refine(() => Promise.resolve(true));
    expect(() => jobType({ ...anyType, payload }).job('x')).toThrow(refusal(/asynchronous/));
    const keyed = jobType({ ...anyType, payload: z.string(), limit_key: (customer) => customer });
    expect(() => keyed.job('')).toThrow(refusal(/limit_key/));
  });
});

it('a runner gets the output of the schema, and a payload that does not fit fails without a retry', async () => {
  const tracker = await fakeTracker();
  await startWorker(tracker, { ...invoice.runner((payload, { attempt }) => ({ ...payload, attempt })) });
  const tasks = ['{"order":7}', '{"order":"7"}', '<order/>'].map((text) =>
    taskOf({ type: 'invoice', ...jsonJob(text) }),
  );
  tracker.session.tasks(tasks);
  await eventually(() => tracker.results.length === tasks.length);
  expect(tasks.map((task) => tracker.results.find(({ instance_id: id }) => id === task.instance_id))).toMatchObject([
    { outcome: 'ATTEMPT_OUTCOME_SUCCESS', message: '{"order":7,"lines":[],"attempt":1}' },
    { outcome: 'ATTEMPT_OUTCOME_FAILED', message: expect.stringContaining('payload.order: ') },
    { outcome: 'ATTEMPT_OUTCOME_FAILED', message: expect.stringContaining('is no JSON') },
  ]);
});

describe('a job without a type', () => {
  const names = { task_id: 't', node_group: 'g' };

  it('takes payload_json and durations as text, also in its steps', () => {
    const job: JobInput = {
      ...names,
      payload_json: null,
      start_within: '1d',
      workflow: {
        steps: [
          { name: 'a', job: { wait: { timeout: '2h' } } },
          { name: 'b', job: { payload_json: [1], retry_policy: { delays: ['500ms', 7, '2m'] } } },
        ],
      },
    };
    expect(checkJob(job)).toMatchObject({
      ...jsonJob('null'),
      start_within: 86_400_000,
      workflow: {
        steps: [
          { job: { wait: { timeout: 7_200_000 } } },
          { job: { ...jsonJob('[1]'), retry_policy: { delays: [500, 7, 120_000] } } },
        ],
      },
    });
  });

  it.each<[Partial<JobInput>, RegExp]>([
    [{ execution_timeout: '30' }, /execution_timeout.*"30s"/],
    [{ execution_timeout: '-1s' }, /execution_timeout.*"30s"/],
    [{ payload: 'a', payload_json: 1 }, /give only one/],
    [{ payload_json: { sum: Number.NaN } }, /NaN in sum/],
  ])('refuses %j', (fields, message) => {
    expect(() => checkJob({ ...names, ...fields })).toThrow(refusal(message));
  });
});
