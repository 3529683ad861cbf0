import { afterEach, beforeEach, expect, it } from 'vitest';
import { type RerunPage, rerunMany } from '../../../services/job-tracker/features/reruns/rerun-many.ts';
import type { InstanceRow } from '../../../services/job-tracker/store/status-store.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type {
  RetryJobsRequest,
  RetryJobsRequest__Output,
} from '../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

let fixture: ScheduleFixture;

beforeEach(async () => {
  fixture = await ScheduleFixture.start();
});

afterEach(async () => {
  await fixture.stop();
});

const { requestSerialize, requestDeserialize } = contract.JobService.service.RetryJobs;
const retry = (request: RetryJobsRequest): Promise<RerunPage> =>
  rerunMany(
    fixture.fixture.parts,
    requestDeserialize(requestSerialize({ node_group: 'g', ...request })) as RetryJobsRequest__Output,
  );
const payloadOf = ({ job }: InstanceRow): string => decodeJob(job ?? Buffer.alloc(0)).payload.toString();

it('a retry repeats a scheduled time with its parameters, unless that has run by hand since', async () => {
  await fixture.cron({ payload: 'old' });
  const first = await fixture.finish(await fixture.got(1), 'FAILED');
  const second = await fixture.finish(await fixture.got(2), 'FAILED');
  await fixture.control.suspend(fixture.name);
  const byHand = await fixture.trigger({ scheduledTime: first.scheduledAt });
  expect(await fixture.got(3)).toBe(byHand.instanceId);
  await fixture.finish(byHand.instanceId);
  await fixture.control.update({
    ...{ ...fixture.name, instanceId: '', fields: [], version: 0 },
    change: { ...decodeJob(Buffer.alloc(0)), payload: Buffer.from('new') },
  });

  const { answers, skipped } = await retry({ states: ['INSTANCE_STATE_FAILED'] });
  expect([answers.map(({ row }) => row.id), skipped]).toEqual([[second.id], 1]);
  const again = await fixture.instance(await fixture.got(4));
  expect([again.id, again.scheduledAt, payloadOf(again)]).toEqual([
    answers[0]?.new_instance_id,
    second.scheduledAt,
    'old',
  ]);
  await fixture.finish(again.id);
  expect(await retry({ states: ['INSTANCE_STATE_FAILED'] })).toMatchObject({ answers: [], skipped: 2 });
});

it('a retry runs a discarded time with the job of its schedule, and is refused when that is gone', async () => {
  await fixture.cron({ payload: 'old' });
  const first = await fixture.got(1);
  await fixture.until(
    async () => (await fixture.states()).filter((state) => state === 'DISCARDED').length === 2,
    'two go',
  );
  const [, discarded, other] = await fixture.runs();
  await fixture.control.suspend(fixture.name);
  await fixture.finish(first);
  const { answers } = await retry({ instance_id: discarded?.id ?? '' });
  expect(answers).toMatchObject([{ outcome: 'RETRY_OUTCOME_ACCEPTED' }]);
  const run = await fixture.instance(await fixture.got(2));
  expect([run.scheduledAt, payloadOf(run)]).toEqual([discarded?.scheduledAt, 'old']);
  await fixture.finish(run.id);
  await fixture.control.remove(fixture.name);
  await expect(retry({ instance_id: other?.id ?? '' })).rejects.toMatchObject({ reason: 'NOT_FOUND' });
});
