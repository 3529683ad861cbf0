// System parts: postgres.
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { eventually } from '../../../kit/eventually.ts';
import { startPostgres } from '../../../kit/postgres.ts';
import { storesFor } from '../../../kit/sized.ts';
import type { Site } from '../../../harness/programs/site.ts';
import { digestOf, hold, numbers, runners, startSite } from './long-runs.ts';

const tasks = ['agent', 'cart'];
const cart = { task_id: 'cart', node_group: 'shop' };

/** Submits both runs, and sends each message twice, and again after each error. */
async function begin({ client }: Site): Promise<void> {
  for (const type of tasks) await client.submit({ task_id: type, node_group: 'shop', type, payload: '200' });
  for (const id of [...numbers(100), 'checkout'].flatMap((each) => [each, each]))
    await eventually(() => client.messages.send(cart, id === 'checkout' ? id : 'item', id, { id }).catch(() => false));
}

async function outcomes(site: Site): Promise<unknown[]> {
  const ends = [await site.untilEnd('agent'), await site.untilEnd('cart')];
  return [
    ...ends.map(({ message }) => message),
    ...tasks.map((task) => site.recordsOf(task).effects),
    await site.client.messages.unread(cart),
  ];
}

const right = [digestOf(200), numbers(100).join(), numbers(200), numbers(100), []];

it.each(storesFor('sqlite'))(
  'an agent and a cart end right through killed workers and a killed tracker on %s',
  async (store) => {
    const postgres = store === 'postgres' ? await startPostgres() : undefined;
    onTestFinished(() => postgres?.stop());
    const site = await startSite(packageRoot, postgres?.url);
    const [first, second] = [hold(site, tasks, 20), hold(site, tasks, 90)];
    let worker = site.startWorker(runners);
    const replace = async (): Promise<void> => {
      worker.kill();
      await worker.exited();
      worker = site.startWorker(runners);
    };
    const sent = begin(site);
    await first(replace);
    await eventually(() => site.recordsOf('agent').effects.length > 30, { everyMs: 5 });
    await site.restart();
    await second(replace);
    await sent;
    expect(await outcomes(site)).toEqual(right);
  },
);

it('a backup has their steps and messages, and their worker saves again what a restore has lost', async () => {
  const site = await startSite(packageRoot);
  const [data, backup] = [join(site.folder, 'data'), join(site.folder, 'backup.db')];
  const store = async (...words: string[]): Promise<void> =>
    expect(await site.release.lts('store', ...words, '--data-dir', data)).toMatchObject({ code: 0 });
  const [first, second, third] = [hold(site, tasks, 20), hold(site, tasks, 60), hold(site, tasks, 70)];
  await begin(site);
  const worker = site.startWorker(runners);
  await first(() => store('backup', '--file', backup));
  const meanwhile = (): Promise<void> => {
    for (const end of ['', '-wal', '-shm']) rmSync(join(data, `queue.db${end}`), { force: true });
    copyFileSync(backup, join(data, 'queue.db'));
    return store('adopt');
  };
  await second(() => site.restart({ meanwhile }));
  await third(() => (worker.kill(), worker.exited()));
  site.startWorker(runners);
  expect(await outcomes(site)).toEqual(right);
});
