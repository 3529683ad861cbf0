/** Data periods and the last runs of rare schedules, on a whole tracker. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { rerunMany } from '../../../services/job-tracker/features/reruns/rerun-many.ts';
import type { ScheduleRow } from '../../../services/job-tracker/store/schedule-store.ts';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type { RetryJobsRequest__Output } from '../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import { capabilityTags } from '../../../shared/job/job-tree.ts';
import { ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

let fixture: ScheduleFixture;
beforeEach(async () => void (fixture = await ScheduleFixture.start()));
afterEach(() => fixture.stop());

const monthly = { cron_expression: '0 0 1 * *', time_zone: 'Asia/Shanghai' };
const march = Date.parse('2020-03-01T00:00+08:00');

async function retry(id: string): Promise<string> {
  const { requestSerialize, requestDeserialize } = contract.JobService.service.RetryJobs;
  const request = requestDeserialize(requestSerialize({ node_group: 'g', instance_id: id }));
  const { answers } = await rerunMany(fixture.fixture.parts, request as RetryJobsRequest__Output);
  return answers[0]?.new_instance_id ?? '';
}

async function cancelled(id: string): Promise<string> {
  await fixture.fixture.parts.cancellation.cancel({ instance_id: id, task_id: '', node_group: 'g' });
  return id;
}

it('gives a run with a period to no worker that would ignore it', async () => {
  await fixture.cron({ ...monthly, data_period: { unit: 'MONTH' } });
  const { instanceId } = await fixture.trigger();
  expect(capabilityTags).toContain('lts.can:period');
  expect(await fixture.explain(instanceId)).toMatchObject([{ message: expect.stringContaining('period') }]);
});

it('keeps the period of a run through retries after its schedule has ended', async () => {
  await fixture.cron({ ...monthly, data_period: { unit: 'MONTH' } });
  const { instanceId } = await fixture.trigger({ scheduledTime: march });
  await fixture.control.remove(fixture.name);
  const second = await retry(await cancelled(await retry(instanceId)));
  expect(decodeJob((await fixture.instance(second)).job as Buffer).data_period).toMatchObject({
    from: Date.parse('2020-02-01T00:00+08:00'),
    until: march,
    date: '2020-02-01',
  });
});

it('keeps the period of a run in a retry after its schedule has changed', async () => {
  await fixture.cron({ ...monthly, data_period: { unit: 'MONTH' } });
  const id = await cancelled((await fixture.trigger({ scheduledTime: march })).instanceId);
  const change = { ...decodeJob(Buffer.alloc(0)), time_zone: 'UTC' };
  await fixture.control.update({ ...fixture.name, instanceId: '', fields: [], version: 0, change });
  const { job } = await fixture.instance(await retry(id));
  expect(decodeJob(job as Buffer).data_period).toMatchObject({ until: march, date: '2020-02-01' });
});

it('starts a follower with a period for the scheduled time of the run that it follows', async () => {
  await fixture.cron({ ...monthly, followers: ['mail', 'plain', 'between'] });
  await fixture.fixture.submit({ ...monthly, task_id: 'between', followers: ['mail'] });
  await fixture.fixture.submit({ ...monthly, task_id: 'mail', data_period: { unit: 'MONTH' } });
  await fixture.fixture.submit({ ...monthly, task_id: 'plain' });
  await fixture.trigger({ scheduledTime: march });
  await fixture.finish(await fixture.got(1));
  const timeOf = async (taskId: string): Promise<unknown> =>
    (await fixture.fixture.store.status.findInstance({ nodeGroup: 'g', taskId }))?.scheduledAt;
  expect([await timeOf('mail'), await timeOf('between'), await timeOf('plain')]).toEqual([march, march, fixture.now]);
});

it.each([
  ['a monthly schedule', monthly, ['SUCCEEDED', 'FAILED']],
  ['no schedule of each hour', { cron_expression: '59 * * * *' }, []],
])('keeps the last ends of %s beyond the retention', async (_name, fields, states) => {
  const { store, parts } = fixture.fixture;
  await fixture.cron(fields);
  await fixture.trigger({ scheduledTime: march });
  const failed = await fixture.finish(await fixture.got(1), 'FAILED');
  const sweepAndPurge = async (): Promise<void> => {
    await fixture.fixture.ticks(1);
    await parts.lastRuns.sweep(() => true);
    await store.purge(fixture.now + 1, 100);
  };
  await parts.lastRuns.sweep(() => true);
  await retry(failed.id);
  await fixture.fixture.ticks(1);
  await fixture.finish(await fixture.got(2));
  await sweepAndPurge();
  await sweepAndPurge();
  const change = { ...decodeJob(Buffer.alloc(0)), payload: Buffer.from('new') };
  await fixture.control.update({ ...fixture.name, instanceId: '', fields: [], version: 0, change });
  await fixture.takeOver();
  expect(await fixture.runs()).toEqual([]);
  const last = await parts.lastRuns.of((await fixture.row()) as ScheduleRow);
  expect(last.map(({ state, scheduledAt }) => [state, scheduledAt])).toEqual(states.map((state) => [state, march]));
});
