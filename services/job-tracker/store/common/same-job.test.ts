import { expect, it } from 'vitest';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { sameJob } from './same-job.ts';

const alone = (job: Job): Buffer => encodeJob({ ...job, task_id: 't' });
const asStep = (job: Job): Buffer => alone({ workflow: { steps: [{ name: 'step', job }] } });

it.each([alone, asStep])('a job is the same if a newer library sends it again with whole_payload: %#', (encode) => {
  const job = { type: 'bill', payload: Buffer.from('{"id":1}') };
  expect(sameJob(encode(job), encode({ ...job, whole_payload: true }))).toBe(true);
  expect(sameJob(encode(job), encode({ ...job, payload: Buffer.from('{"id":2}') }))).toBe(false);
});
