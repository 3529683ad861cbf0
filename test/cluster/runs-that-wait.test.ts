// System parts: none.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { JobClient, newId } from '../../services/job-client/index.js';
import { eventually } from '../kit/eventually.js';
import { Cluster, group } from './cluster.js';

const runners = `
import { existsSync } from 'node:fs';
const started = [];
const until = (signal) => new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
export const runners = {
  parent: async ({ job, addParts, waitForParts }) => {
    const added = await addParts(JSON.parse(job.text()));
    const { failed } = await waitForParts();
    return failed + ' of ' + added + ' failed';
  },
  good: () => undefined,
  bad: () => { throw new Error('no'); },
  slow: ({ signal }) => until(signal),
  note: ({ job }) => { started.push(job.taskId); return started.join(); },
  busy: async ({ job }) => {
    started.push(job.taskId);
    while (!existsSync(process.env.GO + job.taskId)) await new Promise((resolve) => setTimeout(resolve, 10));
  },
};`;

/** Cases that users of other systems have met: runs that wait for others, and never continue. */
describe('a run that waits for others', () => {
  let cluster: Cluster;
  let client: JobClient;

  beforeAll(async () => {
    cluster = await Cluster.start({ graceMs: 1_000 });
    const module = join(cluster.folder, 'runners.mjs');
    writeFileSync(module, runners);
    await cluster.startWorker('w', { workThreads: 1, runners: module, env: { GO: join(cluster.folder, 'go-') } });
    client = new JobClient({ trackers: cluster.addresses, submitTimeout: 60_000 });
  });
  afterAll(async () => {
    await client.close();
    await cluster.stop();
  });

  /** Finds a part of a run once it is in a state. */
  const partIn = async (run: string, name: string, state: 'WAITING' | 'READY' | 'EXECUTING'): Promise<string> => {
    const { instances } = await client.list({ parent: run, states: [state] });
    return instances.find(({ job }) => job?.task_id === name)?.instance_id ?? '';
  };
  const parent = (name: string, parts: object[]): Parameters<JobClient['run']>[0] => ({
    ...{ task_id: name, node_group: group, type: 'parent', payload: JSON.stringify(parts) },
  });

  it('goes on after each way in which a part can end', async () => {
    const id = newId();
    const waits = client.run({
      ...parent('ends', [
        { name: 'cancelled', type: 'slow', trigger_time: Date.now() + 3_600_000 },
        { name: 'good', type: 'good' },
        { name: 'bad', type: 'bad' },
        { name: 'again', type: 'bad', max_retry_times: 1, retry_policy: { delay: 10 } },
        { name: 'too-slow', type: 'slow', execution_timeout: 50 },
      ]),
      instance_id: id,
    });
    await eventually(async () => (await partIn(id, 'cancelled', 'WAITING')) !== '');
    await client.cancel({ instance_id: await partIn(id, 'cancelled', 'WAITING'), node_group: group });
    expect((await waits).message).toBe('4 of 5 failed');
  });

  it('has many short parts', async () => {
    const many = Array.from({ length: 300 }, () => ({ type: 'good' }));
    expect((await client.run(parent('many', many))).message).toBe('0 of 300 failed');
  });

  it('does not queue again behind what has come since it began', async () => {
    const steps = [
      { name: 'first', job: { type: 'busy' } },
      { name: 'second', job: { type: 'note' }, after: ['first'] },
    ];
    const id = newId();
    const flow = { task_id: 'flow', node_group: group, instance_id: id, workflow: { steps } };
    const result = client.run(flow as Parameters<JobClient['run']>[0]);
    await eventually(async () => (await partIn(id, 'first', 'EXECUTING')) !== '');
    await client.submitMany(
      Array.from({ length: 20 }, (_, i) => ({ task_id: `later-${i}`, node_group: group, type: 'busy' })),
    );
    const goOn = (name: string): void => writeFileSync(join(cluster.folder, `go-${name}`), '');
    goOn('first');
    // The slot is free until it is decided what follows.
    await eventually(async () => (await partIn(id, 'second', 'READY')) !== '');
    goOn('later-0');
    expect((await result).message).toBe('first,later-0,second');
  });
});
