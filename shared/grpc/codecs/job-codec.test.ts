import { expect, it } from 'vitest';
import { decodeJob, encodeJob } from './job-codec.ts';

it.each([[[1_000, 120_000]], [[0]]])('keeps the delays %j of a step', (delays) => {
  const job = { workflow: { steps: [{ name: 'a', job: { retry_policy: { delays } } }] } };
  expect(decodeJob(encodeJob(job))).toMatchObject(job);
});
