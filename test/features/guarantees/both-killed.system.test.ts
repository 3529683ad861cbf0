import { afterEach, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

const graceMs = 3_000;

describe('worker and tracker are killed while jobs run, and the worker does not come back', () => {
  let cluster: Cluster;
  let load: Load;

  afterEach(async () => {
    await load.close();
    await cluster.stop();
  });

  it('the jobs do not stay EXECUTING: they run elsewhere once the restarted tracker has missed the worker for its grace time', async () => {
    cluster = await Cluster.start({ graceMs });
    const a = cluster.tracker('a');
    const worker = await cluster.startWorker('w1');
    load = new Load(cluster);
    load.receive();
    const gate = cluster.gate();
    const ids = await Promise.all(
      Array.from({ length: 4 }, () => load.submitted({ type: 'hold', payload: gate.path })),
    );
    await eventually(() => cluster.witness.starts().length === 4, { what: 'all run' });
    worker.kill();
    await a.kill();
    await worker.exited();
    gate.open();

    await a.start();
    await a.owns();
    await cluster.startWorker('w2');
    await eventually(() => cluster.witness.starts().length === 8, { what: 'all run again' });
    expect(await conclude(cluster, load)).toEqual([]);
    for (const id of ids)
      expect(await a.admin.attempts(id)).toMatchObject([
        { task_tracker: 'w1', outcome: 'ATTEMPT_OUTCOME_LOST' },
        { attempt: 2, task_tracker: 'w2', outcome: 'ATTEMPT_OUTCOME_SUCCESS' },
      ]);
  });
});
