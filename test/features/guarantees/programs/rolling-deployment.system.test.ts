// System parts: none.
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { Site } from '../../../harness/programs/site.ts';
import { eventually } from '../../../kit/eventually.ts';

const runners = new URL('rolling-worker.js', import.meta.url);
const ids = Array.from({ length: 20 }, (_, id) => id);

it('a rolling deployment that changes payloads does all work once, also across a restart of the tracker', async () => {
  const site = new Site(packageRoot);
  onTestFinished(() => site.close());
  await site.start(undefined, '--lost-after', '10m');
  const { client } = site;
  const records = site.recordsOf('rolling');
  const taskOf = (type: string, id: number): { task_id: string; node_group: string } => ({
    task_id: `${type}-${id}`,
    node_group: 'shop',
  });
  const submit = (type: string, id: number, fields: object = {}): Promise<unknown> =>
    client.submit({ ...taskOf(type, id), type, payload: JSON.stringify({ id, ...fields }) });
  const start = async (nodeId: string): Promise<void> => {
    site.startWorker(runners, packageRoot, nodeId);
    const probe = { task_id: nodeId, node_group: 'shop', type: 'notice', payload: '{"id":-1,"channel":"letter"}' };
    await client.run({ ...probe, placement: { nodes: [nodeId], only_nodes: true } });
  };

  for (const nodeId of ['old-1', 'old-2']) await start(nodeId);
  for (const id of ids) await submit('checkout', id);
  await eventually(async () => (await client.list({ states: ['WAITING'] })).instances.length === ids.length);

  // The new worker is not there yet when the restarted tracker learns that the old ones cannot read a payload.
  await site.restart();
  await submit('notice', 99, { channel: 'chat' });
  await eventually(async () => (await client.get(taskOf('notice', 99))).attempt > 0);
  await start('new-1');

  for (const id of ids) await submit('notice', id, { channel: 'chat' });
  for (const id of ids) await client.signal(taskOf('checkout', id), 'packed');
  const tasks = [taskOf('notice', 99), ...ids.flatMap((id) => [taskOf('notice', id), taskOf('checkout', id)])];
  const runs = await Promise.all(tasks.map((task) => site.untilEnd(task.task_id)));

  const wanted = ['chat 99', ...ids.flatMap((id) => [`charge ${id}`, `ship ${id}`, `chat ${id}`])];
  expect(records.effects.filter((effect) => effect !== 'letter -1').toSorted()).toEqual(wanted.toSorted());
  expect(runs.filter((run) => run.state !== 'INSTANCE_STATE_SUCCEEDED' || run.retry_times > 0)).toEqual([]);
});
