import { expect, it } from 'vitest';
import type { Runner } from '../../../services/task-tracker/index.ts';
import { sizedMark } from '../../../shared/text/truncated.ts';
import { scene } from '../../harness/played/scene.ts';

const node_group = 'g';
const letters: Runner = ({ job }) => 'x'.repeat(Number(job.text()));
const stepOf = (name: string, count: number) => ({ name, job: { type: 'letters', payload: String(count) } });

it('a result of exactly 1 MiB succeeds, and one byte more fails without a retry', async () => {
  const { client } = (await scene(() => ({ letters }))).lts;
  const job = { node_group, type: 'letters', max_retry_times: 3 };
  expect((await client.run({ ...job, task_id: 'fits', payload: '1048576' })).message.length).toBe(1_048_576);
  await expect(client.run({ ...job, task_id: 'over', payload: '1048577' })).rejects.toThrow('has 1048577 bytes');
  const { instances } = await client.list({ node_group });
  expect(instances.map(({ attempt, message }) => [attempt, message.length <= 1_024])).toEqual([
    [1, true],
    [1, true],
  ]);
});

it('a retry keeps the large results of steps, and asks before it repeats work whose result was too large', async () => {
  let limit = 1_100_000;
  const { lts, effects } = await scene((done) => ({
    letters: (context) => (done.push('first'), letters(context)),
    second: ({ inputs }) => (done.push(`second ${inputs['first']?.length}`), 'x'.repeat(limit)),
  }));
  const steps = [stepOf('first', 300_000), { name: 'second', job: { type: 'second' }, after: ['first'] }];
  const failed = await lts.client.submit({ node_group, task_id: 'flow', workflow: { steps } });
  await expect(lts.client.wait(failed)).rejects.toThrow('has 1100000 bytes');
  limit = 500_000;
  const retry = { node_group, instance_id: failed.instance_id };
  expect(JSON.stringify(await lts.client.retry(retry).catch(String))).toContain(
    'has done its work, and would repeat it',
  );
  await lts.client.retry({ ...retry, force: true });
  await lts.settle();
  expect((await lts.client.get({ node_group, task_id: 'flow' })).message.length).toBe(500_000);
  expect(effects).toEqual(['first', 'second 300000', 'second 300000']);
});

it('of inputs that are too large together, only reading a shortened one fails', async () => {
  const read: Runner = ({ job, inputs }) => inputs[job.text()]?.length;
  const { client } = (await scene(() => ({ letters, read }))).lts;
  const reading = (name: string) => {
    const last = { name: 'last', job: { type: 'read', payload: name }, after: ['large', 'small'] };
    return client.run({
      node_group,
      task_id: name,
      workflow: { steps: [stepOf('large', 700_000), stepOf('small', 500_000), last] },
    });
  };
  expect((await reading('small')).message).toBe('500000');
  await expect(reading('large')).rejects.toThrow('the result of step large has 700000 bytes and was truncated');
});

it('items are slices of their list, and their joined results are whole up to 1 MiB', async () => {
  const { client } = (await scene(() => ({ letters }))).lts;
  const each = (list: string, type: string) => {
    const steps = [
      { name: 'list', job: { type: 'echo', payload: list } },
      { name: 'items', job: { type }, for_each: { step: 'list' }, after: ['list'] },
    ];
    return client.run({ node_group, task_id: list, workflow: { steps } });
  };
  expect((await each('[100.00, 0.10, {"2":0.00000010,"1":1}]', 'echo')).message).toBe(
    '[100.00,0.10,{"2":0.00000010,"1":1}]',
  );
  expect((await each('[200000,300000]', 'letters')).message.length).toBe(500_007);
  expect(await each('[600000,600000]', 'letters')).toMatchObject({ truncated: true });
});

it('the hook after the shards gets their large results', async () => {
  const { client } = (
    await scene(() => ({
      export: {
        run: () => 'x'.repeat(200_000),
        after: async (_context, shards) => (await Array.fromAsync(shards.results())).map(({ result }) => result.length),
      },
    }))
  ).lts;
  const run = await client.run({ node_group, task_id: 't', type: 'export', sharding: { count: 2 } });
  expect(run.message).toBe('[200000,200000]');
});

it('a runner that reads the cut result of a part fails', async () => {
  const main: Runner = async ({ runParts }) => {
    const parts = await runParts('export', [{ name: 'all', type: 'echo', payload: `1,2${sizedMark(70_000)}` }]);
    for await (const part of parts.results()) return part.result.split(',');
    return [];
  };
  const { client } = (await scene(() => ({ main }))).lts;
  await expect(client.run({ node_group, task_id: 't', type: 'main' })).rejects.toThrow('part all has 70000 bytes');
});
