import { expect, it } from 'vitest';
import type { ShownProblem } from '../problems/overview.ts';
import { type Finding, toProblem } from '../problems/problem.ts';
import { dueItems, type Item, markOf, nextItems, withTold } from './due-items.ts';

const minute = 60_000;
const t0 = 1_800_000_000_000;
const shown = (finding: Finding, from = 0, marks: Partial<ShownProblem> = {}): ShownProblem => ({
  ...toProblem({ node_group: 'g', ...finding }, t0 + from * minute),
  isStale: false,
  isMuted: false,
  silencedUntil: 0,
  ...marks,
});

/** Plays a round every ten seconds, and returns the notices with the minute of each. */
function play(minutes: number, problemsAt: (minute: number) => ShownProblem[]): string[] {
  const notices: string[] = [];
  let items: Item[] = [];
  for (let now = t0; now <= t0 + minutes * minute; now += 10_000) {
    items = nextItems(items, problemsAt((now - t0) / minute), () => true, now);
    const due = dueItems(items, now);
    const words = due.map(({ problem }) => `${problem.solvedAt > 0 ? 'solved' : problem.kind} ${problem.count}`);
    if (due.length > 0) notices.push(`${((now - t0) / minute).toFixed(1)}: ${words.join(', ')}`);
    items = withTold(items, due.map(markOf), 'id', now);
  }
  return notices;
}

it('reminds of a critical problem after four hours, and of a warning after a day', () => {
  expect(play(500, () => [shown({ kind: 'NO_WORKER' })])).toEqual([
    '2.0: NO_WORKER 0',
    '242.0: NO_WORKER 0',
    '482.0: NO_WORKER 0',
  ]);
  expect(play(1_500, () => [shown({ kind: 'ACCESS_EXPIRES' })])).toEqual([
    '5.0: ACCESS_EXPIRES 0',
    '1445.0: ACCESS_EXPIRES 0',
  ]);
});

it('says nothing of a problem that ends in time, or that only a dead tracker has reported', () => {
  expect(play(10, (at) => (at < 1.9 ? [shown({ kind: 'NO_WORKER' })] : []))).toEqual([]);
  expect(play(10, () => [shown({ kind: 'NO_WORKER' }, 0, { isStale: true })])).toEqual([]);
});

it('does not call a problem solved that is missing for a moment, or hidden by another', () => {
  const flickers = (at: number): ShownProblem[] => (at % 3 > 2.7 ? [] : [shown({ kind: 'NO_WORKER' })]);
  expect(play(20, flickers)).toEqual(['2.0: NO_WORKER 0']);
  expect(play(20, (at) => [shown({ kind: 'BACKLOG_OLD' }, 0, { isMuted: at > 6 })])).toEqual(['5.0: BACKLOG_OLD 0']);
});

it('tells a condition that comes and goes as one incident', () => {
  const flaps = (at: number): ShownProblem[] => (at < 9 && at % 4 < 1 ? [shown({ kind: 'KEY_BLOCKED' })] : []);
  expect(play(30, flaps)).toEqual(['0.5: KEY_BLOCKED 0', '18.0: solved 0']);
  const crashes = (at: number): ShownProblem[] => (at % 5 < 3 ? [shown({ kind: 'NO_WORKER' })] : []);
  expect(play(30, crashes)).toEqual(['2.0: NO_WORKER 0']);
});

it('tells growing failures when they have doubled or after an hour, but not a growing backlog', () => {
  const growing = (kind: 'FAILED' | 'BACKLOG_OLD') => (at: number) => [
    shown({ kind, count: Math.min(20, 1 + Math.floor(at)) }),
  ];
  expect(play(200, growing('FAILED'))).toEqual([
    '0.5: FAILED 1',
    '5.5: FAILED 6',
    '11.0: FAILED 12',
    '71.0: FAILED 20',
  ]);
  expect(play(30, growing('BACKLOG_OLD'))).toEqual(['5.0: BACKLOG_OLD 6']);
});

it('tells a task that fails and succeeds in turn as one incident from its relapse on', () => {
  const flapping = (at: number): ShownProblem[] => [
    shown({ kind: 'FAILED', count: 1 + Math.floor(at / 2), solvedAt: at % 2 >= 1 ? t0 + Math.floor(at) * minute : 0 }),
  ];
  expect(play(10, flapping)).toEqual(['0.5: FAILED 1', '1.5: solved 1', '6.5: FAILED 4']);
});

it('tells of another group and of a critical problem, however many failures are open', () => {
  const failed = (count: number, groupOf: (i: number) => string): ShownProblem[] =>
    Array.from({ length: count }, (_, i) => shown({ kind: 'FAILED', node_group: groupOf(i), subject: `t${i}` }));
  const follow = (problems: ShownProblem[]): Item[] => nextItems([], problems, () => true, t0 + 5 * minute);
  const ofOne = follow([...failed(1_500, () => 'g'), ...failed(2, () => 'other')]);
  expect([ofOne.length, ofOne.at(-1)?.problem.node_group]).toEqual([1_001, 'other']);
  const ofMany = follow([...failed(2_500, (i) => `g${i}`), shown({ kind: 'NO_WORKER' })]);
  expect([ofMany.length, ofMany.at(-1)?.problem.kind]).toEqual([2_001, 'NO_WORKER']);
});

it('does not let the ends of other problems put off a new one', () => {
  const problems = (at: number): ShownProblem[] => [
    ...[4, 8, 12, 16].flatMap((end) => (at < end ? shown({ kind: 'SCHEDULE_FAILING', subject: `old-${end}` }) : [])),
    ...(at < 2 ? [] : [shown({ kind: 'SCHEDULE_FAILING', subject: 'new', count: 7 }, 2)]),
  ];
  expect(play(30, problems).find((notice) => notice.includes('SCHEDULE_FAILING 7'))).toMatch(/^4\.5: /);
});
