import { expect, it } from 'vitest';
import type { Job, Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { checkJob } from '../../../../shared/job/check-job.ts';
import { placementOf } from './placement-of.ts';

const paying: Job = { secrets: ['pay'], script: { program: 'sh', environment: { A: '{{secret.pay}}' } } };
const around = (job: Job): Job => ({ workflow: { steps: [{ name: 'a', job }] } });
const decoded = (job: Job): Job__Output => decodeJob(encodeJob(checkJob({ task_id: 't', node_group: 'g', ...job })));

it.each<[string, Job, string[]]>([
  ['a job', { ...paying, placement: { tags: ['gpu'] } }, ['gpu', 'lts.can:secrets', 'lts.secret:pay']],
  ['a job that is cut into shards', { ...paying, sharding: { count: 2 } }, ['lts.can:secrets']],
  ['a workflow around a step', around(around({ ...paying, node_group: 'far' })), ['lts.can:secrets']],
])('%s with a secret goes to no worker that would drop it', (_what, job, tags) => {
  expect(placementOf(decoded(job))?.tags).toEqual(tags);
});

it.each<[Job, string]>([
  [{ stream: { pause: 0 } }, 'lts.can:stream'],
  [{ sharding: { loads: [2], allocation: 'SHARD_ALLOCATION_BALANCED' } }, 'lts.can:allocation'],
  [{ sharding: { allocation: 'SHARD_ALLOCATION_CUSTOM' } }, 'lts.can:allocation'],
  [{ script: { program: 'sh', archive_url: 'http://127.0.0.1/a', archive_sha256: 'a'.repeat(64) } }, 'lts.can:archive'],
])('%j goes to no worker of 0.22.0', (job, tag) => {
  for (const each of [job, around(job)]) {
    expect(placementOf(decoded(each))?.tags).toEqual([tag]);
  }
});

it('a request id needs no newer worker', () => {
  expect(placementOf(decoded({ request_id: 'r' }))).toBeUndefined();
});
