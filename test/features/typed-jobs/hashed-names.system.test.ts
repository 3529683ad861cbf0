import { expect, it } from 'vitest';
import { z } from 'zod';
import { jobType } from '../../../services/task-tracker/job-type.js';
import { played } from '../../kit/played.js';

const tenant = '北京科技';
const node_group = 'g';
const definition = { type: 'digest', node_group, payload: z.string(), task_id: (name: string): string => name };
const digest = jobType(definition);
const scoped = jobType({ ...definition, scope_ids: true });

// The hashed ids are those that 0.24.0 computes.
const kinds = [
  { type: digest, text: tenant, taskId: '____-b94eb5e2962003fbf3fd9e20' },
  { type: scoped, text: `digest:${tenant}`, taskId: 'digest:____-b94eb5e2962003fbf3fd9e20' },
];

it.each(kinds)(
  'a typed job keeps its hashed id, and is found and cancelled by $text',
  async ({ type, text, taskId }) => {
    const { client } = await played({});
    const { instance_id } = await client.submit(type.job(tenant));
    const job = { task_id: taskId, original_task_id: text };
    expect(await client.get({ task_id: text, node_group })).toMatchObject({ instance_id, job });
    for (const filter of [{ text: tenant }, { task_id: text }, { task_id: text, node_group }])
      expect((await client.list(filter)).instances).toMatchObject([{ instance_id, job }]);
    expect((await client.cancel({ task_id: text, node_group })).instance_ids).toEqual([instance_id]);
  },
);

it('an exact task id wins over a hash of the same text', async () => {
  const { client } = await played({});
  const [plain, typed] = await client.submitMany([{ task_id: tenant, node_group }, digest.job(tenant)]);
  expect((await client.cancel({ task_id: tenant, node_group })).instance_ids).toEqual([plain?.instance_id]);
  expect((await client.get({ instance_id: typed?.instance_id })).state).toBe('INSTANCE_STATE_READY');
  await expect(client.signal({ task_id: tenant, node_group }, 'paid')).rejects.toThrow(`task id ${kinds[0]?.taskId}`);
});

it('a run with the exact task id does not hide a typed schedule, which is also found when it is deleted', async () => {
  const { client } = await played({});
  await client.submitMany([{ task_id: tenant, node_group }, digest.job(tenant, { cron_expression: '@daily' })]);
  await client.schedules.delete({ task_id: tenant, node_group });
  expect((await client.schedules.get({ task_id: tenant, node_group })).job?.task_id).toBe(kinds[0]?.taskId);
});

it('an imported schedule is found by its name in the other scheduler', async () => {
  const { client } = await played({});
  await client.submit({ task_id: 'job-aab6dc346ba8', node_group, cron_expression: '@daily' });
  expect((await client.schedules.get({ task_id: '日结', node_group })).job?.task_id).toBe('job-aab6dc346ba8');
});

it('the original text changes no comparison of resends or schedules', async () => {
  const { client } = await played({});
  const job = digest.job(tenant);
  const { original_task_id: _original, ...older } = job;
  const { instance_id } = await client.submit(older);
  expect(await client.submit({ ...job, instance_id })).toMatchObject({ outcome: 'SUBMIT_OUTCOME_ACCEPTED' });

  const schedule = scoped.job(tenant, { cron_expression: '@daily' });
  await client.apply({ owner: 'app', revision: 1, jobs: [{ ...schedule, original_task_id: undefined }] });
  const { changes } = await client.apply({ owner: 'app', revision: 1, jobs: [schedule] });
  expect(changes).toMatchObject([{ outcome: 'DEFINITION_OUTCOME_UNCHANGED' }]);
});

it('a schedule is listed and searched with its original text', async () => {
  const { client } = await played({});
  await client.apply({ owner: 'app', revision: 1, jobs: [digest.job(tenant, { cron_expression: '@daily' })] });
  await client.schedules.update({ task_id: tenant, node_group, cron_expression: '@hourly' });
  expect((await client.schedules.list({ text: '北京' })).schedules).toMatchObject([
    { job: { original_task_id: tenant } },
  ]);
});

it('a task id that is given to a typed job is hashed only if its type computes ids', () => {
  expect(digest.job('other', { task_id: tenant }).task_id).toBe(digest.job(tenant).task_id);
  const plain = { type: 'mail', node_group };
  expect(jobType(plain).job(1, { task_id: tenant }).task_id).toBe(tenant);
  expect(jobType({ ...plain, scope_ids: true }).job(1, { task_id: tenant }).task_id).toBe(`mail:${tenant}`);
});
