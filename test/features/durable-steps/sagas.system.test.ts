import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient, type JobFailed } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import type { ServiceProcess } from '../../kit/service-process.ts';
import { storesFor } from '../../kit/sized.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';

const library = pathToFileURL(join(packageRoot, 'dist/services/task-tracker/index.js')).href;
const guide = readFileSync(join(packageRoot, 'docs/guides/durable-steps.md'), 'utf8');
const saga = /```js saga.mjs\n(.*?)\n```/s.exec(guide)?.[1] ?? '';

/** Notes each call. It cannot ship every fifth order, and kills its worker at the call that `DIES_AT` names. */
const shop = `
import { appendFileSync } from 'node:fs';
import { DoNotRetry } from '${library}';
let calls = 0;
export async function shop(action, order, key) {
  if (action === 'ship' && order % 5 === 0) throw new DoNotRetry('no address');
  appendFileSync(process.env.NOTES, [order, action, key].join(' ') + '\\n');
  if (++calls === Number(process.env.DIES_AT)) process.kill(process.pid, 'SIGKILL');
  return action + ' done';
}`;

const orders = Array.from({ length: 100 }, (_, i) => i);
const isWithdrawn = (order: number): boolean => order % 7 === 0;

it.each(storesFor('postgres'))(
  '100 sagas of the guide end right while workers and the tracker are killed, on %s',
  async (store) => {
    expect(saga.split('\n').length).toBeLessThanOrEqual(20);
    const cluster = await Cluster.start({ store, graceMs: 1_000 });
    const client = new JobClient({ trackers: cluster.addresses, submitTimeout: 120_000, log: false });
    onTestFinished(() => client.close().then(() => cluster.stop()));
    const [notes, runners] = [join(cluster.folder, 'notes'), join(cluster.folder, 'saga.mjs')];
    writeFileSync(join(cluster.folder, 'shop.mjs'), shop);
    writeFileSync(runners, saga.replace('light-task-scheduler/worker', library).replace("'7d'", "'1s'"));
    const calls = (): string[] => (existsSync(notes) ? readFileSync(notes, 'utf8').split('\n').slice(0, -1) : []);
    const pause = (paused: boolean): Promise<unknown> => client.limits.setGroup({ node_group: group, paused });
    const startWorker = async (diesAt: number): Promise<ServiceProcess> => {
      await pause(true);
      const worker = await cluster.startWorker('w', {
        runners,
        workThreads: 8,
        env: { NOTES: notes, DIES_AT: `${diesAt}` },
      });
      await pause(false);
      return worker;
    };
    const runs = await client.submitMany(
      orders.map((order) => ({ task_id: `${order}`, node_group: group, type: 'order', max_lost: 5 })),
    );
    const shown = async (): Promise<string> =>
      (await lts(['job', 'get', runs[1]?.instance_id ?? '', '--target', cluster.tracker('a').address])).out;
    await (await startWorker(60)).exited();
    const second = await startWorker(70);
    await eventually(async () => /step packing +WAITING until .*: withdrawn, packed/.test(await shown()), {
      everyMs: 200,
    });
    for (const order of orders) await client.signal(runs[order] ?? '', isWithdrawn(order) ? 'withdrawn' : 'packed');
    await second.exited();
    await (await startWorker(30)).exited();
    const before = calls().length;
    await startWorker(0);
    await eventually(() => calls().length > before + 10, { everyMs: 1 });
    await cluster.tracker('a').kill();
    await cluster.tracker('a').start();

    const ends = await Promise.all(runs.map((run) => client.wait(run).catch((error: JobFailed) => error.instance)));
    // The shop takes a repeated key for the same call.
    const effects = [...new Set(calls())].map((line) => line.split(' '));
    expect(
      ends.map(({ state }, order) => [state, ...effects.flatMap(([of, action]) => (of === `${order}` ? action : []))]),
    ).toEqual(
      orders.map((order) =>
        isWithdrawn(order) || order % 5 === 0
          ? ['INSTANCE_STATE_FAILED', 'charge', 'refund']
          : ['INSTANCE_STATE_SUCCEEDED', 'charge', 'ship', 'review'],
      ),
    );
    expect(calls().length).toBeGreaterThan(effects.length);
    expect(await shown()).toMatch(/step review +SUCCEEDED: "review done"/);
  },
);
