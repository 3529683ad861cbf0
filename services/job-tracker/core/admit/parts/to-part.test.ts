import { describe, expect, it } from 'vitest';
import type { Job } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { decodeJob, encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../../../shared/ids.ts';
import { readJob } from '../../../../../shared/job/read-job.ts';
import type { Execution, OwnedGroups } from '../../queue/owned-groups.ts';
import type { Admit } from '../../../store/transitions.ts';
import { toPart } from './to-part.ts';

const runId = newId();
const run = {
  id: runId,
  nodeGroup: 'g',
  fence: 7,
  finishing: false,
  cancelling: false,
  priority: 100,
  policy: {},
  worker: { nodeId: 'a', incarnation: newId() },
};

/** Adds a part by the attempt with this fencing token, while these runs go on. */
function add(part: Job, fence: number, ...runs: object[]): Admit {
  const executions = new Map(runs.map((each) => [(each as Execution).id, each as Execution]));
  const parent = { instance_id: runId, fencing_token: fence, ...part.parent };
  const bytes = encodeJob({ task_id: '1', node_group: 'g', ...part, parent });
  return toPart(readJob(bytes), bytes, 0, 1, { executions, isInDoubt: () => false } as unknown as Pick<
    OwnedGroups,
    'executions' | 'isInDoubt'
  >);
}

describe('toPart', () => {
  it('takes parts from the current attempt of the run alone', () => {
    expect(add({}, 7, run).policy.parent).toBe(runId);
    for (const [fence, ...runs] of [
      [6, run],
      [7],
      [7, { ...run, cancelling: true }],
      [7, { ...run, finishing: true }],
    ] as [number, ...object[]][])
      expect(() => add({}, fence, ...runs)).toThrow('is over, or is told to stop');
    expect(() => add({ node_group: 'other' }, 7, run)).toThrow(/parts run in the group of their run$/);
  });

  it('stores the same part for the same name, whichever attempt adds it', () => {
    const [first, again] = [add({}, 7, run), add({}, 8, { ...run, fence: 8 })];
    expect([again.id, again.taskId, again.job]).toEqual([first.id, first.taskId, first.job]);
    expect(decodeJob(first.job).parent).toEqual({
      instance_id: runId,
      added_by: '',
      occurrence: 0,
      wait_number: 0,
      origin: '',
      fencing_token: 0,
      repeats: '',
      step: false,
    });
    expect(add({ task_id: '2' }, 7, run).id).not.toBe(first.id);
  });

  it('lets steps of a workflow run before the jobs that are there, and have parts of their own', () => {
    const repeats = newId();
    const step = add({ parent: { step: true, repeats } }, 7, run);
    expect(step).toMatchObject({ priority: 99, policy: { parent: runId, step: true } });
    expect(decodeJob(step.job).parent).toEqual({
      instance_id: runId,
      added_by: '',
      occurrence: 0,
      wait_number: 0,
      origin: '',
      fencing_token: 0,
      repeats,
      step: true,
    });
    const execution = { ...run, id: newId(), policy: { parent: runId, step: true } };
    const own = add({ parent: { instance_id: execution.id } }, 7, execution);
    expect(own.policy).toMatchObject({ parent: execution.id });
    expect(own.policy.step).toBeUndefined();
  });

  it('lets parts run behind the jobs that are there', () => {
    expect(add({}, 7, run).priority).toBe(101);
    expect(add({}, 7, { ...run, priority: 2 ** 31 - 1 }).priority).toBe(2 ** 31 - 1);
    expect(add({ priority: 5 }, 7, run).priority).toBe(5);
  });
});
