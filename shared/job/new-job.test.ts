import { expect, it } from 'vitest';
import { checkJob } from './check-job.ts';
import { decodeJob, encodeJob } from '../grpc/codecs/job-codec.ts';
import type { NewJob } from './new-job.ts';

const given: string | undefined = undefined;

/** The compiler checks that these are jobs, and the test that they are accepted. */
const jobs: Record<string, NewJob> = {
  'members without a value': { task_id: 't', node_group: 'g', payload: given, trigger_time: given },
  'short names in steps': {
    task_id: 't',
    node_group: 'g',
    workflow: {
      on_failure: 'STOP',
      steps: [
        { name: 'load', job: { type: 'load', payload: 'all', retry_policy: { law: 'FIXED', delay: 1_000 } } },
        { name: 'cut', job: { sharding: { count: 2, allocation: 'AVERAGE' } }, after: 'load' },
        { name: 'undo', job: { placement: { order: 'TURN' } }, after: ['load', { step: 'cut', when: 'FAILURE' }] },
      ],
    },
  },
};

it.each(Object.entries(jobs))('a program can submit %s, and what it has read again', (_, job) => {
  const read = decodeJob(encodeJob(checkJob(job)));
  const again: NewJob = { ...read, task_id: 'copy' };
  expect(decodeJob(encodeJob(checkJob(again)))).toEqual({ ...read, task_id: 'copy' });
});
