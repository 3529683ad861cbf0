import { afterEach, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

const running = 100;

describe('SIGTERM comes while 100 tasks run', () => {
  let cluster: Cluster;
  let load: Load;

  afterEach(async () => {
    await load.close();
    await cluster.stop();
  });

  /** Starts runs that end when the gate is opened. */
  async function begin(): Promise<{ open(): void }> {
    const gate = cluster.gate();
    load = new Load(cluster);
    load.receive();
    await Promise.all(Array.from({ length: running }, () => load.submitted({ type: 'hold', payload: gate.path })));
    await eventually(() => cluster.witness.starts().length === running, { what: 'all run' });
    return gate;
  }

  it('the worker lets them finish and loses no result', async () => {
    cluster = await Cluster.start();
    const worker = await cluster.startWorker('w1', { workThreads: running });
    const gate = await begin();
    const left = worker.stop();
    gate.open();
    expect(await left).toBe(0);
    expect(await conclude(cluster, load)).toEqual([]);
    expect(cluster.witness.starts()).toHaveLength(running);
    expect(load.results.size).toBe(running);
  });

  it('the worker aborts tasks that take too long and shuts down, and they run elsewhere', async () => {
    cluster = await Cluster.start();
    const worker = await cluster.startWorker('w1', { workThreads: running });
    const gate = await begin();
    const left = worker.stop();
    await cluster.startWorker('w2', { workThreads: running });
    expect(await left).toBe(0);
    gate.open();
    await eventually(() => cluster.witness.starts().length === 2 * running, {
      what: 'all run again',
    });
    expect(await conclude(cluster, load)).toEqual([]);
    const { admin } = cluster.tracker('a');
    for (const { instance_id: id } of load.acked.slice(0, 5)) {
      expect(await admin.attempts(id ?? '')).toMatchObject([
        { outcome: 'ATTEMPT_OUTCOME_INTERRUPTED' },
        { attempt: 2, outcome: 'ATTEMPT_OUTCOME_SUCCESS' },
      ]);
    }
  });

  it('the tracker shuts down while they run, and the restarted one receives the results', async () => {
    cluster = await Cluster.start();
    const a = cluster.tracker('a');
    await cluster.startWorker('w1', { workThreads: running });
    const gate = await begin();
    expect(await a.process.stop()).toBe(0);
    gate.open();
    await a.start();
    expect(await conclude(cluster, load)).toEqual([]);
    expect(cluster.witness.starts()).toHaveLength(running);
    expect(load.results.size).toBe(running);
    expect((await a.admin.instances()).filter(({ attempt }) => attempt !== 1)).toEqual([]);
  });
});
