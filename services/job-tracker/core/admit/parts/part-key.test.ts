import { expect, it } from 'vitest';
import { decodeJob, encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { RootRun } from '../../../../../shared/grpc/generated/lts/v1/RootRun.ts';
import { newId } from '../../../../../shared/ids.ts';
import { policyOf } from '../run-policy.ts';
import { keyBelow, withKeyDepth } from './part-key.ts';

it.each<[string, string | undefined, RootRun | undefined, string]>([
  ['under a run without a key', undefined, {}, 'k'],
  ['at the depth that its worker names', 'k', { under_key: true, key_depth: 1 }, '^1^k'],
  ['behind a step without a key', '~k', { under_key: true, key_depth: 2 }, '^2^k'],
  ['whose worker has copied the root run', 'k', {}, '^1^k'],
  ['whose worker has copied the depth', '^1^k', { under_key: true, key_depth: 1 }, '^2^k'],
  ['whose worker names no root run', 'k', undefined, '~k'],
  ['below a worker of 0.25.0', undefined, { under_key: true }, '~k'],
  ['beyond the counted depths', '^8^k', { under_key: true, key_depth: 9 }, '~k'],
])('a step %s never gets the counter of a run around it', (_case, runKey, root, expected) => {
  const bytes = encodeJob({
    ...{ task_id: 's', node_group: 'g', limit_key: 'k', parent: { instance_id: newId(), step: true } },
    ...(root && { root_run: { task_id: 't', ...root } }),
  });
  const part = withKeyDepth({ job: decodeJob(bytes), bytes }, runKey);
  expect(keyBelow(runKey, policyOf(part.job).limitKey)).toBe(expected);
  expect(decodeJob(part.bytes).root_run).toEqual(part.job.root_run);
});
