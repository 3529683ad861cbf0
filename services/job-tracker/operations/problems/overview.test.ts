import { expect, it } from 'vitest';
import { listedProblems, type ShownProblem } from './overview.ts';
import { toProblem } from './problem.ts';

function failed(rule: string, subject: string, silencedUntil = 0): ShownProblem {
  const problem = toProblem({ kind: 'FAILED', node_group: 'shop', rule, subject, count: 1, instance_id: 'run' }, 1);
  return { ...problem, isStale: false, isMuted: false, silencedUntil };
}

it('lists a failure once for two rules, unless only one of their problems is silenced', () => {
  const rulesOf = (...problems: ShownProblem[]): string[] => listedProblems(problems).map(({ rule }) => rule);
  expect(rulesOf(failed('a', 'invoice-7'), failed('b', 'mail'))).toEqual(['a']);
  expect(rulesOf(failed('a', 'invoice-7', 9), failed('b', 'mail'))).toEqual(['a', 'b']);
});
