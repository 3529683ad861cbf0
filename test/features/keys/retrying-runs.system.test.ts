// System parts: none.
import { describe, expect, it } from 'vitest';
import type { TestScheduler } from '../../../services/embedded/testing.ts';
import { eventually } from '../../kit/eventually.ts';
import { played } from '../../kit/played.ts';
import { heldUntilPartEnds, key, RetryingRun, run } from './retrying-run.ts';

const whileRunning = { whileRunning: true };

async function start(): Promise<{ lts: TestScheduler; scene: RetryingRun }> {
  const lts = await played({});
  const scene = new RetryingRun(lts.client);
  await scene.startWorker([lts.address]);
  return { lts, scene };
}

describe('a run that waits for its retry while its part goes on', () => {
  it('keeps its place in its key until the part has ended, and explain names it', async () => {
    const { lts, scene } = await start();
    await scene.begin();
    await scene.untilBackoff();
    await scene.submitNext();
    const explanation = await scene.explainNext();
    expect(await scene.playToEnd()).toEqual(heldUntilPartEnds);
    const { instance_id } = await lts.client.get(run);
    expect(explanation).toContain(`run ${instance_id} waits for its next attempt, and keeps its place in key customer`);
  });

  it('keeps its place after a timeout', async () => {
    const { lts, scene } = await start();
    await scene.begin({ payload: 'hang', execution_timeout: '1m' });
    await scene.submitNext();
    await lts.advance('2m', whileRunning);
    await scene.untilBackoff();
    expect(await scene.playToEnd()).toEqual(heldUntilPartEnds);
  });

  it('gets its place back before an older retry of the key', async () => {
    const { lts, scene } = await start();
    await lts.client.submit({ ...key, task_id: 'older', type: 'flaky', max_retry_times: 1 });
    await scene.untilBackoff('older');
    await scene.begin();
    await scene.untilBackoff();
    await scene.submitNext();
    await lts.advance('2h', whileRunning);
    await eventually(() => scene.effects.includes('attempt 2'));
    expect(await scene.playToEnd()).toEqual([
      'attempt 1',
      'part began',
      'attempt 2',
      'part ended',
      'older retry',
      'next job',
    ]);
  });

  it('is not retried while its key is paused', async () => {
    const { lts, scene } = await start();
    await scene.begin();
    await scene.untilBackoff();
    await scene.submitNext();
    await lts.client.limits.setKey({ ...key, paused: true });
    await lts.advance('2h', whileRunning);
    await scene.probe();
    expect(scene.effects).toEqual(['attempt 1', 'part began']);

    await lts.client.limits.setKey({ ...key, paused: false });
    await eventually(() => scene.effects.includes('attempt 2'));
    expect(await scene.playToEnd()).toEqual(['attempt 1', 'part began', 'attempt 2', 'part ended', 'next job']);
  });

  it('keeps its place until the part has stopped if it is replaced', async () => {
    const { lts, scene } = await start();
    await scene.begin();
    await scene.untilBackoff();
    await lts.client.submit({ ...key, ...run, type: 'next', replace_on_exist: true });
    expect(await scene.playToEnd()).toEqual(heldUntilPartEnds);
  });

  it('takes only one of two places', async () => {
    const { lts, scene } = await start();
    await lts.client.limits.setKey({ ...key, max_running: 2 });
    await scene.begin();
    await scene.untilBackoff();
    await lts.client.run({ ...key, task_id: 'next', type: 'next' });
    expect(scene.effects).toEqual(['attempt 1', 'part began', 'next job']);
  });
});

describe('a run that waits for its retry frees its place', () => {
  it('if it has no parts', async () => {
    const { lts, scene } = await start();
    await lts.client.submit({ ...key, task_id: 'older', type: 'flaky', max_retry_times: 1 });
    await scene.submitNext();
    await lts.settle();
    expect(scene.effects).toEqual(['next job']);
  });

  it('when its last part, which no worker has taken, is cancelled', async () => {
    const effects: string[] = [];
    const lts = await played({
      workers: {
        shop: {
          order: async ({ addParts }) => {
            await addParts([{ name: '1', type: 'unknown' }]);
            throw new Error('the shop is down');
          },
          next: () => void effects.push('next job'),
        },
      },
    });
    await lts.client.limits.setKey({ ...key, max_running: 1 });
    await lts.client.submit({ ...key, ...run, type: 'order', max_retry_times: 1 });
    await lts.client.submit({ ...key, task_id: 'next', type: 'next' });
    await lts.settle();
    expect(effects).toEqual([]);

    const { instance_id: parent } = await lts.client.get(run);
    const { instances } = await lts.client.list({ node_group: 'shop', parent });
    await lts.client.cancel({ node_group: 'shop', instance_id: instances[0]?.instance_id ?? '' });
    await lts.settle();
    expect(effects).toEqual(['next job']);
  });
});
