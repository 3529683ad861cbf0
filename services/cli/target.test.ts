import { expect, it, onTestFinished } from 'vitest';
import { parseAddress } from '../../shared/config/address.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { rejectedResult } from '../../shared/grpc/submit-refusal.ts';
import { FakeTrackerForClients } from '../../test/kit/fake-tracker-for-clients.ts';
import { createSchedules } from './commands/crontab/store-entries.ts';
import { Target } from './target.ts';

async function start(): Promise<[FakeTrackerForClients, Target]> {
  const tracker = await new FakeTrackerForClients().start();
  const target = new Target(parseAddress(tracker.address) ?? { host: '', port: 0 }, 120_000);
  onTestFinished(() => {
    target.close();
    tracker.stop();
  });
  return [tracker, target];
}

const notOwner = (owner: string): object => ({ outcome: 'SUBMIT_OUTCOME_NOT_OWNER', reason: 'NOT_OWNER', owner });

it.each(['LOADING', 'NOT_OWNER'] as const)('waits for a tracker that says %s just after its start', async (reason) => {
  const [tracker, target] = await start();
  tracker.onCancel = () => {
    if (tracker.cancels.length === 1) throw new LtsError(reason, 'not yet');
    return { instance_count: 1 };
  };
  expect(await target.call('JobService/CancelJob', {})).toMatchObject({
    instance_count: 1,
  });
});

it('sends each job of a batch to its owner, and again while that is loading', async () => {
  const [[first, target], [second]] = [await start(), await start()];
  first.onJob = ({ node_group: group }) => (group === 'far' ? notOwner(second.address) : undefined);
  second.onJob = () => (second.calls.length === 1 ? rejectedResult('', { reason: 'LOADING', message: '' }) : undefined);
  const jobs = ['far', 'near', 'far'].map((group, at) => ({ node_group: group, instance_id: `id-${at}` }));
  expect(await target.submit(jobs)).toMatchObject(
    jobs.map(({ instance_id }) => ({ instance_id, outcome: 'SUBMIT_OUTCOME_ACCEPTED' })),
  );
  expect([first.calls.length, second.calls.map((call) => call.length)]).toEqual([1, [2, 2]]);
});

it('does not take a schedule for made that no tracker owns', async () => {
  const [tracker, target] = await start();
  tracker.onJob = () => notOwner('');
  expect(await createSchedules([{ node_group: 'g' }], target)).toMatchObject([{ reason: 'NOT_OWNER' }]);
});

it("shows a server's own reason for a timeout", async () => {
  const [tracker, target] = await start();
  tracker.onCancel = () => {
    throw new LtsError('DEADLINE_PASSED', 'tracker-2 did not answer in time');
  };
  await expect(target.call('JobService/CancelJob', {})).rejects.toThrow('tracker-2 did not answer in time');
});
