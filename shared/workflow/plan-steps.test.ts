import { describe, expect, it } from 'vitest';
import type { Edge } from '../grpc/generated/lts/v1/Edge.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import { capResult } from '../text/cap-text.ts';
import { meetsCondition } from './meets-condition.ts';
import { type BegunStep, planSteps } from './plan-steps.ts';

const succeeded = { end: 'SUCCEEDED', result: '' } as const;
const failed = { end: 'FAILED', result: 'no disk' } as const;

function step(name: string, after: (string | Edge)[] = [], more: Partial<Step> = {}): Step {
  return { name, after: after.map((edge) => (typeof edge === 'string' ? { step: edge } : edge)), ...more };
}

function states(steps: Step[], begun: Record<string, BegunStep>, more: object = {}, rerun = {}): unknown {
  const plan = planSteps({ steps, ...more }, new Map(Object.entries(begun)), rerun);
  return { ...Object.fromEntries(plan.states), failures: plan.failures.join(), over: plan.over };
}

describe('planSteps', () => {
  it('joins: a step waits for all before it, or for any of them', () => {
    const steps = [step('a'), step('b'), step('all', ['a', 'b']), step('any', ['a', 'b'], { any: true })];
    expect(states(steps, { a: succeeded })).toMatchObject({ all: 'WAITING', any: 'READY', over: false });
    expect(states(steps, { a: succeeded, b: failed })).toMatchObject({ all: 'SKIPPED', any: 'READY', failures: 'b' });
  });

  it('takes edges by how a step has ended, and does not fail a run whose failure is followed', () => {
    const steps = [
      step('load'),
      step('check', ['load']),
      step('undo', [{ step: 'load', when: 'EDGE_WHEN_FAILURE' }]),
      step('report', [{ step: 'check', when: 'EDGE_WHEN_ALWAYS' }]),
    ];
    expect(states(steps, { load: failed })).toMatchObject({
      check: 'SKIPPED',
      undo: 'READY',
      report: 'READY',
      failures: '',
    });
    expect(states(steps, { load: succeeded })).toMatchObject({ check: 'READY', undo: 'SKIPPED', report: 'WAITING' });
  });

  it('goes on after optional and disabled steps as after a success', () => {
    const steps = [step('a', [], { optional: true }), step('b', ['a'], { disabled: true }), step('c', ['b'])];
    expect(states(steps, { a: failed })).toMatchObject({ b: 'ASSUMED', c: 'READY', failures: '' });
  });

  it('begins nothing else after a failure with STOP, except what follows it', () => {
    const steps = [step('a'), step('b'), step('c', ['b']), step('end', [{ step: 'c', when: 'EDGE_WHEN_ALWAYS' }])];
    const stop = { on_failure: 'FAILURE_ACTION_STOP' };
    const running = { end: undefined, result: '' };
    expect(states(steps, { a: failed, b: running }, stop)).toMatchObject({ b: 'READY', c: 'WAITING', over: false });
    expect(states(steps, { a: failed, b: succeeded }, stop)).toMatchObject({ c: 'SKIPPED', end: 'READY' });
    expect(states(steps, { a: failed, b: succeeded, end: succeeded }, stop)).toMatchObject({
      failures: 'a',
      over: true,
    });
  });

  it('does what a person has decided about steps', () => {
    const steps = [step('a'), step('b', ['a']), step('c', ['b'])];
    expect(states(steps, {}, {}, { succeeded_steps: ['a'] })).toMatchObject({ a: 'ASSUMED', b: 'READY' });
    expect(states(steps, {}, {}, { skipped_steps: ['a'] })).toMatchObject({ b: 'SKIPPED', c: 'SKIPPED', over: true });
  });

  it('lets a disabled or decided step wait for the steps before it', () => {
    const running = { a: { end: undefined, result: '' } };
    const chain = (disabled: boolean): Step[] => [
      step('a'),
      step('b', ['a'], { disabled }),
      step('c', [{ step: 'b', when: 'EDGE_WHEN_ALWAYS' }]),
    ];
    const waiting = { b: 'WAITING', c: 'WAITING' };
    expect(states(chain(true), running)).toMatchObject(waiting);
    expect(states(chain(false), running, {}, { succeeded_steps: ['b'] })).toMatchObject(waiting);
    expect(states(chain(false), running, {}, { skipped_steps: ['b'] })).toMatchObject(waiting);
    expect(states(chain(false), { a: failed }, {}, { succeeded_steps: ['b'] })).toMatchObject({ b: 'SKIPPED' });
  });

  it('fails only the steps that need a truncated result', () => {
    const cut = { end: 'SUCCEEDED', result: capResult('x'.repeat(70_000)).text } as const;
    const steps = [
      step('a'),
      step('if', [{ step: 'a', conditions: [{ path: 'rows', above: 0 }] }]),
      step('input', ['a'], { input: 'a' }),
      step('plain', ['a']),
      step('alarm', [{ step: 'input', when: 'EDGE_WHEN_FAILURE' }]),
    ];
    expect(states(steps, { a: cut })).toMatchObject({
      plain: 'READY',
      alarm: 'READY',
      input: 'FAILED',
      failures: 'if',
    });
    expect(planSteps({ steps }, new Map([['a', cut]])).ends.get('if')?.result).toMatch(
      /^its condition needs the result of a, which has 70000 bytes/,
    );
    const names = Array.from({ length: 18 }, (_, i) => `s${i}`);
    const large = new Map(names.map((name) => [name, { ...succeeded, result: 'é'.repeat(30_000) }]));
    const plan = planSteps({ steps: [...names.map((name) => step(name)), step('sum', names), step('other')] }, large);
    expect([plan.failures, plan.states.get('sum')]).toEqual([[], 'READY']);
  });

  it.each([
    [{ equals: 'yes' }, 'yes', true],
    [{ equals: 'yes' }, '"yes"', true],
    [{ equals: '7' }, '7.0', true],
    [{ equals: 'true' }, 'true', true],
    [{ path: 'rows', above: 0 }, '{"rows":3}', true],
    [{ path: 'rows', above: 3 }, '{"rows":3}', false],
    [{ path: 'cities.1.name', equals: 'Berlin' }, '{"cities":[{},{"name":"Berlin"}]}', true],
    [{ path: 'rows', above: 1, below: 5 }, '{"rows":"3"}', true],
    [{ path: 'toString', above: 0 }, '{}', false],
    [{ path: 'rows', below: 5 }, '{"rows":null}', false],
    [{ path: 'rows', below: 5 }, 'no JSON', false],
    [{ below: 5 }, '', false],
    [{ below: 5 }, '4', true],
    [{ path: 'price', equals: '2.5' }, '{"price":2.50}', true],
    [{ path: 'price', equals: '2.50' }, '{"price":25e-1}', true],
    [{ path: 'price', equals: '2.5' }, '{"price":"2.50"}', false],
    [{ path: 'price', equals: '2.50' }, '{"price":"2.50"}', true],
    [{ path: 'id', equals: '20648752007292354581' }, '{"id":20648752007292354581}', true],
    [{ path: 'id', equals: '20648752007292354582' }, '{"id":20648752007292354581}', false],
    [{ above: 9_007_199_254_740_992 }, '9007199254740993', true],
    [{ above: -2, below: -1 }, '-1.5', true],
    [{ above: 0.1 }, '0.1', false],
    [{ equals: '0' }, '-0.0', true],
    [{ equals: '7' }, '007', false],
    [{ equals: '1' }, 'true', false],
    [{ path: 'a"1.length', equals: '2' }, '{"a\\"1":[1,"\\"2"]}', true],
  ])('compares %j with the result %s', (condition, result, isMet) => {
    expect(meetsCondition(condition, result)).toBe(isMet);
  });
});
