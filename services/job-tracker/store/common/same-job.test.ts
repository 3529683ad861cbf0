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

it.each([
  [{ limit_key: 'k' }, {}],
  [
    { workflow: { steps: [{ name: 's', job: { limit_key: 'k' } }] } },
    { workflow: { steps: [{ name: 's', job: {} }] } },
  ],
])('a step is the same without its keys only if a worker of 0.25.0 has removed them: %#', (keyed, keyless) => {
  const [former, present] = [{ under_key: true }, { under_key: true, key_depth: 1 }];
  const step = alone({ ...keyed, root_run: present });
  expect(sameJob(alone({ ...keyless, root_run: former }), step)).toBe(true);
  expect(sameJob(step, alone({ ...keyless, root_run: former }))).toBe(true);
  expect(sameJob(step, alone({ ...keyless, root_run: present }))).toBe(false);
});
