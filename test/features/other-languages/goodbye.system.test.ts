// System parts: none.
// Workers that poll and leave, and the broadcasts that count them.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { newId } from '../../../shared/ids.ts';
import { eventually } from '../../kit/eventually.ts';
import { type JsonTask, Poller } from '../../harness/one-process/poller.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true, settings: { lostAfter: '3s' } }));
afterAll(() => suite.stop());

const offer = { shards: true, lease: '1h' };
const rows = [0, 1, 2, 3, 4, 5];

async function listed(group: string): Promise<string[]> {
  type Node = { node_id: string; node_group: string; state: string; coordinator: boolean };
  const nodes = JSON.parse(await suite.lts('node', 'list', '-o', 'json')) as Node[];
  const workers = nodes.filter((node) => node.node_group === group && !node.coordinator);
  return workers.map((node) => `${node.node_id} ${node.state.replace('NODE_STATE_', '')}`).toSorted();
}

/** Returns a worker that holds a job of its own, so that it is listed for as long as the test needs it. */
async function busyWorker(group: string, nodeId: string): Promise<{ poller: Poller; held: JsonTask }> {
  const poller = new Poller(suite.consoleUrl, group, nodeId);
  await suite.submit(`held-by-${nodeId}`, { node_group: group, type: 'resize' });
  return { poller, held: await poller.take(offer) };
}

/** Runs one shard as the usual runner of XXL-JOB does, and returns the rows that it has handled. */
async function runShard(poller: Poller): Promise<number[]> {
  const task = await poller.take(offer);
  const { index = 0, count } = task.job.shard ?? { count: 1 };
  await poller.end(task, 'SUCCESS');
  return rows.filter((row) => row % count === index);
}

/** Submits a broadcast, and waits until it is cut into two shards. */
async function broadcastToTwo(group: string, ...flags: string[]): Promise<string> {
  await suite.lts('job', 'submit', '--task-id', 'all', '--group', group, '--type', 'resize', '--broadcast', ...flags);
  const { instance_id: parent } = await suite.client.get({ task_id: 'all', node_group: group });
  await eventually(async () => (await suite.client.list({ parent })).instances.length === 2);
  return parent;
}

it('a broadcast does not count a worker that has said goodbye, although its job still runs', async () => {
  const stays = await busyWorker('left', 'stays');
  const leaves = await busyWorker('left', 'leaves');
  await leaves.poller.leave();
  expect(await listed('left')).toEqual(['leaves DRAINING', 'stays ONLINE']);
  const id = await suite.submit('all', { node_group: 'left', type: 'resize', sharding: { broadcast: true } });
  expect(await runShard(stays.poller)).toEqual(rows);
  expect((await suite.ended(id)).message).toBe('1 of 1 shards succeeded');
  await leaves.poller.leave({ gone: true });
  expect(await leaves.poller.extend(leaves.held)).toEqual({});
  expect(await leaves.poller.end(leaves.held, 'SUCCESS')).toEqual({});
  await eventually(async () => (await listed('left')).join() === 'stays ONLINE');
});

it('a goodbye answers the open poll, and concerns only the process that it names', async () => {
  const me = new Poller(suite.consoleUrl, 'twins', 'twin');
  const oldProcess = { process_id: newId() };
  const newProcess = { process_id: newId() };
  const oldPoll = me.poll(oldProcess);
  const newTask = me.take(newProcess);
  await eventually(async () => (await listed('twins')).length === 2);
  await me.leave({ ...oldProcess, gone: true });
  expect(await listed('twins')).toEqual(['twin ONLINE']);
  const id = await suite.submit('job', { node_group: 'twins', type: 'resize' });
  expect([await oldPoll, (await newTask).instance_id]).toEqual([[], id]);
});

it('a caller that goes on polling after its goodbye gets jobs again', async () => {
  const { poller } = await busyWorker('back', 'me');
  await poller.leave({ gone: true });
  const id = await suite.submit('job', { node_group: 'back', type: 'resize' });
  expect((await poller.take(offer)).instance_id).toBe(id);
  expect(await listed('back')).toEqual(['me ONLINE']);
});

it.each(['says goodbye', 'vanishes'])('the shard of a worker that %s runs on another', async (how) => {
  const group = how.replace(' ', '-');
  const stays = await busyWorker(group, 'a');
  const leaves = await busyWorker(group, 'b');
  const id = await broadcastToTwo(group);
  expect(await runShard(stays.poller)).toEqual([0, 2, 4]);
  expect(await stays.poller.poll({ ...offer, wait: 0 })).toEqual([]);
  await (how === 'vanishes' ? leaves.poller.end(leaves.held, 'SUCCESS') : leaves.poller.leave());
  expect(await runShard(stays.poller)).toEqual([1, 3, 5]);
  expect((await suite.ended(id)).message).toBe('2 of 2 shards succeeded');
});

it('a shard that moves stays on the nodes that its job names', async () => {
  const stays = await busyWorker('named', 'a');
  const leaves = await busyWorker('named', 'b');
  const stranger = await busyWorker('named', 'c');
  const id = await broadcastToTwo('named', '--every-index', '--node', 'a', '--node', 'b');
  await leaves.poller.leave();
  expect(await stranger.poller.poll({ ...offer, wait: 500 })).toEqual([]);
  expect([...(await runShard(stays.poller)), ...(await runShard(stays.poller))].toSorted((a, b) => a - b)).toEqual(
    rows,
  );
  expect(stateOf(await suite.ended(id))).toBe('SUCCEEDED');
});

it('with every_index: false, a broadcast skips a worker that leaves after it was counted', async () => {
  const stays = await busyWorker('plain', 'a');
  const leaves = await busyWorker('plain', 'b');
  const id = await broadcastToTwo('plain', '--no-every-index');
  await leaves.poller.leave();
  expect(await runShard(stays.poller)).toEqual([0, 2, 4]);
  expect((await suite.ended(id)).message).toBe('1 of 1 shards succeeded; 1 worker had left: b');
});

it('refuses every_index without a broadcast', async () => {
  const job = { type: 'resize', sharding: { count: 2, every_index: true } };
  await expect(suite.submit('refused', job)).rejects.toThrow(/every_index is true; give it only with broadcast/);
});
