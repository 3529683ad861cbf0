import { expect, it } from 'vitest';
import { checkRanOnce } from './ran-once.ts';

const tasks = ['a', 'b'];
const once = { started: tasks, ended: tasks, succeeded: tasks, reported: tasks };

it('accepts jobs that ran once', () => {
  expect(checkRanOnce(tasks, once)).toEqual([]);
});

it('reports a repeated job, and a success without a run', () => {
  expect(checkRanOnce(tasks, { ...once, started: ['a', 'a'] })).toEqual(['a started 2 times', 'b started 0 times']);
});
