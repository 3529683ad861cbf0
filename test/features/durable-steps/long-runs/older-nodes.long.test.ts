/** Long journals among the real nodes of 0.23.0. */
import { expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.js';
import { eventually } from '../../../kit/eventually.js';
import { buildRelease } from '../../../upgrade/build-release.js';
import { Release } from '../../../upgrade/release.js';
import { digestOf, hold, numbers, runners, startSite } from './long-runs.js';

const old = buildRelease('25defb4f');
const task = { task_id: 'agent', node_group: 'shop' };

it('an older worker goes on with a journal that it can read, and gets no longer one, nor its retry', async () => {
  const site = await startSite(packageRoot);
  const [{ client }, records] = [site, site.recordsOf('agent')];
  const [first, second, third] = [hold(site, ['agent'], 0), hold(site, ['agent'], 2), hold(site, ['agent'], 4)];
  records.set('broken-15');
  let worker = site.startWorker(runners);
  await client.submit({ ...task, type: 'agent', payload: '20' });
  const pinned = (node: string): Promise<unknown> =>
    client.run({ task_id: 'ping', node_group: 'shop', placement: { nodes: [node], only_nodes: true } });
  // The first worker has learnt that no older one is there.
  await first(async () => {
    site.startWorker(runners, old, 'old');
    await pinned('old');
  });
  await second(() => worker.stop());
  const waits = (): Promise<unknown> =>
    eventually(async () => JSON.stringify(await client.explain(task)).includes('can read its durable steps'));
  await waits();
  worker = site.startWorker(runners);
  await third(() => site.restart());
  const { instance_id } = await site.untilEnd('agent');

  // Beside the older worker, a journal of 30 KB stays in its format.
  const inShort = hold(site, ['short'], 3);
  await pinned('old');
  await client.submit({ ...task, task_id: 'short', type: 'agent', payload: '5', placement: { nodes: ['worker'] } });
  await inShort(() => worker.stop());
  expect(await site.untilEnd('short')).toMatchObject({ message: digestOf(5), attempt: 2 });

  records.set('fixed');
  await client.retry({ instance_id, only_failed: true });
  await waits();
  site.startWorker(runners);
  expect([await site.untilEnd('agent'), records.effects]).toMatchObject([
    { message: digestOf(20), attempt: 1 },
    numbers(20),
  ]);
});

it('a journal of an older worker grows on a new one, which waits at 64 KiB for the update of the tracker', async () => {
  const site = await startSite(old);
  const atThird = hold(site, ['agent'], 3);
  const worker = site.startWorker(runners);
  await site.client.submit({ ...task, type: 'agent', payload: '20' });
  await atThird(() => (worker.kill(), worker.exited()));
  site.startWorker(runners, packageRoot);
  await eventually(async () => (await site.warningsOf('agent')).join().includes('waits for an update'));
  expect(site.recordsOf('agent').effects).toEqual(numbers(7));
  await site.restart({ release: new Release() });
  expect([(await site.untilEnd('agent')).message, site.recordsOf('agent').effects]).toEqual([
    digestOf(20),
    numbers(20),
  ]);
});
