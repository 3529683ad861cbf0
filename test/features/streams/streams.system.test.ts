import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-streams-'));
const services: ServiceProcess[] = [];
let client: JobClient | undefined;
afterEach(async () => {
  await client?.close();
  for (const service of services) service.kill();
  rmSync(folder, { recursive: true, force: true });
});

const count = 400;
const threads = 4;

/**
 * The witness's records are also the table: an order is open until it is done. The second half waits until `go` is
 * there.
 */
const runners = `
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { stream } from ${JSON.stringify(new URL('../../../services/task-tracker/index.js', import.meta.url).href)};
const note = (...words) => appendFileSync(process.env.NOTES, words.join(' ') + '\\n');
const openOrders = ({ index, count }) => {
  const done = new Set(readFileSync(process.env.NOTES, 'utf8').match(/(?<=^done )\\d+/gm)?.map(Number));
  return Array.from({ length: ${count} }, (_, id) => id).filter((id) => id % count === index && !done.has(id));
};
export const runners = {
  orders: stream({
    threads: ${threads},
    refill: 'low',
    fetchSize: 30,
    fetch: ({ shard }, { limit }) => openOrders(shard).slice(0, limit),
    key: (id) => id,
    process: async (id) => {
      note('begun', id, process.pid);
      while (id >= ${count / 2} && !existsSync(process.env.GO)) await sleep(20);
      await sleep(1);
      note('done', id, process.pid);
    },
  }),
};`;

it('goes on where a killed worker has stopped, and leaves out nothing', async () => {
  const [notes, go, module] = ['notes', 'go', 'runners.mjs'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  writeFileSync(module, runners);
  writeFileSync(notes, '');
  const noted = (word: string): { id: number; pid: number }[] =>
    [...readFileSync(notes, 'utf8').matchAll(/^(\w+) (\d+) (\d+)\n/gm)]
      .filter(([, found]) => found === word)
      .map(([, , id, pid]) => ({ id: Number(id), pid: Number(pid) }));
  const address = `127.0.0.1:${await lastingPort()}`;
  const start = (args: string[], data: string): ServiceProcess => {
    const env = { NOTES: notes, GO: go };
    const service = new ServiceProcess([...args, '--data-dir', join(folder, data)], env);
    services.push(service);
    return service;
  };
  await start(['job-tracker', '--listen', address, '--lost-after', '1s'], 'tracker').address();
  const workers = ['a', 'b'].map((nodeId) =>
    start(['task-tracker', '--group', 'g', '--node-id', nodeId, '--trackers', address, '--runners', module], nodeId),
  );
  client = new JobClient({ trackers: [address], submitTimeout: 60_000 });
  const result = client.run({ task_id: 'orders', node_group: 'g', type: 'orders', sharding: { count: 2 } });

  await eventually(() => noted('done').length === count / 2 && noted('begun').length === count / 2 + 2 * threads, {
    what: 'both shards have done their first half',
  });
  const shards = await lts(['job', 'list', '--parts', '--type', 'orders', '--target', address, '-o', 'json']);
  const shard = (JSON.parse(shards.out) as { instance_id: string; parent: string }[]).find(
    ({ parent }) => parent !== '',
  );
  const shown = async (): Promise<string> =>
    (await lts(['job', 'get', shard?.instance_id ?? '', '--target', address])).out;
  await eventually(async () => (await shown()).includes(`${count / 4} processed, 0 failed`), { what: 'its progress' });
  const killed = noted('begun').at(-1)?.pid;
  workers.find(({ pid }) => pid === killed)?.kill();
  const lost = noted('begun').filter(({ id, pid }) => pid === killed && id >= count / 2);
  await eventually(() => noted('begun').length === count / 2 + 2 * threads + lost.length, {
    what: 'the other worker has begun what the killed one had in work',
  });
  writeFileSync(go, '');

  expect((await result).message).toBe('2 of 2 shards succeeded');
  const ids = (word: string): number[] =>
    noted(word)
      .map(({ id }) => id)
      .toSorted((a, b) => a - b);
  const all = Array.from({ length: count }, (_, id) => id);
  expect(ids('done')).toEqual(all);
  // Only what was in work began twice.
  expect(ids('begun')).toEqual([...all, ...lost.map(({ id }) => id)].toSorted((a, b) => a - b));
});
