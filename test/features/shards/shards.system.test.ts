import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { storesFor } from '../../kit/sized.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';

let cluster: Cluster | undefined;
afterEach(() => cluster?.stop());

/** Each start of a shard leaves a line. Shanghai waits until `go` is there. */
const runners = `
import { appendFileSync, existsSync } from 'node:fs';
export const runners = {
  city: async ({ job, shard, signal }) => {
    appendFileSync(process.env.NOTES, JSON.stringify({ ...shard, text: job.text(), pid: process.pid }) + '\\n');
    while (shard.parameter === 'Shanghai' && !signal.aborted && !existsSync(process.env.GO))
      await new Promise((resolve) => setTimeout(resolve, 20));
    if (shard.parameter === 'Berlin' && job.text() === 'bad') throw new Error('no data');
  },
  tally: async ({ runParts }) => {
    const parts = await runParts('parts', [1, 2, 3].map((n) => ({ name: 'count-' + n, type: 'count', payload: String(n) })));
    let sum = 0;
    for await (const { result } of parts.results()) sum += Number(result);
    if (parts.failed > 0) throw new Error(parts.failed + ' failed');
    return 'tally ' + sum;
  },
  count: ({ job }) => {
    const n = Number(job.text());
    appendFileSync(process.env.NOTES, JSON.stringify({ index: n, text: 'count' }) + '\\n');
    if (n === 2 && !existsSync(process.env.GO + '-2')) throw new Error('not yet');
    return n;
  },
  sum: {
    before: ({ log }) => log.info('once'),
    run: ({ shard }) => shard.index + 1,
    after: async (_context, shards) => {
      let sum = 0;
      for await (const { result } of shards.results()) sum += Number(result);
      return 'sum ' + sum;
    },
  },
};`;

interface Line {
  index: number;
  count: number;
  parameter: string;
  text: string;
  pid: number;
}

