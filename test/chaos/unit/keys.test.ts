import { expect, it } from 'vitest';
import { judgeKey, type KeyedRun } from '../keys.ts';

const hourMs = 3_600_000;
const firstMs = 1_800_000_000_000;

/** Makes a run from the fencing token, the start and the end of each attempt. */
const run = (id: string, ...attempts: [number, number, number][]): KeyedRun => ({
  id,
  attempts: attempts.map(([fence, from, to], index) => ({
    attempt: index + 1,
    fencing_token: fence,
    assigned_at: firstMs + from,
    ended_at: firstMs + to,
  })),
});

it('accepts attempts within the limit, and counts those that reach it', () => {
  const runs = [run('a', [1, 0, 900]), run('b', [2, 100, 2_000]), run('c', [3, 900, 1_500])];
  expect(judgeKey(runs, 2, false)).toEqual({ violations: [], starts: 3, startsAtLimit: 2 });
});

it('finds an attempt beyond the limit', () => {
  const runs = [run('a', [1, 0, 900]), run('b', [2, 100, 2_000]), run('c', [3, 500, 1_500])];
  expect(judgeKey(runs, 2, false).violations).toEqual(['c#1 began beside a#1, b#1']);
});

it.each([hourMs, -hourMs])('judges the same when a clock is wrong by %i ms for a while', (errorMs) => {
  const first = run('a', [1, 0, 900 + errorMs]);
  expect(judgeKey([first, run('b', [2, 900, 1_500])], 1, true).violations).toEqual([]);
  expect(judgeKey([first, run('b', [2, 300, 1_500])], 1, true).violations).toEqual(['b#1 began beside a#1']);
});

it('finds a job that overtakes an earlier one or its retry, only in a key in order', () => {
  const overtaken = [run('a', [2, 1_000, 1_500]), run('b', [1, 0, 500])];
  expect(judgeKey(overtaken, 1, true).violations).toEqual(['b#1 began before a#1, which was accepted earlier']);
  expect(judgeKey(overtaken, 1, false).violations).toEqual([]);
  const retried = [run('a', [1, 0, 10], [3, 2_000, 2_010]), run('b', [2, 500, 900])];
  expect(judgeKey(retried, 1, true).violations).toEqual(['b#1 began before a#2, which was accepted earlier']);
});

it('does not take a long pause between two attempts for a wrong clock', () => {
  const later = 0.6 * hourMs;
  expect(judgeKey([run('a', [1, 0, 900]), run('b', [2, later, later + 900])], 1, false).violations).toEqual([]);
});
