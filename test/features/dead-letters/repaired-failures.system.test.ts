// System parts: none.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DoNotRetry, type Runner } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts as runCommand } from '../../kit/lts.ts';
import { Suite } from '../../harness/one-process/suite.ts';

const suite = new Suite();
const faults = new Set(['mail is down', 'disk is full', 'card is invalid']);
const runner: Runner = ({ job, log }) => {
  log.info(`working on ${job.text()}`);
  if (faults.has(job.text())) throw new DoNotRetry(job.text());
};
beforeAll(async () => {
  await suite.start('sqlite');
  for (const nodeGroup of ['mail', 'shop', 'bank'])
    await suite.startWorker(nodeGroup, { nodeGroup, runners: { default: runner } });
});
afterAll(() => suite.stop());
const lts = (line: string): Promise<string> => suite.lts(...line.split(' '));

it('failures are marked once a retry succeeds, and open ones lead', async () => {
  await suite.run('open', { node_group: 'mail', payload: 'disk is full' });
  const first = await suite.run('fixed', { node_group: 'mail', payload: 'mail is down' });
  const second = await suite.retryFailed(first);
  const marks = async (): Promise<boolean[]> =>
    (await suite.client.list({ node_group: 'mail' })).instances.map((run) => run.repaired);
  expect(await marks()).toEqual([false, false, false]);
  faults.delete('mail is down');
  await suite.retryFailed(second);

  expect(await marks()).toEqual([false, true, true, false]);
  expect(await lts(`job get ${first.instance_id}`)).toMatch(/repaired +yes/);
  expect(await lts('job list --group mail')).toMatch(/FAILED +yes .*mail is down/);
  expect(await lts('failure list --group mail')).toMatch(/ 1 +1 .*disk is full\n\w+ +2 +0 .*mail is down/);
  expect(JSON.parse(await lts('failure list --group mail -o json'))).toMatchObject([
    { count: 2, repaired: 2 },
    { count: 1, repaired: 0 },
  ]);
});

it("a workflow shows its step's error, and the logs of nested steps and of those in other groups", async () => {
  const steps = [
    { name: 'pack', job: { workflow: { steps: [{ name: 'box', job: { payload: 'the box' } }] } } },
    { name: 'pay', after: [{ step: 'pack' }], job: { node_group: 'bank', payload: 'card is invalid' } },
  ];
  const { instance_id: id } = await suite.run('order', { node_group: 'shop', workflow: { steps } });
  for (const list of ['job', 'failure'])
    expect(await lts(`${list} list --group shop`)).toContain('pay: card is invalid');
  await eventually(async () => (await lts(`job logs ${id}`)).includes('working on card'));
  expect((await lts(`job logs ${id} --follow`)).match(/\[.*working.*/g)).toEqual([
    '[pack/box] working on the box',
    '[pay] working on card is invalid',
  ]);

  faults.delete('card is invalid');
  const again = await suite.retryFailed(await suite.ended(id));
  expect(JSON.parse(await lts('failure list --group bank -o json'))).toMatchObject([{ count: 1, repaired: 1 }]);
  const { instances } = await suite.client.list({ node_group: 'shop', parent: again.instance_id });
  for (const { instance_id, job } of instances)
    expect(/^kept /m.test(await lts(`job get ${instance_id}`))).toBe(job?.task_id === 'pack');
});

it('the log of a run names those of its failed shards', async () => {
  const { instance_id } = await suite.run('cut', {
    node_group: 'mail',
    payload: 'disk is full',
    sharding: { count: 2 },
  });
  const { err } = await runCommand(['job', 'logs', instance_id, '--target', suite.address]);
  const commands = err.match(/job logs \S+/g) ?? [];
  expect(commands).toHaveLength(2);
  for (const line of commands) await eventually(async () => (await lts(line)).includes('working on disk is full'));
});