it.each(storesFor('postgres'))(
  'runs each shard of a schedule, and goes on when a worker and the tracker are killed, on %s',
  async (store) => {
    cluster = await Cluster.start({ store, graceMs: 1_000 });
    const [notes, go, module] = ['notes', 'go', 'runners.mjs'].map((name) => join(cluster?.folder ?? '', name)) as [
      string,
      string,
      string,
    ];
    writeFileSync(module, runners);
    const started = (text: string): Line[] =>
      (existsSync(notes) ? readFileSync(notes, 'utf8') : '')
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as Line)
        .filter((line) => line.text === text);
    const tracker = cluster.tracker('a');
    const command = async (...words: string[]): Promise<{ code: number | null; out: string; err: string }> =>
      lts([...words, '--target', tracker.address]);
    const task = (id: string): string[] => ['--task-id', id, '--group', group];
    for (const name of ['w1', 'w2'])
      await cluster.startWorker(name, { workThreads: 2, runners: module, env: { NOTES: notes, GO: go } });

    const cities = '0=Beijing,1=Shanghai,2=Berlin,3=Ulm';
    const submit = ['job', 'submit', '--type', 'city'];
    const nightly = [...submit, ...task('nightly'), '--payload', 'x', '--cron', '0 3 1 1 *', '--shards', cities];
    expect(await command(...nightly, '--disabled-shards', '3', '--timeout-run', '1h')).toMatchObject({ code: 0 });
    const triggered = await command('schedule', 'trigger', ...task('nightly'), '-o', 'json');
    const { instance_id: id } = JSON.parse(triggered.out) as { instance_id: string };
    await eventually(() => started('x').length === 3, { what: 'all shards run' });
    const shanghai = started('x').find(({ parameter }) => parameter === 'Shanghai');
    cluster.workers.find(({ pid }) => pid === shanghai?.pid)?.kill();
    await tracker.kill();
    await tracker.start();
    await eventually(() => started('x').filter(({ parameter }) => parameter === 'Shanghai').length === 2);
    writeFileSync(go, '');

    const run = async (): Promise<{ state: string; message: string }> => {
      const { out } = await command('job', 'get', id, '-o', 'json');
      return (JSON.parse(out) as { instance: { state: string; message: string } }).instance;
    };
    await eventually(async () => (await run()).state !== 'INSTANCE_STATE_EXECUTING', { everyMs: 100 });
    expect(await run()).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', message: '3 of 3 shards succeeded' });
    const shards = new Set(started('x').map(({ index, count, parameter }) => `${index} of ${count}: ${parameter}`));
    expect(shards).toEqual(new Set(['0 of 4: Beijing', '1 of 4: Shanghai', '2 of 4: Berlin']));

    const sum = await command('job', 'submit', '--type', 'sum', ...task('sum'), '--shards', '3', '--wait');
    expect(sum.out + sum.err).toContain('sum 6');
    expect((await command('job', 'logs', ...task('sum'))).out).toContain('once');

    const bad = await command(...submit, ...task('once'), '--payload', 'bad', '--shards', '2,1=Berlin', '--wait');
    expect(bad.code).not.toBe(0);
    expect(bad.out + bad.err).toContain('1 of 2 shards failed');
    const failed = await command('job', 'list', '--parts', '--state', 'FAILED', '--type', 'city', '-o', 'json');
    const part = (JSON.parse(failed.out) as { instance_id: string; parent: string }[]).find(
      ({ parent }) => parent !== '',
    );
    const retried = await command('job', 'retry', part?.instance_id ?? '', '-o', 'json');
    // Shards of other jobs have the same numbers.
    const alone = (JSON.parse(retried.out) as { new_instance_id: string }).new_instance_id;
    expect((await command('job', 'get', alone)).out).toContain(`${part?.parent}/1`);
    const again = (): Line[] => started('bad').filter(({ parameter }) => parameter === 'Berlin');
    await eventually(() => again().length === 2, { what: 'the shard runs again alone' });
    expect(again().map(({ index, count }) => [index, count])).toEqual([
      [1, 2],
      [1, 2],
    ]);

    // A run of a schedule, and one with parts of its own: only what failed runs again.
    const second = await command('schedule', 'trigger', ...task('nightly'), '--payload', 'bad', '-o', 'json');
    const { instance_id: failedRun } = JSON.parse(second.out) as { instance_id: string };
    const startsOf = (text: string): number[] =>
      started(text)
        .map(({ index }) => index)
        .toSorted((a, b) => a - b);
    await eventually(async () => (await command('job', 'get', failedRun)).out.includes('1 of 3 shards failed'));
    const before = startsOf('bad');
    const rest = await command('job', 'retry', failedRun, '--only-failed', '--wait');
    expect(rest.out + rest.err).toContain('1 of 3 shards failed');
    expect(startsOf('bad')).toEqual([...before, 2].toSorted((a, b) => a - b));
    const advised = await command('job', 'retry', failedRun, '--only-failed');
    expect(advised.err).toMatch(/lts job retry \S+\n/);

    await command('job', 'submit', '--type', 'tally', ...task('tally'), '--wait');
    expect(startsOf('count')).toEqual([1, 2, 3]);
    writeFileSync(`${go}-2`, '');
    const tally = await command('job', 'list', '--task-id', 'tally', '--group', group, '-o', 'json');
    const [run1] = JSON.parse(tally.out) as { instance_id: string }[];
    const tallied = await command('job', 'retry', run1?.instance_id ?? '', '--only-failed', '--wait');
    expect(tallied.out + tallied.err).toContain('tally 6');
    expect(startsOf('count')).toEqual([1, 2, 2, 3]);
  },
);

