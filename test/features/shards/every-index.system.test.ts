/** A broadcast runs every index, unless its work belongs to one machine. */
import { expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { Outcome } from '../../../services/task-tracker/index.ts';
import { scene } from '../../harness/played/scene.ts';

const name = { task_id: 't', node_group: 'm' };
const broadcast = (more = {}) => ({ type: 'sweep', sharding: { broadcast: true, max_parallel: 1, ...more } });
const yearly = { ...name, cron_expression: '0 0 1 6 *' };

/** Starts a job on two workers, of which the second leaves before its shard starts. Returns the indexes that ran. */
async function sweptBy(job: Partial<JobInput>): Promise<string[]> {
  const { lts, effects, startWorker, submit } = await scene((done) => ({
    sweep: ({ shard, attempt }) =>
      shard.index === 0 && attempt === 1 ? Outcome.sleep('1m') : void done.push(`${shard.index}/${shard.count}`),
  }));
  await startWorker('m', 'a');
  const leaving = await startWorker('m', 'b');
  await lts.advance('1m');
  await submit({ ...name, ...job });
  if (job.cron_expression) await lts.client.schedules.trigger(name);
  await lts.advance('10s');
  await leaving.drain();
  await lts.advance('10m');
  return effects;
}

it.each<[string, Partial<JobInput>]>([
  ['a job', broadcast()],
  ['a step', { workflow: { steps: [{ name: 's', job: broadcast() }] } }],
  ['a schedule', { ...yearly, ...broadcast() }],
])('%s sweeps all rows although a worker leaves', async (_, job) => {
  expect(await sweptBy(job)).toEqual(['0/2', '1/2']);
});

it('the clean-up of a machine that has left is skipped, and not done twice on another', async () => {
  expect(await sweptBy(broadcast({ every_index: false }))).toEqual(['0/2']);
});

it('an at-most-once broadcast must say which it is', async () => {
  await expect(sweptBy({ ...broadcast(), on_worker_loss: 'FAIL' })).rejects.toThrow('needs sharding.every_index');
  expect(await sweptBy({ ...broadcast({ every_index: false }), on_worker_loss: 'FAIL' })).toEqual(['0/2']);
});

it('a broadcast that is put or applied again is unchanged, and the default returns without the option', async () => {
  const { client } = (await scene()).lts;
  const job = { ...yearly, ...broadcast() };
  await client.schedules.put({ ...yearly, ...broadcast({ every_index: false }) });
  await client.schedules.put(job);
  expect((await client.schedules.get(name)).job?.sharding?.every_index).toBe(true);
  expect((await client.schedules.put(job)).outcome).toBe('DEFINITION_OUTCOME_UNCHANGED');
  await client.apply({ owner: 'o', revision: 1, jobs: [job] });
  expect((await client.apply({ owner: 'o', revision: 2, jobs: [job], keep_edits: true })).changes).toMatchObject([
    { outcome: 'DEFINITION_OUTCOME_UNCHANGED', kept_fields: [] },
  ]);
});
