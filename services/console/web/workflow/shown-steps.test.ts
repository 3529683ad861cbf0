import { beforeAll, describe, expect, it } from 'vitest';
import type { Run } from '../state/calls.ts';
import { loadTexts } from '../texts/texts.ts';
import { knownSteps, runningSteps, waitsFor } from './shown-steps.ts';

beforeAll(() => loadTexts('en'));

const workflow = {
  steps: [
    { name: 'end', after: [{ step: 'pay' }] },
    { name: 'load' },
    { name: 'pay', after: [{ step: 'load' }] },
    { name: 'extra', after: [{ step: 'load' }], optional: true },
    { name: 'off', disabled: true },
  ],
};
const run = (state: string, message = ''): Run => ({
  state: `INSTANCE_STATE_${state}` as 'INSTANCE_STATE_FAILED',
  message,
  ...(state === 'EXECUTING' ? {} : { ended_at: '1' }),
});

function shown(runs: Record<string, Run>, isLive: boolean): string[] {
  const parts = Object.entries(runs).map(([name, each]) => ({ ...each, job: { task_id: name } }));
  const { steps, failed } = runningSteps(workflow, knownSteps(parts, undefined), isLive);
  return [...steps.map(({ name, state }) => `${name} ${state}`), ...failed.map(({ name }) => `${name} fails it`)];
}

describe('the steps of a run', () => {
  it('have the states of their runs, and otherwise wait or do not run', () => {
    const runs = { load: run('SUCCEEDED'), pay: run('EXECUTING') };
    expect(shown(runs, true)).toEqual([
      'load SUCCEEDED',
      'off ASSUMED',
      'pay EXECUTING',
      'extra WAITING',
      'end WAITING',
    ]);
    expect(shown({ load: run('SUCCEEDED') }, false)).toContain('end SKIPPED');
  });

  it('names those whose failure counts', () => {
    const runs = { load: run('SUCCEEDED'), pay: run('FAILED', 'no money'), extra: run('FAILED') };
    expect(shown(runs, false)).toEqual([
      'load SUCCEEDED',
      'off ASSUMED',
      'pay FAILED',
      'extra FAILED',
      'end SKIPPED',
      'pay fails it',
    ]);
  });

  it('follow what people have decided while it goes on', () => {
    const runs = {
      load: run('FAILED'),
      'load@2': run('SUCCEEDED'),
      pay: run('FAILED'),
      'pay@succeeded': run('WAITING'),
    };
    expect(shown(runs, true)).toEqual(['load SUCCEEDED', 'off ASSUMED', 'pay ASSUMED', 'extra WAITING', 'end WAITING']);
  });

  it('say what they wait for', () => {
    const after = [
      { step: 'load', conditions: [{ path: 'rows', above: 3, below: 9 }] },
      { step: 'pay', when: 'EDGE_WHEN_FAILURE' as const },
    ];
    expect(waitsFor({ after })).toBe('after load (rows > 3 and rows < 9) and pay (failure)');
    expect(waitsFor({ after: [{ step: 'a' }, { step: 'b' }], any: true })).toBe('after a or b');
    expect(waitsFor({})).toBe('');
    const many = Array.from({ length: 20 }, (_, i) => ({ step: `s${i}` }));
    expect(waitsFor({ after: many })).toMatch(/s7,? and 12 more$/);
  });
});
