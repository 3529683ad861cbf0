/** A run has a step or part in another group, and one of the two groups is paused for a long time. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Runner } from '../../../services/task-tracker/index.ts';
import { derivedId, timeOfId } from '../../../shared/ids.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Payouts, type RunnersOf, task } from '../../harness/played/payouts.ts';
import { retentionMs } from '../../harness/played/played-tracker.ts';
import { minuteMs } from '../../harness/played/stage.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { flow, type Job, step } from '../reruns/billing.ts';

const shipping = { type: 'pay', payload: 'ship', node_group: 'far' };
const workflow = flow(step('charge', [], { type: 'charge' }), step('ship', ['charge'], shipping));

function setPaused({ stage }: Payouts, node_group: string, paused: boolean): Promise<unknown> {
  return stage.client.limits.setGroup({ node_group, paused });
}

/** Starts workers for the groups a and far. Their runners pause a group before they charge. */
async function startBank(pausedGroup: string, postgresUrl?: string): Promise<Payouts> {
  const runnersOf: RunnersOf = (pay) => {
    const charge = (): Promise<void> => setPaused(bank, pausedGroup, true).then(() => pay('charge'));
    const order: Runner = async ({ runParts }) => {
      await charge();
      await runParts('shipping', [{ name: 'ship', ...shipping, as_job: true }]);
    };
    return { charge, order };
  };
  const bank: Payouts = await Payouts.start(runnersOf, postgresUrl);
  await bank.startWorker();
  await bank.startWorker([], 'far');
  return bank;
}

/** Lets more time than the retention pass, and deletes what is too old. */
async function outlastRetention({ stage }: Payouts): Promise<void> {
  await stage.advance(2 * retentionMs);
  // By the real clock, the store would take all played times for those of a wrong clock, and delete too much.
  const now = vi.spyOn(systemClock, 'now').mockReturnValue(stage.clock.now());
  await stage.purge().finally(() => now.mockRestore());
}

async function resume(bank: Payouts, group: string): Promise<void> {
  await bank.stage.during(setPaused(bank, group, false));
  await bank.stage.advance(minuteMs);
}

it.each<[string, string, Job]>([
  ['step', 'a', workflow],
  ['step', 'far', workflow],
  ['step of a nested workflow', 'a', flow(step('inner', [], workflow))],
  ['part', 'a', { type: 'order' }],
])('runs a %s once if group %s is paused for longer than the retention', async (_, group, job) => {
  const bank = await startBank(group);
  const id = await bank.run(job);
  await outlastRetention(bank);
  expect(bank.paid).toEqual(['charge']);
  await resume(bank, group);
  expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['charge', 'ship']]);
});

it('does the same on PostgreSQL, which files a run under the time of its id', async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const bank = await startBank('a', postgres.url);
  const id = await bank.run(workflow);
  await outlastRetention(bank);
  await resume(bank, 'a');
  expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['charge', 'ship']]);
});

it('runs a step once that was retried within its workflow at the start of such a pause', async () => {
  const bank = await startBank('a');
  bank.broken.add('ship');
  const id = await bank.run({ workflow: { steps: [step('ship', [], shipping)], on_failure: 'HOLD' } });
  bank.repair();
  await bank.stage.during(setPaused(bank, 'a', true));
  await bank.stage.during(bank.stage.client.workflows.retryStep(task, 'ship'));
  await outlastRetention(bank);
  expect(bank.paid).toEqual([]);
  await resume(bank, 'a');
  expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['ship']]);
});

it("refuses other old ids for the step's task, and its own id once its first attempt is too old", async () => {
  const bank = await startBank('a');
  const { client } = bank.stage;
  const jobOfStep = { task_id: `${await bank.run(workflow)}/ship`, node_group: 'far' };
  await outlastRetention(bank);
  await bank.stage.during(setPaused(bank, 'far', true));
  await resume(bank, 'a');
  const { instance_id: id } = await bank.stage.during(client.get(jobOfStep));
  const submit = (instance_id: string): Promise<unknown> =>
    bank.stage.during(client.submit({ ...shipping, ...jobOfStep, instance_id }));
  await expect(submit(derivedId('another job', timeOfId(id)))).rejects.toThrow('older than the retention');
  await outlastRetention(bank);
  await expect(submit(id)).rejects.toThrow('older than the retention');
  await resume(bank, 'far');
  expect(bank.paid).toEqual(['charge', 'ship']);
});
