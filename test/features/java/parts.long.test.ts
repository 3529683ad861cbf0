// System parts: javac, maven.
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { NewJob } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { buildTimeoutMs, compileJava, javaWith } from '../../harness/libraries/jars.ts';
import { Program } from '../../harness/libraries/programs.ts';

const server = new Server();
const classes = join(server.folder, 'classes');

beforeAll(async () => {
  cpSync(join(packageRoot, 'test/features/java/programs/FanOut.java'), join(classes, 'FanOut.java'));
  await Promise.all([server.start(), compileJava(classes)]);
}, buildTimeoutMs);
afterAll(() => server.close());

function worker(group: string, slots: number): Program {
  const [command, ...flags] = javaWith(classes);
  return new Program(command, [...flags, 'FanOut', server.addresses.grpc, group, String(slots), server.folder]);
}

function mapJob(group: string, plan: object, fields: Partial<NewJob> = {}): NewJob {
  return { node_group: group, task_id: 'map', type: 'map', payload: JSON.stringify(plan), ...fields };
}

/** Returns the sorted numbers that the workers have printed after a word. */
function numbers(word: string, ...workers: Program[]): number[] {
  const output = workers.map((each) => each.output).join('\n');
  return (output.match(new RegExp(`(?<=^${word} )\\d+`, 'gm')) ?? []).map(Number).toSorted((a, b) => a - b);
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);
const open = (gate: string): void => writeFileSync(join(server.folder, gate), '');

it('a thousand parts each run once, and their results come in order', async () => {
  const only = worker('large', 8);
  expect((await server.client.run(mapJob('large', { count: 1_000 }))).message).toBe('500500');
  await eventually(() => numbers('done', only).length >= 1_000);
  expect(numbers('done', only)).toEqual(upTo(1_000));
});

it('waiting runs need no slot and no place under a limit, and their threads are bounded', async () => {
  await server.client.limits.setGroup({ node_group: 'narrow', max_running: 1 });
  const roots = upTo(60).map((n) => server.client.run({ node_group: 'narrow', task_id: `root ${n}`, type: 'root' }));
  const only = worker('narrow', 1);
  expect(new Set((await Promise.all(roots)).map(({ message }) => message))).toEqual(new Set(['2']));
  expect(Math.max(...numbers('threads', only))).toBeLessThan(30);
  const tree = await server.client.run({ node_group: 'narrow', task_id: 'tree', type: 'tree', payload: '4' });
  expect(tree.message).toBe('32');
});

it('a deployment, a killed worker and a killed scheduler repeat no finished part, and keep max_parallel', async () => {
  const old = worker('deploy', 8);
  const { instance_id } = await server.client.submit(mapJob('deploy', { count: 8, maxParallel: 2, gate: 'deploy' }));
  open('deploy.1');
  await old.says('begin 3');
  old.child.kill('SIGTERM');
  // The run moves although the grace time has not passed, and its parts 2 and 3 still hold the limit.
  const killed = worker('deploy', 8);
  await eventually(async () => (await server.client.get({ instance_id })).attempt === 2);
  expect(numbers('begin', old, killed)).toEqual([1, 2, 3]);
  for (const number of [2, 3]) open(`deploy.${number}`);
  await old.exited;
  await eventually(() => numbers('begin', killed).length === 2);
  killed.child.kill('SIGKILL');
  const last = worker('deploy', 8);
  await eventually(() => numbers('begin', last).length === 2);
  await server.kill();
  await server.launch();
  open('deploy');
  expect(await server.client.wait({ instance_id })).toMatchObject({ message: '36', retry_times: 0 });
  await last.says('done 8');
  expect(numbers('done', old, killed, last)).toEqual(upTo(8));
});

it('an attempt that gives no parts waits for those of an earlier one', async () => {
  const old = worker('skipped', 8);
  const job = mapJob('skipped', { count: 2, gate: 'skipped' }, { type: 'map-once' });
  const { instance_id } = await server.client.submit(job);
  await eventually(() => numbers('begin', old).length === 2);
  old.child.kill('SIGTERM');
  worker('skipped', 8);
  await eventually(async () => {
    const { attempt, ended_at: endedAt } = await server.client.get({ instance_id });
    const { causes } = await server.client.explain({ instance_id });
    return attempt === 2 && (endedAt > 0 || causes.some(({ reason }) => reason === 'WAIT_REASON_PARTS'));
  });
  open('skipped');
  expect((await server.client.wait({ instance_id })).message).toBe('0');
  await eventually(() => numbers('done', old).length === 2);
});

it('a rerun keeps the parts that have succeeded', async () => {
  const only = worker('rerun', 8);
  mkdirSync(join(server.folder, 'rerun.3'));
  open('rerun');
  const { instance_id } = await server.client.submit(mapJob('rerun', { count: 5, maxParallel: 2, gate: 'rerun' }));
  await expect(server.client.wait({ instance_id })).rejects.toThrow(
    'FAILED: 1 part did not succeed; the first is piece 3: piece 3 is broken',
  );
  rmSync(join(server.folder, 'rerun.3'), { recursive: true });
  await server.lts('job', 'retry', instance_id, '--only-failed');
  expect((await server.client.wait({ node_group: 'rerun', task_id: 'map' })).message).toBe('15');
  await only.says('done 3');
  expect(numbers('begin', only)).toEqual([1, 2, 3, 3, 4, 5]);
});

it('a cancel stops the run and its parts', async () => {
  const only = worker('cancel', 8);
  const { instance_id } = await server.client.submit(mapJob('cancel', { count: 9, maxParallel: 2, gate: 'never' }));
  await eventually(() => numbers('begin', only).length === 2);
  await server.client.cancel({ instance_id });
  await expect(server.client.wait({ instance_id })).rejects.toThrow('ended as CANCELLED');
  expect([numbers('begin', only), numbers('done', only)]).toEqual([[1, 2], []]);
});

it('parts run in the group of their type, and do not wait for the key of their run', async () => {
  const [home, away] = [worker('home', 1), worker('away', 2)];
  expect((await server.client.run(mapJob('home', { count: 3, group: 'away' }))).message).toBe('6');
  await eventually(() => numbers('done', away).length === 3);
  expect(numbers('begin', home)).toEqual([]);

  await server.client.limits.setGroup({ node_group: 'home', key_max_running: 1, key_in_order: true });
  const keyed = mapJob('home', { count: 3, hasKeys: true }, { limit_key: 'customer' });
  const { instance_id, message } = await server.client.run(keyed);
  expect(message).toBe('6');
  expect(await server.client.logs({ instance_id })).toEqual([]);
});

it('a shard cannot wait for parts', async () => {
  const only = worker('cut', 2);
  await expect(server.client.run(mapJob('cut', { count: 2 }, { sharding: { count: 1 } }))).rejects.toThrow('shard');
  await only.says('cannot wait for parts');
  expect(numbers('begin', only)).toEqual([]);
});

it('a run gets a message once for each id', async () => {
  worker('sender', 1);
  const { instance_id } = await server.client.submit({ node_group: 'unserved', task_id: 'cart', type: 'cart' });
  await server.client.run({ node_group: 'sender', task_id: 'send', type: 'send', payload: instance_id });
  const messages = await server.client.messages.unread({ instance_id });
  expect(messages.map(({ value }) => value)).toEqual(['{"number":1,"gate":"a"}', 'plain']);
});
