// System parts: postgres.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Poller } from '../../harness/one-process/poller.ts';
import { stateOf, Suite, type Work } from '../../harness/one-process/suite.ts';

describe.each(['sqlite', 'postgres'] as const)('workers that poll on %s', (store) => {
  const suite = new Suite();
  beforeAll(() => suite.start(store, { hasConsole: true, settings: { coordinate: 'none' } }));
  afterAll(() => suite.stop());

  const poller = (group: string, nodeId = 'me'): Poller => new Poller(suite.consoleUrl, group, nodeId);
  const submit = (group: string, task: string, work: Work = {}): Promise<string> =>
    suite.submit(task, { node_group: group, type: 'resize', ...work });
  const explains = (id: string, text: string): Promise<boolean> =>
    eventually(async () => (await suite.lts('job', 'explain', id)).includes(text), { what: `explain says ${text}` });
  const startAgent = (group: string, ...flags: string[]): void => {
    const agent = new ServiceProcess([
      'agent',
      '--group',
      group,
      '--trackers',
      suite.trackerAddress,
      '--no-disk',
      ...flags,
    ]);
    onTestFinished(async () => {
      await agent.stop();
    });
  };

  it('run the steps of a workflow once the agent runs that explain names', async () => {
    const me = poller('flow');
    const steps = [
      { name: 'first', job: { type: 'resize' } },
      { name: 'second', job: { type: 'resize' }, after: [{ step: 'first' }] },
    ];
    const id = await suite.submit('flow', { node_group: 'flow', workflow: { steps } });
    expect(await me.poll({ wait: 100 })).toEqual([]);
    await explains(id, 'start lts agent --group flow');
    startAgent('flow');
    await me.end(await me.take(), 'SUCCESS', { message: 'small' });
    const second = await me.take();
    expect(second.job.inputs).toEqual({ first: 'small' });
    await me.end(second, 'FAILED');

    const again = await suite.startRetry(await suite.ended(id));
    const repeated = await me.take();
    expect(repeated.job).toMatchObject({ task_id: 'second', inputs: { first: 'small' } });
    await me.end(repeated, 'SUCCESS');
    expect(stateOf(await suite.ended(again))).toBe('SUCCEEDED');
  });

  it('run the shards that an agent cuts, and none twice that has succeeded', async () => {
    const me = poller('cut');
    const id = await submit('cut', 'cut', { sharding: { count: 3 } });
    expect(await me.poll({ wait: 100, shards: true })).toEqual([]);
    await explains(id, 'start lts agent --group cut --cut resize');
    startAgent('cut', '--cut', 'resize');
    const plain = await submit('cut', 'plain');
    await explains(id, 'its parts');
    const [task, ...others] = await me.poll({ max_tasks: 10 });
    expect([task?.instance_id, task?.attempt, others]).toEqual([plain, 1, []]);
    for (let count = 0; count < 3; count++) {
      const shard = await me.take({ shards: true });
      await me.end(shard, shard.job.shard?.index === 2 ? 'FAILED' : 'SUCCESS');
    }
    const failed = await suite.ended(id);
    expect(failed.message).toMatch(/^1 of 3 shards failed/);

    const again = await suite.startRetry(failed);
    const repeated = await me.take({ shards: true });
    expect(repeated.job.shard).toMatchObject({ index: 2, count: 3 });
    await me.end(repeated, 'SUCCESS');
    expect((await suite.ended(again)).message).toBe('3 of 3 shards succeeded');
  });

  it('each get a shard of a broadcast', async () => {
    const nodes = [poller('all', 'a'), poller('all', 'b')];
    for (const node of nodes) await node.poll({ wait: 0, shards: true });
    const done = nodes.map(async (node) => node.end(await node.take({ shards: true }), 'SUCCESS'));
    startAgent('all', '--cut', 'resize');
    const id = await submit('all', 'all', { sharding: { broadcast: true } });
    await Promise.all(done);
    expect((await suite.ended(id)).message).toBe('2 of 2 shards succeeded');
  });

  it('obey tags, resources and keys', async () => {
    const me = poller('placed');
    const placement = { tags: ['eu'], resources: { gpu: '1' } };
    for (const task of ['a', 'b']) await submit('placed', task, { placement });
    expect(await me.poll({ wait: 100, tags: ['eu'] })).toEqual([]);
    const offer = { tags: ['eu'], resources: { gpu: '1' }, max_tasks: 5 };
    const first = await me.take(offer);
    expect(await me.poll({ ...offer, wait: 100 })).toEqual([]);
    await me.end(first, 'SUCCESS');
    expect([first.job.task_id, (await me.take(offer)).job.task_id]).toEqual(['a', 'b']);

    await suite.lts('queue', 'limit', 'placed', '--key-max-running', '1');
    for (const task of ['c', 'd']) await submit('placed', task, { limit_key: 'customer' });
    const keyed = await me.take({ max_tasks: 5 });
    expect(await me.poll({ wait: 100 })).toEqual([]);
    await me.end(keyed, 'SUCCESS');
    expect([keyed.job.task_id, (await me.take()).job.task_id]).toEqual(['c', 'd']);
  });

  it('lose an attempt with its lease, and learn of a time limit', async () => {
    const me = poller('slow');
    const silent = await submit('slow', 'silent', { on_worker_loss: 'FAIL' });
    const dropped = await me.take({ lease: '5s' });
    const limited = await submit('slow', 'limited', { execution_timeout: 200 });
    const stopped = await me.take();
    await eventually(async () => (await me.extend(stopped)).stop === 'STOP_REASON_TIMEOUT');
    await me.end(stopped, 'CANCELLED');
    expect(await suite.ended(limited)).toMatchObject({
      state: 'INSTANCE_STATE_FAILED',
      message: 'timed out after 200 ms',
    });

    const lost = await suite.ended(silent);
    expect([stateOf(lost), lost.message]).toEqual([
      'LOST',
      expect.stringMatching(/lease of 5000 ms .* needs ExtendTask/),
    ]);
    expect(await me.end(dropped, 'SUCCESS')).toEqual({ was_over: true });
    expect(stateOf(await suite.ended(silent))).toBe('LOST');
  });

  it('run a job that must not run twice again only if it has not begun', async () => {
    const me = poller('once');
    const id = await submit('once', 'once', { on_worker_loss: 'FAIL' });
    await me.end(await me.take(), 'INTERRUPTED', { not_begun: true });
    await me.end(await me.take(), 'INTERRUPTED');
    expect(await suite.ended(id)).toMatchObject({ state: 'INSTANCE_STATE_LOST', attempt: 2 });
  });

  it('get large jobs in replies that fit, and lose none', async () => {
    const me = poller('large');
    const payload = Buffer.alloc(1024 * 1024, 1);
    const ids: string[] = [];
    for (let count = 0; count < 9; count++)
      ids.push(await submit('large', `l${count}`, { payload, on_worker_loss: 'FAIL' }));
    for (let left = ids.length; left > 0;)
      for (const task of await me.poll({ max_tasks: 100 })) {
        await me.end(task, 'SUCCESS');
        left--;
      }
    for (const id of ids) expect(stateOf(await suite.ended(id))).toBe('SUCCEEDED');
  });
});
