// System parts: postgres.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';

it.each(storesFor('sqlite'))(
  'a cancel handler runs once, between the parts and the next run, although worker and tracker are killed, on %s',
  async (store) => {
    const cluster = await Cluster.start({ store, graceMs: 3_000 });
    onTestFinished(() => cluster.stop());
    const client = new JobClient({ trackers: cluster.addresses, log: silentLogger, submitTimeout: 120_000 });
    onTestFinished(() => client.close());
    const file = join(cluster.folder, 'effects');
    writeFileSync(file, '');
    const effects = (): string[] => readFileSync(file, 'utf8').split('\n').slice(0, -1);
    const noted = (line: string): Promise<boolean> => eventually(() => effects().includes(line), { what: line });
    const options = { runners: join(import.meta.dirname, 'vm-runners.js'), env: { EFFECTS: file } };
    const submit = async (name: string): Promise<string> =>
      (await client.submit({ node_group: group, task_id: 'tenant', type: 'vm', payload: `"${name}"` })).instance_id;
    const killTracker = (): Promise<void> =>
      cluster
        .tracker('a')
        .kill()
        .then(() => cluster.tracker('a').start());

    const worker = await cluster.startWorker('w1', options);
    const first = await submit('first');
    await noted('copy');
    await client.cancel(first);
    const second = await submit('second');
    worker.kill();
    await worker.exited();
    await killTracker();
    await cluster.startWorker('w2', options);
    await noted('delete vm-first');
    await killTracker();
    const waits = async (): Promise<boolean> =>
      JSON.stringify(await client.explain(second)).includes(`cancel:${first}`);
    await eventually(waits, { what: 'the new owner holds the next run', everyMs: 100 });
    writeFileSync(`${file}.delete`, '');

    expect((await client.wait(second)).state).toBe('INSTANCE_STATE_SUCCEEDED');
    expect(effects()).toEqual(['create first', 'copy', 'delete vm-first', 'deleted', 'create second']);
  },
);
