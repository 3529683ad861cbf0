import { once } from 'node:events';
import { expect, it } from 'vitest';
import { DoNotRetry, type NamedPart } from '../../../services/task-tracker/index.ts';
import { type RestartableScene, restartableScene, task } from '../../harness/played/effects.ts';

/** A run of type `bill` gives the parts that the list has at that moment. */
function billing(parts: NamedPart[]): Promise<RestartableScene> {
  return restartableScene((effects) => ({
    bill: async ({ runParts }) => ((await runParts('charges', parts)).failed > 0 ? new DoNotRetry('unpaid') : ''),
    declined: () => new DoNotRetry('declined'),
    hangs: ({ job, signal }) => (effects.push(job.taskId), once(signal, 'abort').then(() => signal.throwIfAborted())),
    nothing: () => 'paid by transfer',
  }));
}

const plain = { type: 'bill' };
const inStep = { workflow: { steps: [{ name: 'bill', job: plain }] } };

it.each([plain, inStep])(
  'an at-most-once part that was cut off needs force, also if it is left out: %j',
  async (work) => {
    const parts: NamedPart[] = [{ name: 'ada', type: 'hangs', on_worker_loss: 'FAIL', execution_timeout: 1_000 }];
    const { lts, client, effects } = await billing(parts);
    const { instance_id } = await client.submit({ ...task, ...work });
    await lts.advance('1m', { whileRunning: true });
    await lts.settle();
    const retry = { instance_id, node_group: 'g', only_failed: true };
    parts.pop();
    await expect(client.retry(retry)).rejects.toMatchObject({ forceReasons: ['UNKNOWN'] });

    parts.push({ name: 'ada', type: 'nothing' });
    await client.retry({ ...retry, force: true });
    await lts.settle();
    expect([effects, (await client.get(task)).state]).toEqual([['ada'], 'INSTANCE_STATE_SUCCEEDED']);
  },
);

it('one that has failed by itself needs none, and kept parts do not use the rate limit', async () => {
  const parts: NamedPart[] = Array.from('abcdefgh', (name) => ({ name }));
  parts.push({ name: 'x', type: 'declined', on_worker_loss: 'FAIL' });
  const { lts, client, effects } = await billing(parts);
  const { instance_id } = await client.submit({ ...task, ...plain });
  await lts.settle();
  await client.limits.setGroup({ node_group: 'g', starts_per_second: 1 / 60 });
  parts.splice(-1, 1, { name: 'x' }, { name: 'y' });
  await client.retry({ instance_id, node_group: 'g', only_failed: true });
  // The run itself takes the first start.
  await lts.advance('150s');
  expect(effects.join('')).toBe('abcdefghx');
  await lts.advance('60s');
  expect(effects.join('')).toBe('abcdefghxy');
});

it('the plan names the succeeded parts of a step that starts over', async () => {
  const { client } = await billing([{ name: 'ada' }]);
  const { instance_id } = await client.run({ ...task, ...inStep });
  const { jobs } = await client.retry({ instance_id, node_group: 'g', from_steps: ['bill'], dry_run: true });
  expect(jobs[0]?.plan).toContainEqual(
    expect.objectContaining({ fate: 'PLAN_FATE_RUNS', within: 'bill/charges', names: ['ada'] }),
  );
});
