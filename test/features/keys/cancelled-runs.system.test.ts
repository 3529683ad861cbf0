// System parts: none.
import { describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { played } from '../../kit/played.ts';
import { CancelledRun, heldUntilStepEnds, withNestedStep, withStepElsewhere } from './cancelled-run.ts';

async function start(): Promise<CancelledRun> {
  const lts = await played({});
  return new CancelledRun(lts.client, [lts.address]);
}

describe.each([
  ['a step in another group', withStepElsewhere],
  ['such a step in a nested workflow', withNestedStep],
])('a cancelled run holds its key for %s', (_what, job) => {
  it('if its worker is restarted after the cancel', async () => {
    const scene = await start();
    const worker = await scene.startShopWorker();
    await scene.startSlowWorker();
    await scene.begin(job);
    await scene.submitNext();
    await scene.cancel();
    await worker.drain();
    await scene.startShopWorker();
    expect(await scene.playToEnd()).toEqual(heldUntilStepEnds);
  });

  it('if it is cancelled between two workers', async () => {
    const scene = await start();
    const worker = await scene.startShopWorker();
    await scene.startSlowWorker();
    await scene.begin(job);
    await scene.submitNext();
    await worker.drain();
    await scene.cancel();
    await scene.startShopWorker();
    expect(await scene.playToEnd()).toEqual(heldUntilStepEnds);
  });
});

it('a run that is cancelled before its retry holds its key for the part of its failed attempt', async () => {
  const scene = await start();
  await scene.startShopWorker();
  await scene.startSlowWorker('shop');
  await scene.begin({ type: 'failsAfterAdding', max_retry_times: 1 });
  await scene.untilRunIs('WAITING');
  await scene.cancel();
  await scene.submitNext();
  expect(await scene.playToEnd()).toEqual(heldUntilStepEnds);
});

it('a step that no worker has taken does not keep the key of its cancelled run', async () => {
  const effects: string[] = [];
  const lts = await played({ workers: { shop: ({ job }) => void effects.push(job.taskId) } });
  const key = { node_group: 'shop', limit_key: 'customer' };
  await lts.client.limits.setKey({ ...key, max_running: 1 });
  const { instance_id } = await lts.client.submit({ ...key, task_id: 'order', ...withNestedStep });
  await lts.client.submit({ ...key, task_id: 'next' });
  await eventually(async () => (await lts.client.list({ node_group: 'bank' })).instances[0]);

  await lts.client.cancel({ instance_id, node_group: 'shop' });
  await lts.settle();
  expect(effects).toEqual(['next']);
});
