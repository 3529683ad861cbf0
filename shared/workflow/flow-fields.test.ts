import { describe, expect, it } from 'vitest';
import { decodeJob, encodeJob } from '../grpc/codecs/job-codec.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import { checkJob } from '../job/check-job.ts';
import { demandedCapabilities } from '../job/job-tree.ts';
import { sizedMark } from '../text/truncated.ts';
import { type BegunStep, nextSteps, planSteps } from './plan-steps.ts';

const list: Step = { name: 'list', job: {} };
const each: Step = { name: 'each', job: {}, after: [{ step: 'list' }], for_each: { step: 'list' } };
const alarm: Step = { name: 'alarm', job: {}, on_any_failure: true };
const checked = (work: object): ReturnType<typeof decodeJob> =>
  decodeJob(encodeJob(checkJob({ task_id: 't', node_group: 'g', ...work })));
const zeros = (length: number): string => JSON.stringify(Array.from({ length }, () => 0));

describe('for_each', () => {
  const errorAfter = (end: BegunStep['end'], result: string): string | undefined =>
    planSteps({ steps: [{ ...list, optional: true }, each] }, new Map([['list', { end, result }]])).ends.get('each')
      ?.result;

  it('takes up to 1,000 items, and names the cause otherwise', () => {
    for (const count of [0, 1_000]) expect(errorAfter('SUCCEEDED', zeros(count))).toBeUndefined();
    expect(errorAfter('SUCCEEDED', zeros(1_001))).toContain('has 1001 items, at most 1,000');
    for (const result of ['', 'a,b', '"[]"', '{"0":1}', 'null'])
      expect(errorAfter('SUCCEEDED', result)).toContain('needs a JSON list');
    expect(errorAfter('SUCCEEDED', `[1,${sizedMark(70_000)}`)).toContain('has 70000 bytes and was truncated');
    expect(errorAfter('FAILED', '[]')).toContain('list, which has failed');
    const { ends } = planSteps({ steps: [list, each] }, new Map(), { succeeded_steps: ['list'] });
    expect(ends.get('each')).toEqual({
      end: 'FAILED',
      result: 'its for_each needs the result of list, which did not run',
    });
  });
});

it('max_parallel counts the steps that have not ended, and holds back no step for any failure for good', () => {
  const workflow = { steps: [alarm, { name: 'a' }, { name: 'b' }], max_parallel: 1 };
  const next = (...ends: BegunStep['end'][]): unknown[] => {
    const begun = new Map(ends.map((end, at) => ['ab'.charAt(at), { end, result: '' }]));
    return nextSteps(workflow, planSteps(workflow, begun)).next.map(({ name }) => name);
  };
  expect([next(), next(undefined), next('FAILED'), next('FAILED', 'SUCCEEDED')]).toEqual([['a'], [], ['b'], ['alarm']]);
});

it.each<[Step[], string]>([
  [[list, { ...each, after: [] }], 'name one of the steps in after'],
  [[list, { ...each, for_each: {} }], 'name one of the steps in after'],
  [[list, { ...each, for_each: { step: 'list', count: 2 } }], 'only the scheduler sets it'],
  [[list, { ...each, input: 'list' }], 'each item is the payload'],
  [[list, { ...each, job: { payload: 'x' } }], 'each item is the payload'],
  [[list, { ...each, for_each: { step: 'list', max_parallel: -1 } }], 'from 0 to 1000'],
  [[alarm], 'give a step without on_any_failure'],
  [[list, { ...alarm, after: [{ step: 'list' }] }], 'it follows all steps'],
  [[alarm, { ...list, after: [{ step: 'alarm' }] }], 'no step can follow'],
])('refuses %j', (steps, message) => {
  expect(() => checked({ workflow: { steps } })).toThrow(message);
});

it.each<[string, object]>([
  ['sharding.max_parallel', { sharding: { count: 2, max_parallel: 1 } }],
  ['workflow.max_parallel', { workflow: { steps: [list], max_parallel: 1 } }],
  ['workflow.steps.for_each', { workflow: { steps: [list, each] } }],
  ['workflow.steps.on_any_failure', { workflow: { steps: [list, alarm] } }],
])('keeps %s from workers that lack it, also in a step', (_name, work) => {
  for (const job of [checked(work), checked({ workflow: { steps: [{ name: 'outer', job: work }] } })]) {
    expect(demandedCapabilities(job)).toEqual(['lts.can:flow']);
  }
  expect(demandedCapabilities(checked({ workflow: { steps: [{ ...list, job: { sharding: {} } }] } }))).toEqual([]);
});

it.each([true, false])('keeps undoes: %s from workers that lack it', (undoes) => {
  const job = checked({
    workflow: { steps: [{ name: 'outer', job: { workflow: { steps: [{ ...list, undoes }] } } }] },
  });
  expect(demandedCapabilities(job)).toEqual(['lts.can:undoes']);
});
