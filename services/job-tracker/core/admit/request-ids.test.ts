import { expect, it } from 'vitest';
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { SubmitResult } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { RequestRow } from '../../store/request-store.ts';
import type { KnownState } from '../../store/status-store.ts';
import { RequestIds } from './request-ids.ts';
import { contentHashOf, requestKeyOf } from './request-key.ts';

const requested = encodeJob({ task_id: 'requested', node_group: 'g', request_id: 'r' });

/** Fails for other ids, so that a fresh submit cannot read a state. */
async function findStates(ids: readonly string[]): Promise<KnownState[]> {
  expect(ids).toEqual(['first']);
  return [{ id: 'first', nodeGroup: 'g', createdAt: 1, state: 'READY' }];
}

function requestIds(findRequests: () => Promise<RequestRow[]>, admit: (task: string) => SubmitResult): RequestIds {
  return new RequestIds({
    admission: { submit: (jobs) => Promise.resolve(jobs.map((job) => admit(decodeJob(job).task_id))) },
    ownership: { serving: true, requireAccepting: () => undefined },
    store: { status: { findRequests, findStates, findLiveTasks: () => Promise.resolve([]) } },
  });
}

it('a slow read holds the later jobs of its group, and no others', async () => {
  const admitted: string[] = [];
  let answer: (rows: RequestRow[]) => void = () => undefined;
  const read = new Promise<RequestRow[]>((resolve) => (answer = resolve));
  const ids = requestIds(
    () => read,
    (task) => ({ code: admitted.push(task) }),
  );
  const held = [requested, encodeJob({ task_id: 'later', node_group: 'g' })].map((job) => ids.submit([job], false));
  await ids.submit([encodeJob({ task_id: 'elsewhere', node_group: 'other' })], false);
  answer([]);
  await Promise.all(held);
  expect(admitted).toEqual(['elsewhere', 'requested', 'later']);
});

it('answers with the run that another owner has stored since the read', async () => {
  const key = { key: requestKeyOf('g', 'r'), content: contentHashOf(decodeJob(requested)) };
  const reads: RequestRow[][] = [[], [{ ...key, id: 'first', type: 'default', first: 'accepted', existingId: '' }]];
  const ids = requestIds(
    () => Promise.resolve(reads.shift() ?? []),
    () => ({ outcome: 'SUBMIT_OUTCOME_REJECTED', reason: 'INVALID_ARGUMENT' }),
  );
  expect(await ids.submit([requested], false)).toEqual([
    { instance_id: 'first', outcome: 'SUBMIT_OUTCOME_ACCEPTED', resent: true, first_run_state: 'INSTANCE_STATE_READY' },
  ]);
});

it('the stored key is the start of what sha256sum prints for group, line break and id', () => {
  expect(requestKeyOf('g', 'r').replaceAll('-', '')).toBe('da1f8a639daa7a32dabfcfc701065532');
});
