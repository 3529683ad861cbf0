import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { toLtsError } from '../../../shared/errors/lts-error.ts';
import { eventually } from '../../kit/eventually.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';
import { runners, step } from './workflow-runners.ts';

/** The retention is a minute, and PostgreSQL deletes whole minutes. */
const timeoutMs = 900_000;

let cluster: Cluster | undefined;
let client: JobClient | undefined;
afterEach(async () => {
  await client?.close();
  await cluster?.stop();
});

it.each(['sqlite', 'postgres'] as const)(
  'goes on with a workflow that takes longer than the retention, although its worker is lost, on %s',
  async (store) => {
    cluster = await Cluster.start({ store, graceMs: 1_000, trackerEnv: () => ({ LTS_RETENTION: '1m' }) });
    const { folder, addresses } = cluster;
    const [notes, go, module] = ['notes', 'go', 'runners.mjs'].map((name) => join(folder, name)) as [
      string,
      string,
      string,
    ];
    writeFileSync(module, runners);
    const started = (): string[] => (existsSync(notes) ? readFileSync(notes, 'utf8').split('\n').slice(0, -1) : []);
    for (const name of ['w1', 'w2'])
      await cluster.startWorker(name, { workThreads: 4, runners: module, env: { NOTES: notes, GO: go } });
    client = new JobClient({ trackers: addresses, submitTimeout: 60_000 });
    const { instance_id } = await client.submit({
      task_id: 'lasting',
      node_group: group,
      payload: 'Monday',
      workflow: {
        steps: [
          step('load'),
          step('map', ['load']),
          { name: 'cut', job: { type: 'cut', sharding: { count: 2 } }, after: ['load', 'map'] },
          step('sum', ['cut', 'map']),
        ],
      },
    } as Parameters<JobClient['submit']>[0]);
    await eventually(() => started().includes('cut 1 3'));
    const { instance_id: later } = await client.run({ task_id: 'later', node_group: group, type: 'load' });
    const isGone = (): Promise<boolean> =>
      (client as JobClient).get({ instance_id: later }).then(
        () => false,
        (error: unknown) => toLtsError(error).reason === 'INSTANCE_NOT_FOUND',
      );
    await eventually(isGone, { timeoutMs, everyMs: 1_000, what: 'a job that ended later is deleted' });

    // The worker of the workflow is lost. The next one reads the steps.
    const { task_tracker: runs } = await client.get({ instance_id });
    cluster.workers[runs === 'w1' ? 0 : 1]?.kill();
    writeFileSync(go, '');
    const ended = async (): Promise<string> => {
      const { state, message } = await (client as JobClient).get({ instance_id });
      return `${state} ${message}`;
    };
    await eventually(async () => /SUCCEEDED|FAILED/.test(await ended()), { timeoutMs, everyMs: 200 });
    expect(await ended()).toBe('INSTANCE_STATE_SUCCEEDED cut=2 of 2 shards succeeded,map=5');
    expect(started().filter((line) => line === 'load' || line === 'map')).toEqual(['load', 'map', 'load']);
  },
);
