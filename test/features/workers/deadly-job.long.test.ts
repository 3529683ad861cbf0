import { afterEach, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import type { ServiceProcess } from '../../kit/service-process.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

describe('a job kills every worker it meets', () => {
  let cluster: Cluster;
  let load: Load;

  afterEach(async () => {
    await load.close();
    await cluster.stop();
  });

  it('the job ends as LOST after max_lost attempts, and the other jobs succeed', async () => {
    cluster = await Cluster.start({ graceMs: 1_000 });
    const { admin } = cluster.tracker('a');
    const workers = new Map<string, ServiceProcess>();
    for (const name of ['w1', 'w2']) workers.set(name, await cluster.startWorker(name));
    await cluster.workersConnected(2);
    load = new Load(cluster);
    load.receive();
    // Jobs that run on the same worker are lost with it, too.
    load.start(40, () => ({ max_lost: 10 }));
    /** Restarts each worker that has died, like a service manager. */
    const ended = async (id: string): Promise<string> => {
      const check = async (): Promise<boolean> => {
        for (const [name, worker] of workers)
          if (worker.ended !== undefined) workers.set(name, await cluster.startWorker(name));
        return load.results.has(id);
      };
      await eventually(check, { everyMs: 50, what: 'the deadly job has ended' });
      return id;
    };
    // One after the other, or one could kill the worker of the other before that has started.
    const crash = { type: 'crash', priority: 1 };
    const deadly = await ended(await load.submitted({ ...crash, task_id: 'deadly', max_lost: 3 }));
    const once = await ended(await load.submitted({ ...crash, task_id: 'deadly-once', on_worker_loss: 'FAIL' }));
    await eventually(() => load.results.size > 100, { what: 'the others go on' });

    expect(await conclude(cluster, load)).toEqual([]);
    expect(await admin.instance(deadly)).toMatchObject({ state: 'INSTANCE_STATE_LOST', attempt: 3, lost_times: 3 });
    expect(await admin.instance(once)).toMatchObject({ state: 'INSTANCE_STATE_LOST', attempt: 1 });
    expect(cluster.witness.starts('deadly')).toHaveLength(3);
    expect(cluster.witness.starts('deadly-once')).toHaveLength(1);
    const others = (await admin.instances()).filter(({ job }) => job?.type === 'quick');
    expect(others.length).toBeGreaterThan(90);
    expect(others.filter(({ state }) => state !== 'INSTANCE_STATE_SUCCEEDED')).toEqual([]);
  });
});
