import { afterEach, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

describe('the owner is asked to leave under load', () => {
  let cluster: Cluster;
  let load: Load;

  afterEach(async () => {
    await load.close();
    await cluster.stop();
  });

  it('another tracker takes over: no submit fails, no run is disturbed', async () => {
    cluster = await Cluster.start({ trackers: 2 });
    const [a, b] = [cluster.tracker('a'), cluster.tracker('b')];
    for (const name of ['w1', 'w2']) await cluster.startWorker(name, { workThreads: 16 });
    await cluster.workersConnected(2);
    load = new Load(cluster);
    load.receive();
    const gate = cluster.gate();
    const running = await Promise.all(
      Array.from({ length: 6 }, (_, i) =>
        load.submitted({ task_id: `running-${i}`, type: 'hold', payload: gate.path }),
      ),
    );
    await eventually(() => cluster.witness.starts().length === 6, { what: 'the long ones run' });
    load.start(200);
    await eventually(() => cluster.witness.ends().length > 100, { what: 'work goes on' });
    const before = await a.owns();

    expect(await a.process.stop()).toBe(0);
    expect(await b.owns()).toBeGreaterThan(before);
    const ran = cluster.witness.ends().length;
    await eventually(() => cluster.witness.ends().length > ran + 200, {
      what: 'work goes on at the next owner',
    });
    gate.open();
    expect(await conclude(cluster, load)).toEqual([]);

    expect(load.failures).toEqual([]);
    for (const id of running)
      expect(await b.admin.attempts(id)).toMatchObject([{ attempt: 1, outcome: 'ATTEMPT_OUTCOME_SUCCESS' }]);
    expect((await b.admin.instances()).filter(({ attempt }) => attempt > 1)).toEqual([]);
  });
});
