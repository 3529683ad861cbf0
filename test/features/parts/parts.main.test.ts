// Needs Linux or macOS: it runs sh.
// System parts: none.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ServiceProcess } from '../../kit/service-process.ts';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';

describe.each(storesFor('sqlite'))('on %s,', (store) => {
  const suite = new Suite();
  const { witness } = suite;
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  /** Lets the first visit of a unit fail. */
  const failsOnce = (task: string, unit: string): void =>
    witness.on(task, (visit) =>
      visit.unit === unit && witness.units(task, 'failed').length === 0 ? visit.fail() : visit.succeed(),
    );

  describe('`before` of a job with shards does not run again', () => {
    const framed = { type: 'framed', sharding: { count: 2 } };

    it('at a retry after `after` has thrown', async () => {
      failsOnce('retry', 'after');
      const run = await suite.run('retry', { ...framed, max_retry_times: 1, retry_policy: { delay: 1 } });
      expect([stateOf(run), witness.units('retry')]).toEqual(['SUCCEEDED', ['0', '1', 'after', 'after', 'before']]);
    });

    it('when only what failed runs again', async () => {
      failsOnce('again', 'after');
      const run = await suite.retryFailed(await suite.run('again', framed));
      expect([stateOf(run), witness.units('again')]).toEqual(['SUCCEEDED', ['0', '1', 'after', 'after', 'before']]);
    });

    it('after a restart of its worker', async () => {
      await suite.startWorker('r1', { nodeGroup: 'restart' });
      witness.on('restart', (visit) => visit.unit === '1' || visit.succeed());
      const id = await suite.submit('restart', { ...framed, node_group: 'restart' });
      await eventually(() => witness.units('restart').includes('1'));
      await suite.stopWorkers('r1');
      witness.on('restart');
      await suite.startWorker('r1', { nodeGroup: 'restart' });
      const run = await suite.ended(id);
      // The text of the command shows each attempt if there are more.
      expect({ ...run, shown: await suite.lts('job', 'get', id) }).toEqual(
        expect.objectContaining({ state: 'INSTANCE_STATE_SUCCEEDED', attempt: 2 }),
      );
      expect(witness.units('restart').filter((unit) => unit === 'before')).toHaveLength(1);
    });
  });

  describe('a broadcast', () => {
    const broadcast = { type: 'work', sharding: { broadcast: true, every_index: false } };

    it('that runs again fails while the worker of its failed shard is away, and needs no other', async () => {
      const node_group = 'machines';
      for (const nodeId of ['b1', 'b2']) await suite.startWorker(nodeId, { nodeGroup: node_group });
      failsOnce('machines', '1');
      let run = await suite.run('machines', { ...broadcast, node_group });
      await suite.stopWorkers('b2');
      for (let tries = 0; tries < 2; tries++) {
        run = await suite.retryFailed(run);
        expect([stateOf(run), run.message]).toEqual([
          'FAILED',
          expect.stringMatching(/^1 of 2 shards failed\n1 \(b2\): not run, because the worker is away/),
        ]);
      }
      await suite.stopWorkers('b1');
      await suite.startWorker('b2', { nodeGroup: node_group });
      expect(await suite.retryFailed(run)).toMatchObject({ message: '2 of 2 shards succeeded' });
      expect(witness.units('machines')).toEqual(['0', '1', '1']);
    });

    it('says that a shard has lost its worker', async () => {
      const line = `agent --group lost --trackers ${suite.trackerAddress} --allow-programs sh --node-id`;
      const agents = ['l1', 'l2'].map((id) => new ServiceProcess([...line.split(' '), id, '--data-dir', suite.folder]));
      onTestFinished(() => agents.forEach((agent) => agent.kill()));
      await eventually(async () => (await suite.lts('node', 'list')).match(/\bl[12]\b/g)?.length === 2);
      const script = { program: 'sh', text: `if [ $PPID = ${agents[1]?.pid} ]; then kill -9 $PPID; fi` };
      const run = await suite.run('lost', {
        node_group: 'lost',
        script,
        sharding: { broadcast: true, every_index: false },
      });
      expect(run.message).toContain('1 (l2): its worker was lost while it ran');
    });

    it('fails if a person cancels a shard that waits for a slot', async () => {
      const node_group = 'busy';
      await suite.startWorker('c1', { nodeGroup: node_group, workThreads: 1 });
      witness.on('blocker', () => undefined);
      await suite.submit('blocker', { type: 'work', node_group });
      await eventually(() => witness.visits('blocker').length === 1);
      await suite.startWorker('c2', { nodeGroup: node_group });
      const id = await suite.submit('busy', { ...broadcast, node_group });
      await eventually(() => witness.units('busy').includes('1'));
      const { instances } = await suite.client.list({ node_group, parent: id });
      const { instance_id = '' } = instances.find(({ job }) => job?.task_id === '0') ?? {};
      await suite.client.cancel({ instance_id, node_group });
      const run = await suite.ended(id);
      expect([stateOf(run), run.message]).toEqual([
        'FAILED',
        expect.stringMatching(/^1 of 2 shards failed\n0 \(c1\): (?!not run)/),
      ]);
    });

    it('fails for a named worker that is away', async () => {
      const run = await suite.run('named', { ...broadcast, placement: { nodes: ['w1', 'w9'], only_nodes: true } });
      expect([stateOf(run), run.message]).toEqual([
        'FAILED',
        expect.stringMatching(/^1 of 2 shards failed\n1 \(w9\): not run/),
      ]);
    });
  });

  it('a run says why its shards do not begin', async () => {
    await suite.startWorker('s1', { nodeGroup: 'small', workThreads: 4 });
    witness.on('full', () => undefined);
    const id = await suite.submit('full', { type: 'work', node_group: 'small', sharding: { count: 6 } });
    await eventually(() => witness.visits('full').length === 4);
    expect(await suite.lts('job', 'explain', id)).toMatch(/shard 4 and 1 more: s1 has no free slot/);
  });

  it('a run waits for parts that it adds after a wait, and fails with them', async () => {
    failsOnce('twice', 'second');
    expect(await suite.run('twice', { type: 'map-twice' })).toMatchObject({
      state: 'INSTANCE_STATE_FAILED',
      message: '1 part did not succeed',
    });
    // The runner has seen this failure, and has gone on.
    failsOnce('seen', 'first');
    expect([stateOf(await suite.run('seen', { type: 'map-twice' })), witness.units('seen')]).toEqual([
      'SUCCEEDED',
      ['first', 'second'],
    ]);
  });

  it('a run waits for the parts of its earlier attempt, although it adds none itself', async () => {
    await suite.startWorker('o1', { nodeGroup: 'once' });
    witness.on('once', () => undefined);
    const id = await suite.submit('once', { type: 'map-once', node_group: 'once' });
    await eventually(() => witness.visits('once').length === 1);
    await suite.stopWorkers('o1');
    witness.on('once', (visit) => visit.fail());
    await suite.startWorker('o1', { nodeGroup: 'once' });
    const { attempt, message } = await suite.ended(id);
    expect(message).toBe('1 part did not succeed');
    // Only the first attempt adds parts. How many follow depends on the timing of the stop.
    expect(attempt).toBeGreaterThan(1);
  });

  it('the failed part of a part runs again with its run', async () => {
    failsOnce('deep', 'b');
    const run = await suite.retryFailed(await suite.run('deep', { type: 'map-deep' }));
    expect([stateOf(run), witness.units('deep')]).toEqual(['SUCCEEDED', ['a', 'b', 'b']]);
  });

  it('results of parts come in the order of adding', async () => {
    const names = Array.from({ length: 260 }, (_, i) => (i % 2 === 0 ? `city-${i}` : String(1_000 - i)));
    const { message } = await suite.run('names', { type: 'map-names', payload: JSON.stringify(names) });
    expect(message.split(',')).toEqual(names);
  });

  it('results of shards come in the order of their indexes', async () => {
    const { message } = await suite.run('numbers', { type: 'shard-names', sharding: { count: 260 } });
    expect(message.split(',')).toEqual(Array.from({ length: 260 }, (_, i) => String(i)));
  });
});
