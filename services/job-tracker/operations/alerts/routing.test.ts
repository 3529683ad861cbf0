import { expect, it } from 'vitest';
import { GroupSet } from '../../../../shared/access/group-set.ts';
import type { ShownProblem } from '../problems/overview.ts';
import { type Finding, toProblem } from '../problems/problem.ts';
import type { Rule } from '../problems/rules.ts';
import { Route } from './routing.ts';

const ruleOf = (name: string, on: string[]): Rule =>
  ({ name, on, to: ['ops'], task_id: '', type: '', groups: new GroupSet(['*']) }) as Rule;
const route = new Route('ops', [ruleOf('all', []), ruleOf('failed', ['FAILED']), ruleOf('slow', ['TIMED_OUT'])]);
const ofTask = (subject: string, finding: Finding): ShownProblem => ({
  ...toProblem({ node_group: 'g', subject, values: { of: 'task', type: 'mail' }, ...finding }, 0),
  isStale: false,
  isMuted: false,
  silencedUntil: 0,
});

it.each([
  [{ subject: 'bill' }, [true, true]],
  [{ subject: 'other' }, [false, true]],
  [{ subject: '', values: { of: 'type' } }, [true, true]],
  [{ node_group: 'other' }, [false, false]],
  [{ kind: 'TIMED_OUT', rule: 'slow' }, [false, false]],
] as const)('a failure with %j mutes the summaries of its task and type: %j', (failure, muted) => {
  const selected = route.select([
    ofTask('bill', { kind: 'SCHEDULE_FAILING' }),
    ofTask('mail', { kind: 'FAILURE_RATE', values: { of: 'type', type: 'mail' } }),
    ofTask('bill', { kind: 'FAILED', rule: 'failed', ...failure }),
  ]);
  expect(selected.map(({ isMuted }) => isMuted)).toEqual([...muted, false]);
});

it('does not compare each failing schedule with each failure', () => {
  let reads = 0;
  const counter = { get: (): string => (reads++, 'g') };
  const problems = Array.from({ length: 500 }, (_, i) => [
    ofTask(`t${i}`, { kind: 'SCHEDULE_FAILING' }),
    Object.defineProperty(ofTask(`t${i}`, { kind: 'FAILED', rule: 'failed' }), 'node_group', counter),
  ]).flat();
  expect(route.select(problems).filter(({ isMuted }) => isMuted)).toHaveLength(500);
  expect(reads).toBeLessThan(10 * problems.length);
});
