import { expect, it } from 'vitest';
import { notedCause } from '../../../services/task-tracker/run/noted-cause.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../shared/ids.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { planSteps } from '../../../shared/workflow/plan-steps.ts';
import { forgottenId } from '../../../services/job-tracker/core/admit/check-id.ts';
import { runElsewhere } from '../../../services/task-tracker/workflow/run-elsewhere.ts';
import type { WorkflowContext } from '../../../services/task-tracker/workflow/run-workflow.ts';

it('says that the end of a step is unknown if its job is deleted, and starts no handler', async () => {
  const call = async (_signal: AbortSignal, name: string): Promise<never> => {
    throw name === 'JobService/SubmitJobs' ? forgottenId(newId()) : new LtsError('INSTANCE_NOT_FOUND', 'gone');
  };
  const calls = { elsewhere: () => ({ call, close: async () => undefined }) };
  const { signal } = new AbortController();
  const context = { calls, attempt: 2, instanceId: newId(), dueAt: 1, root: {}, signal };
  const ship = { name: 'ship', job: { node_group: 'depot' } };
  const { message } = await runElsewhere(context as unknown as WorkflowContext, decodeJob(Buffer.alloc(0)), ship);
  expect(message).toMatch(/^its end is unknown: group depot .* may have succeeded$/);
  const refund = { name: 'refund', after: [{ step: 'ship', when: 'EDGE_WHEN_FAILURE' as const }] };
  const plan = planSteps(
    { steps: [ship, refund] },
    new Map([['ship', { end: 'FAILED', result: message, cause: notedCause(context.signal) }]]),
  );
  expect([plan.states.get('refund'), plan.failures]).toEqual(['SKIPPED', ['ship']]);
});

it('says that a step has not run if a full store refuses its first submit', async () => {
  const calls = {
    elsewhere: () => ({ call: () => Promise.reject(forgottenId(newId())), close: async () => undefined }),
  };
  const { signal } = new AbortController();
  const context = { calls, attempt: 1, instanceId: newId(), dueAt: 1, root: {}, signal };
  const ship = { name: 'ship', job: { node_group: 'depot' } };
  const { message } = await runElsewhere(context as unknown as WorkflowContext, decodeJob(Buffer.alloc(0)), ship);
  expect(message).toMatch(/^it has not run: .* group depot refuses it; retry the run$/);
  expect(notedCause(signal)).not.toBe('END_CAUSE_STEP_JOB_DELETED');
});

it('says that the end is unknown if the job is deleted while the attempt that submitted it waits', async () => {
  let submits = 0;
  const call = async (_signal: AbortSignal, name: string): Promise<unknown> => {
    if (name !== 'JobService/SubmitJobs') throw new LtsError('INSTANCE_NOT_FOUND', 'gone');
    if (submits++ > 0) throw forgottenId(newId());
    return { results: [{ outcome: 'SUBMIT_OUTCOME_ACCEPTED' }] };
  };
  const calls = { elsewhere: () => ({ call, close: async () => undefined }) };
  const { signal } = new AbortController();
  const first = { attempt: 1, log: silentLogger, idleWhen: () => undefined };
  const context = { ...first, calls, instanceId: newId(), dueAt: 1, root: {}, signal };
  const ship = { name: 'ship', job: { node_group: 'depot' } };
  const { message } = await runElsewhere(context as unknown as WorkflowContext, decodeJob(Buffer.alloc(0)), ship);
  expect([submits, notedCause(signal)]).toEqual([2, 'END_CAUSE_STEP_JOB_DELETED']);
  expect(message).toMatch(/^its end is unknown: /);
});
