import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { storesFor } from '../../kit/sized.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-parts-'));
let server: Postgres | undefined;
let services: ServiceProcess[] = [];
let client: JobClient | undefined;
afterEach(async () => {
  await client?.close();
  for (const service of services) service.kill();
  services = [];
});
afterAll(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const count = 300;

/** Each attempt and each part leaves a line. Parts wait until `go` is there. */
const runners = `
import { appendFileSync, existsSync } from 'node:fs';
const note = (line) => appendFileSync(process.env.NOTES, line + '\\n');
export const runners = {
  sum: async ({ attempt, runParts }) => {
    let added = 0;
    function* squares() {
      while (added < ${count}) yield { name: String(++added), type: 'square', payload: String(added) };
      note('added ' + attempt + ' by ' + process.pid);
    }
    const parts = await runParts('squares', squares());
    let sum = 0;
    let results = 0;
    for await (const { result } of parts.results()) { sum += Number(result); results++; }
    return { added, failed: parts.failed, results, sum };
  },
  flood: async ({ runParts }) => { await runParts('flood', Array.from({ length: ${count + 1} }, (_, i) => ({ name: String(i), type: 'none' }))) },
  square: async ({ job, signal }) => {
    const n = Number(job.text());
    while (n > 20 && !signal.aborted && !existsSync(process.env.GO)) await new Promise((resolve) => setTimeout(resolve, 20));
    note('part ' + n);
    return n * n;
  },
};`;

it.each(storesFor('sqlite'))(
  'ends a run once with the results of all parts, although its worker and the tracker are killed, on %s',
  async (store) => {
    if (store === 'postgres') server = await startPostgres();
    const address = `127.0.0.1:${await lastingPort()}`;
    const [notes, go, module] = ['notes', 'go', 'runners.mjs'].map((name) => join(folder, `${store}-${name}`)) as [
      string,
      string,
      string,
    ];
    writeFileSync(module, runners);
    writeFileSync(notes, '');
    const lines = (start: string): string[] =>
      readFileSync(notes, 'utf8')
        .split('\n')
        .filter((line) => line.startsWith(start));
    const stored =
      store === 'sqlite'
        ? ['--data-dir', join(folder, store)]
        : ['--store', store, '--postgres-url', server?.url ?? ''];
    const start = async (): Promise<ServiceProcess> => {
      const service = new ServiceProcess([
        'job-tracker',
        '--listen',
        address,
        '--lost-after',
        '1s',
        ...stored,
        '--max-parts',
        String(count),
      ]);
      services.push(service);
      await service.address();
      return service;
    };
    const tracker = await start();
    // A limit of one attempt at a time would let no part begin if the waiting run counted.
    const limit = ['queue', 'limit', 'g', '--max-running', '4', '--target', address];
    await eventually(async () => (await lts(limit)).code === 0);
    const workers = ['a', 'b'].map(
      (nodeId) =>
        new ServiceProcess(
          ['task-tracker', '--group', 'g', '--node-id', nodeId, '--trackers', address, '--work-threads', '3'].concat(
            '--data-dir',
            join(folder, `${store}-${nodeId}`),
            '--runners',
            module,
          ),
          { NOTES: notes, GO: go },
        ),
    );
    services.push(...workers);
    client = new JobClient({ trackers: [address], submitTimeout: 60_000 });
    const result = client.run({ task_id: 'sum', node_group: 'g', type: 'sum' });
    await eventually(() => lines('part').length >= 20 && lines('added 1').length === 1);

    const pid = Number(lines('added 1')[0]?.split(' ').at(-1));
    workers.find((worker) => worker.pid === pid)?.kill();
    await eventually(() => lines('added 2').length === 1);
    tracker.kill();
    await start();
    writeFileSync(go, '');

    const { message, instance_id: id } = await result;
    const sum = (count * (count + 1) * (2 * count + 1)) / 6;
    expect(JSON.parse(message)).toEqual({ added: count, failed: 0, results: count, sum });
    // Only what ran on the killed worker may have run again.
    expect(new Set(lines('part')).size).toBe(count);
    expect(lines('part').length).toBeLessThanOrEqual(count + 6);

    // A run that has all its parts may add them again, but no more.
    const flood = client.run({ task_id: 'flood', node_group: 'g', type: 'flood' });
    await expect(flood).rejects.toThrow(`has ${count} parts`);

    const listed = await lts(['job', 'list', '--parent', id, '--target', address, '-o', 'json']);
    const runs = await lts(['job', 'list', '--target', address, '-o', 'json']);
    expect((JSON.parse(runs.out) as { instance_id: string }[]).map((run) => run.instance_id).at(-1)).toBe(id);
    const parts = JSON.parse(listed.out) as { parent: string; state: string; job: { task_id: string } }[];
    expect(parts.slice(0, 2).map(({ parent, state, job }) => [parent, state, job.task_id])).toEqual([
      [id, 'INSTANCE_STATE_SUCCEEDED', '300'],
      [id, 'INSTANCE_STATE_SUCCEEDED', '299'],
    ]);
    expect((await lts(['job', 'get', id, '--target', address])).out).toMatch(/^300 +SUCCEEDED +\d+ +[ab] /m);
  },
);

it('cancels the parts of a run with the run, before the cancel is answered', async () => {
  const address = `127.0.0.1:${await lastingPort()}`;
  const [notes, module] = [join(folder, 'cancel-notes'), join(folder, 'cancel.mjs')];
  writeFileSync(notes, '');
  writeFileSync(module, runners);
  const tracker = new ServiceProcess(['job-tracker', '--listen', address, '--data-dir', join(folder, 'cancel')]);
  const worker = new ServiceProcess(
    [
      'task-tracker',
      '--group',
      'g',
      '--trackers',
      address,
      '--runners',
      module,
      '--data-dir',
      join(folder, 'cancel-w'),
    ],
    { NOTES: notes, GO: join(folder, 'never') },
  );
  services.push(tracker, worker);
  await tracker.address();
  client = new JobClient({ trackers: [address], submitTimeout: 60_000 });
  const { instance_id: id } = await client.submit({ task_id: 'sum', node_group: 'g', type: 'sum' });
  await eventually(() => readFileSync(notes, 'utf8').split('\n').length > 21);
  const { code } = await lts(['job', 'cancel', id, '--group', 'g', '--target', address]);
  expect(code).toBe(0);
  const states = async (): Promise<Set<string>> => {
    const words = ['job', 'list', '--parent', id, '--target', address, '--limit', '1000', '-o', 'json'];
    return new Set((JSON.parse((await lts(words)).out) as { state: string }[]).map(({ state }) => state));
  };
  const live = ['WAITING', 'READY'].map((state) => `INSTANCE_STATE_${state}`);
  expect([...(await states())].filter((state) => live.includes(state))).toEqual([]);
  await eventually(async () => !(await states()).has('INSTANCE_STATE_CANCELLING'));
  expect(await states()).toEqual(new Set(['INSTANCE_STATE_SUCCEEDED', 'INSTANCE_STATE_CANCELLED']));
});
