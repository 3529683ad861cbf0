import { expect, it, onTestFinished } from 'vitest';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../shared/errors/reasons.ts';
import { rejectedResult } from '../../../shared/grpc/submit-refusal.ts';
import { FakeTrackerForClients } from '../../../test/kit/fake-tracker-for-clients.ts';
import { lastingPort } from '../../../test/kit/ports.ts';
import { JobClient } from '../job-client.ts';

const job = { task_id: 't', node_group: 'g' };

function connect(address: string, submitTimeout: number): JobClient {
  const client = new JobClient({ trackers: [address], submitTimeout });
  onTestFinished(() => client.close());
  return client;
}

async function start(submitTimeout = 60_000): Promise<{ tracker: FakeTrackerForClients; client: JobClient }> {
  const tracker = await new FakeTrackerForClients().start();
  onTestFinished(() => tracker.stop());
  return { tracker, client: connect(tracker.address, submitTimeout) };
}

it('marks a job after a try without an answer', async () => {
  const { tracker, client } = await start(300);
  tracker.onCall = () => new Promise(() => undefined);
  const [result] = await client.submitMany([job]);
  expect(result).toMatchObject({ outcome: 'SUBMIT_OUTCOME_REJECTED', may_be_stored: true, may_repeat: true });
  await expect(client.submit({ ...job, instance_id: result?.instance_id ?? '' })).rejects.toMatchObject({
    reason: 'DEADLINE_PASSED',
    mayBeStored: true,
    instanceId: result?.instance_id,
  });
});

it('does not mark a job that was never sent', async () => {
  const client = connect(`127.0.0.1:${await lastingPort()}`, 300);
  // On a busy machine the first try can time out before its connection is refused.
  await expect
    .poll(() => client.submitMany([job]), { timeout: 120_000 })
    .toMatchObject([{ reason: 'NO_TRACKER', may_be_stored: false, may_repeat: true }]);
});

it.each<[Reason, boolean]>([
  ['BACKLOG_FULL', true],
  ['DISK_LOW', true],
  ['INSTANCE_ID_CONFLICT', false],
])('does not mark a job that is refused with %s', async (reason, mayRepeat) => {
  const { tracker, client } = await start();
  tracker.onJob = ({ instance_id: id }) => rejectedResult(id, { reason, message: '' });
  expect(await client.submitMany([job])).toMatchObject([{ reason, may_be_stored: false, may_repeat: mayRepeat }]);
});

it.each<[string, object, Reason, boolean]>([
  ['a commit of unknown outcome', { may_be_stored: true, may_repeat: true }, 'DISK_LOW', true],
  ['a commit of unknown outcome', { may_be_stored: true, may_repeat: true }, 'TOKEN_INVALID', true],
  ['a commit that was rolled back', { may_repeat: true }, 'DISK_LOW', false],
])('after %s (%j) and then %s, the mark is %s', async (_, marks, reason, isMarked) => {
  const { tracker, client } = await start();
  tracker.onJob = () => ({ outcome: 'SUBMIT_OUTCOME_REJECTED', reason: 'STORE_FAILED', ...marks });
  tracker.onCall = () => {
    if (tracker.calls.length > 1) throw new LtsError(reason, 'no');
  };
  expect(await client.submitMany([job])).toMatchObject([{ reason, may_be_stored: isMarked }]);
});