it('runs a broadcast once on each worker, and passes over one that leaves before its turn', async () => {
  const succeeded = ['--state', 'SUCCEEDED', '-o', 'json'];
  cluster = await Cluster.start({ graceMs: 1_000 });
  const { address, admin } = cluster.tracker('a');
  const gate = cluster.gate();
  const submit = (taskId: string, ...more: string[]): ReturnType<typeof lts> =>
    lts(['job', 'submit', '--task-id', taskId, '--group', group, '--target', address, ...more]);
  const history = ['--param', `history=${cluster.history}`];
  const workers = new Map<string, { pid: number; kill: () => void }>();
  for (const name of ['w1', 'w2', 'w3']) workers.set(name, await cluster.startWorker(name, { workThreads: 1 }));
  await cluster.workersConnected(3);
  const all = await submit('all', '--type', 'quick', '--broadcast', '--wait', ...history);
  expect(all.out + all.err).toContain('3 of 3 shards succeeded');
  const pids = cluster.witness.starts().map(({ pid }) => pid);
  expect([pids.length, new Set(pids)]).toEqual([3, new Set([...workers.values()].map(({ pid }) => pid))]);

  const spread = ['--shards', '4', '--allocation', 'average', '--wait'];
  const average = await submit('average', '--type', 'quick', ...spread, ...history);
  expect(average.out + average.err).toContain('4 of 4 shards succeeded');
  const nodeOf = (pid: number): string | undefined => [...workers].find(([, worker]) => worker.pid === pid)?.[0];
  const shares = cluster.witness.starts().slice(3);
  expect(new Map(shares.map(({ task, pid }) => [task, nodeOf(pid)]))).toEqual(
    new Map([
      ['0', 'w1'],
      ['1', 'w2'],
      ['2', 'w3'],
      ['3', 'w1'],
    ]),
  );
  // Without a change of workers, each shard goes to the worker that has had it.
  const balanced = async (): Promise<string> => {
    const from = cluster?.witness.starts().length;
    await submit('balanced', '--type', 'quick', '--shards', '3', '--allocation', 'balanced', '--wait', ...history);
    const starts = cluster?.witness.starts().slice(from) ?? [];
    return starts
      .map(({ task, pid }) => `${task} on ${nodeOf(pid)}`)
      .toSorted()
      .join();
  };
  const first = await balanced();
  expect(new Set(first.match(/w\d/g))).toEqual(new Set(['w1', 'w2', 'w3']));
  expect(await balanced()).toBe(first);

  const auto = await submit('auto', '--type', 'quick', '--shards', 'auto', '--wait', ...history);
  expect(auto.out + auto.err).toContain('3 of 3 shards succeeded');

  const before = cluster.witness.starts().length;
  expect(await submit('busy', '--type', 'hold', '--payload', gate.path, '--node', 'w3', ...history)).toMatchObject({
    code: 0,
  });
  await eventually(() => cluster?.witness.starts().length === before + 1);
  const placed = ['--not-node', 'w1', '--prefer-node', 'w2', '--wait-for-node'];
  const some = submit('some', '--type', 'quick', '--broadcast', '--no-every-index', ...placed, '--wait', ...history);
  const run = async (): Promise<{ instance_id: string; task_tracker: string } | undefined> =>
    (await admin.instances()).find(({ job }) => job?.task_id === 'some');
  const shardOfW2 = async (): Promise<boolean> => {
    const parent = (await run())?.instance_id;
    if (parent === undefined) return false;
    return (await lts(['job', 'list', '--parent', parent, '--target', address, ...succeeded])).out.includes(parent);
  };
  await eventually(shardOfW2, { everyMs: 100, what: 'the shard of w2 has ended' });
  // The worker that waits for the shards is lost, too. The next one finds what was added.
  for (const name of [(await run())?.task_tracker ?? '', 'w3']) workers.get(name)?.kill();
  const { out, err } = await some;
  expect(out + err).toContain('1 of 1 shards succeeded; 1 worker had left: w3');
});

it('keeps the settings of shards that an update without --shards does not name', async () => {
  cluster = await Cluster.start({ store: 'sqlite' });
  const [notes, module] = [join(cluster.folder, 'notes'), join(cluster.folder, 'runners.mjs')];
  writeFileSync(module, runners);
  await cluster.startWorker('w', { runners: module, env: { NOTES: notes } });
  const name = ['--task-id', 'nightly', '--group', group, '--target', cluster.tracker('a').address];
  const runAfter = async (command: string): Promise<string> => {
    writeFileSync(notes, '');
    for (const words of [command, 'schedule trigger --wait']) {
      const { code, err } = await lts([...words.split(' '), ...name]);
      if (code !== 0) return err;
    }
    const lines = readFileSync(notes, 'utf8').trim().split('\n');
    return lines
      .map((line) => (JSON.parse(line) as Line).parameter)
      .toSorted()
      .join('');
  };
  expect(await runAfter('job submit --type city --cron @never --shards 0=a,1=b --disabled-shards 1')).toBe('a');
  expect(await runAfter('schedule update --allocation balanced')).toBe('a');
  const replaced = await lts(['schedule', 'update', '--shards', '0=a,1=b,2=c', ...name]);
  expect(replaced.err).toContain('--shards has dropped disabled, allocation;');
  expect(await runAfter('schedule update --allocation balanced')).toBe('abc');
  expect(await runAfter('schedule update --disabled-shards 1')).toBe('ac');
  expect(await runAfter('schedule update --loads 5,1 --clear disabled-shards')).toBe('abc');
  expect(await runAfter('schedule update --broadcast')).toMatch(/w$/);
  expect(await runAfter('schedule update --clear shards --clear loads')).toBe('');
  for (const options of ['--max-parallel 2', '--clear loads'])
    expect(await runAfter(`schedule update ${options}`)).toContain('has no shards');
});
