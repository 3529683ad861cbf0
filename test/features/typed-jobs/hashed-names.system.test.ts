import { expect, it } from 'vitest';
import { z } from 'zod';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { played } from '../../kit/played.ts';

const tenant = '北京科技';
const node_group = 'g';
const definition = { type: 'digest', node_group, payload: z.string(), task_id: (name: string): string => name };
const digest = jobType(definition);
const scoped = jobType({ ...definition, scope_ids: true });

// The hashed ids are those that 0.24.0 and 0.25.0 compute.
const hash = '____-b94eb5e2962003fbf3fd9e20';
const kinds = [
  { type: digest, text: tenant, taskId: hash },
  { type: scoped, text: `digest:${tenant}`, taskId: `digest:${hash}` },
];
const daily = { cron_expression: '0 3 * * *' };

/** Starts a scheduler whose worker notes the task id of each run. */
async function withWorker(): Promise<{ lts: Awaited<ReturnType<typeof played>>; ran: string[] }> {
  const ran: string[] = [];
  return { lts: await played({ workers: { g: ({ job }) => void ran.push(job.taskId) } }), ran };
}

it.each(kinds)('the runner of a typed job gets $text as its task id', async ({ type, text }) => {
  const { lts, ran } = await withWorker();
  await lts.client.run(type.job(tenant));
  expect(ran).toEqual([text]);
});

it('a computed text that is no task id is refused', () => {
  expect(() => digest.job('two\nlines')).toThrow('without control characters');
});

it.each(kinds)('a live run under a hash is found by $text, and runs once', async ({ type, text, taskId }) => {
  const { lts, ran } = await withWorker();
  const { client } = lts;
  const { instance_id } = await client.submit({ ...type.job(tenant), task_id: taskId, delay: '1h' });
  expect(await client.get({ task_id: text, node_group })).toMatchObject({ instance_id });
  expect(await client.submit(type.job(tenant))).toMatchObject({ existing_instance_id: instance_id });
  await lts.advance('2h');
  expect(ran).toEqual([taskId]);

  await client.run(type.job(tenant));
  expect(ran).toEqual([taskId, text]);
});

it('a job that has replaced a run under a hash can be sent again after its end', async () => {
  const { lts, ran } = await withWorker();
  await lts.client.submit({ task_id: hash, node_group, type: 'digest', delay: '1h' });
  const job = digest.job(tenant, { replace_on_exist: true });
  const { instance_id } = await lts.client.submit(job);
  await lts.advance('2h');
  expect(await lts.client.submit({ ...job, instance_id })).toMatchObject({ instance_id });
  expect(await lts.client.get({ instance_id })).toMatchObject({ job: { original_task_id: tenant } });
  await lts.advance('2h');
  expect(ran).toEqual([hash]);
});

it('the hash from a client of 0.25.0 is a duplicate of a live run under the text', async () => {
  const { lts, ran } = await withWorker();
  await lts.client.submit(digest.job(tenant, { delay: '1h' }));
  await lts.client.submit({ ...digest.job(tenant), task_id: hash, original_task_id: tenant });
  await lts.advance('2h');
  expect(ran).toEqual([tenant]);
});

it.each([
  ['hash', 'text'],
  ['text', 'hash'],
] as const)('the %s and then the %s of a task run once if they come together', async (...order) => {
  const { lts, ran } = await withWorker();
  const text = digest.job(tenant, { delay: '1h' });
  const jobs = { text, hash: { ...digest.job(tenant, { delay: '1h' }), task_id: hash, original_task_id: tenant } };
  await Promise.all(order.map((form) => lts.client.submit(jobs[form])));
  await lts.advance('2h');
  expect(ran).toHaveLength(1);
});

it.each(['submit', 'put', 'apply'] as const)(
  'a schedule under a hash fires once after a %s of its text',
  async (way) => {
    const { lts, ran } = await withWorker();
    const store = (job: ReturnType<typeof digest.job>): Promise<unknown> => {
      if (way === 'apply') return lts.client.apply({ owner: 'app', revision: 1, jobs: [job] });
      return way === 'put' ? lts.client.schedules.put(job) : lts.client.submit(job);
    };
    await store({ ...digest.job(tenant, daily), task_id: hash });
    await store(digest.job(tenant, daily));
    await lts.advance('24h');
    expect(ran).toEqual([hash]);
    expect((await lts.client.schedules.get({ task_id: tenant, node_group })).job?.task_id).toBe(hash);
  },
);

it('an apply does not repeat a schedule that has had its runs under a hash', async () => {
  const { lts, ran } = await withWorker();
  const job = digest.job(tenant, { repeat_interval: '1h', repeat_count: 1 });
  await lts.client.apply({ owner: 'app', revision: 1, jobs: [{ ...job, task_id: hash }] });
  await lts.advance('24h');
  const before = [...ran];
  await lts.client.apply({ owner: 'app', revision: 2, jobs: [job] });
  await lts.advance('24h');
  expect([before.length > 0, ran]).toEqual([true, before]);
});

it('a schedule under a hash follows a job that names its text', async () => {
  const { lts, ran } = await withWorker();
  await lts.client.submit({ task_id: hash, node_group, cron_expression: '@never' });
  await lts.client.submit({ task_id: 'load', node_group, ...daily, followers: [tenant] });
  await lts.advance('24h');
  expect(ran).toEqual(['load', hash]);
});

it('an imported schedule is found by its name in the other scheduler, and is not stored twice', async () => {
  const { client } = await played({});
  await client.submit({ task_id: 'job-aab6dc346ba8', node_group, ...daily });
  await client.submit({ task_id: '日结', node_group, ...daily });
  await client.schedules.update({ task_id: '日结', node_group, cron_expression: '0 4 * * *' });
  expect((await client.schedules.list()).schedules).toMatchObject([
    { job: { task_id: 'job-aab6dc346ba8', cron_expression: '0 4 * * *' } },
  ]);
});
