import { describe, expect, it } from 'vitest';
import type { BegunStep } from './plan-steps.ts';
import { stepsOfRetry, remainingSteps } from './predict-steps.ts';

const step = (name: string, ...after: object[]): object => ({ name, after });
const done: BegunStep = { end: 'SUCCEEDED', result: '{"rows":2}' };
const failed: BegunStep = { end: 'FAILED', result: 'no money' };

/** `pay` has failed, so `send` did not run and `undo` did. */
const workflow = {
  steps: [
    step('load'),
    step('count', { step: 'load' }),
    step('pay', { step: 'load' }),
    step('send', { step: 'pay', conditions: [{ path: 'paid', equals: 'true' }] }),
    step('undo', { step: 'pay', when: 'EDGE_WHEN_FAILURE' }),
    step('report', { step: 'pay', when: 'EDGE_WHEN_ALWAYS' }),
  ],
};
const begun = new Map([
  ['load', done],
  ['count', done],
  ['pay', failed],
  ['undo', done],
  ['report', done],
]);

describe('what runs if a run of a workflow is run again', () => {
  it('is what failed and all that comes after it, with the results of the others', () => {
    expect(stepsOfRetry(workflow, begun, { from_steps: ['pay'] }, {})).toEqual(['pay', 'send', 'report']);
    expect(stepsOfRetry(workflow, begun, { from_steps: ['count'] }, {})).toEqual(['count']);
  });

  it('includes a step for each item of a list that is still to come, and no step for any failure', () => {
    const each = { ...step('each', { step: 'pay' }), for_each: { step: 'pay' } };
    const steps = [step('pay'), each, { name: 'undo', on_any_failure: true }];
    expect(stepsOfRetry({ steps }, begun, {}, {})).toEqual(['pay', 'each']);
    // A step that is marked as succeeded has no list.
    expect(stepsOfRetry({ steps }, begun, { succeeded_steps: ['pay'] }, {})).toEqual(['undo']);
  });

  it('follows what a person decides about a step', () => {
    // The condition of `send` needs a result.
    expect(stepsOfRetry(workflow, begun, { succeeded_steps: ['pay'] }, {})).toEqual(['report']);
    expect(stepsOfRetry(workflow, begun, { skipped_steps: ['pay'] }, {})).toEqual(['report']);
  });

  it('keeps what was decided before about other steps', () => {
    const earlier = new Map([...begun].filter(([name]) => name !== 'count'));
    const before = { skipped_steps: ['count'] };
    expect(stepsOfRetry(workflow, earlier, { succeeded_steps: ['pay'] }, before)).toEqual(['report']);
    expect(stepsOfRetry(workflow, earlier, { from_steps: ['count'], succeeded_steps: ['pay'] }, before)).toEqual([
      'count',
      'report',
    ]);
  });
});

describe('what still runs in a run that goes on', () => {
  it('is what follows from a decision, and from the steps that run now', () => {
    const now = new Map([...begun, ['count', { end: undefined, result: '' }]] as const);
    const steps = [...workflow.steps, step('print', { step: 'count' })];
    expect(remainingSteps({ steps }, now, { succeeded_steps: ['pay'] }, {})).toEqual(['print']);
    expect(remainingSteps({ steps }, now, { from_steps: ['pay'] }, {})).toEqual(['pay', 'print', 'send']);
    expect(remainingSteps({ steps }, now, { skipped_steps: ['pay'] }, {})).toEqual(['print']);
  });
});
