// System parts: postgres.
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { Site } from '../../../harness/programs/site.ts';
import { eventually } from '../../../kit/eventually.ts';
import { startPostgres } from '../../../kit/postgres.ts';
import { sized, storesFor } from '../../../kit/sized.ts';
import { digest } from './digest.ts';

const runners = new URL('digest-worker.js', import.meta.url);
const tenants = ['ann', 'bob', 'cem', 'dee'];
const kills = sized(3, 12);

it.each(storesFor('sqlite'))('a digest for each tenant mails each event once, through kills on %s', async (store) => {
  const postgres = store === 'postgres' ? await startPostgres() : undefined;
  onTestFinished(() => postgres?.stop());
  const site = new Site(packageRoot);
  onTestFinished(() => site.close());
  await site.start(postgres?.url);
  let worker = site.startWorker(runners);
  // A step that a kill has cut off runs again with its key, by which the mail server ignores it.
  const mailed = (tenant: string): string[] =>
    [...new Map(site.recordsOf(tenant).effects.map((line) => JSON.parse(line) as [string, string[]])).values()].flat();
  const mailedCount = (): number => tenants.flatMap(mailed).length;

  const state = { isOver: false };
  const senders = tenants.map(async (tenant) => {
    const sent: string[] = [];
    while (!state.isOver) {
      const id = `${sent.length}`;
      const send = (): Promise<unknown> =>
        site.client.messages.sendOrStart(digest.job({ tenant }), 'event', id, { id });
      await eventually(() => send().catch(() => false));
      sent.push(id);
      // Each tenant lets another number of events wait, so that some runs pass messages on and others find none.
      const mayWait = 4 * tenants.indexOf(tenant);
      await eventually(() => sent.length - mailed(tenant).length <= mayWait, { everyMs: 5 });
    }
    return sent;
  });
  for (let kill = 0; kill < kills; kill++) {
    const wanted = mailedCount() + 40;
    await eventually(() => mailedCount() >= wanted, { everyMs: 3 });
    // The tracker dies, then the worker, then both.
    if (kill % 3 !== 0) worker.kill();
    if (kill % 3 !== 1) await site.restart();
    if (kill % 3 === 0) continue;
    await worker.exited();
    worker = site.startWorker(runners);
  }
  state.isOver = true;
  const sent = await Promise.all(senders);

  for (const tenant of tenants) await site.untilEnd(tenant);
  expect(tenants.map(mailed)).toEqual(sent);
  expect((await site.client.list({ states: ['FAILED', 'LOST'] })).instances).toEqual([]);
});
