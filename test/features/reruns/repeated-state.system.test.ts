import { expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { type RestartableScene, restartableScene, task } from '../../harness/played/effects.ts';

/** The runner `bill` charges once by its checkpoint, and fails after a charge. */
function shop(): Promise<RestartableScene> {
  return restartableScene((effects) => ({
    bill: async ({ checkpoint, save }) => {
      effects.push(checkpoint ? 'mail' : 'charge');
      if (checkpoint) return;
      await save({ charged: true });
      throw new Error('no mail');
    },
    parent: async ({ checkpoint, save, addParts }) => {
      if (!checkpoint) await addParts([{ name: 'p', type: 'bill' }]);
      await save('added');
    },
    handler: ({ inputs }) => void effects.push(inputs['lts.failure'] ?? ''),
  }));
}

const bill = { name: 'bill', job: { type: 'bill' } };

it.each<[string, Partial<JobInput>]>([
  ['a job', { type: 'bill' }],
  ['a run of a schedule', { type: 'bill', cron_expression: '1 0 * * *' }],
  ['a step', { workflow: { steps: [bill] } }],
  ['a step in another group', { workflow: { steps: [{ ...bill, job: { type: 'bill', node_group: 'other' } }] } }],
  ['a shard', { type: 'bill', sharding: { count: 1 } }],
  ['a part of a run with a checkpoint', { type: 'parent' }],
])('a retry of only what failed goes on from the checkpoint of %s', async (_, job) => {
  const { lts, client, effects } = await shop();
  await client.submit({ ...task, ...job });
  await lts.advance('2m');
  await client.retry({ instance_id: (await client.get(task)).instance_id, node_group: 'g', only_failed: true });
  await lts.advance('1m');
  expect(effects).toEqual(['charge', 'mail']);
});

it('a step that runs again in its workflow has its checkpoint', async () => {
  const { lts, client, effects } = await shop();
  await client.submit({ ...task, workflow: { on_failure: 'HOLD', steps: [bill] } });
  await lts.advance('1m');
  await client.workflows.retryStep(task, 'bill');
  await lts.advance('1m');
  expect(effects).toEqual(['charge', 'mail']);
});

it('a repeated workflow has the signals that came before its failure', async () => {
  const { lts, client, effects } = await shop();
  const steps = [
    bill,
    { name: 'w', after: 'bill', job: { wait: { signal: 'paid' } } },
    { name: 'ship', after: 'w', job: {} },
  ];
  const { instance_id } = await client.submit({ ...task, workflow: { steps }, trigger_time: +lts.now + 1_000 });
  await client.signal(task, 'paid', '7');
  await lts.advance('1m');
  await client.retry({ instance_id, node_group: 'g', only_failed: true });
  await lts.advance('1m');
  expect(effects).toEqual(['charge', 'mail', 'ship']);
});

it('a failed run shows its state and gives it to its handler, and a retry from the start begins without it', async () => {
  const { lts, client, effects } = await shop();
  const failure_handlers = [{ node_group: 'g', type: 'bill', handler_type: 'handler' }];
  await client.apply({ owner: 'o', revision: 1, jobs: [], failure_handlers });
  const { instance_id } = await client.submit({ ...task, type: 'bill', trigger_time: +lts.now + 1_000 });
  await client.signal(task, 'paid', '7');
  await lts.advance('1m');
  const state = { checkpoint: '{"charged":true}', signals: { paid: '7' } };
  expect((await client.get(task)).run_state).toMatchObject(state);
  expect(JSON.parse(effects[1] ?? '')).toMatchObject(state);
  await client.retry({ instance_id, node_group: 'g', from_start: true });
  await lts.settle();
  expect(effects[2]).toBe('charge');
});

it('a job whose type also handles failures gets its own handler, which has its key', async () => {
  const { lts, client, effects } = await shop();
  const failure_handlers = [
    { node_group: 'g', type: 'order', handler_type: 'bill' },
    { node_group: 'g', type: 'bill', handler_type: 'handler' },
  ];
  await client.apply({ owner: 'o', revision: 1, jobs: [], failure_handlers });
  const { instance_id } = await client.submit({ ...task, type: 'bill', limit_key: 'k' });
  await lts.advance('1m');
  expect(effects).toEqual(['charge', expect.stringContaining(instance_id)]);
  expect((await client.get({ ...task, task_id: `failure:${instance_id}` })).job?.limit_key).toBe('k');
});
