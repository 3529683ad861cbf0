import { expect, it } from 'vitest';
import { mergeJobs } from './merge.ts';
import { type Values, withValue } from './values.ts';

const [a, b] = [
  { name: 'a', job: { script: { environment: { DB: '(hidden)' } } } },
  { name: 'b', job: { type: 'b' } },
];
const base = { ext_params: { x: '1' }, workflow: { steps: [a, b] } };
const withSteps = (...steps: Values[]): Values => withValue(base, 'workflow.steps', steps);

it('keeps an added entry when the other editor removes the last one', () => {
  const merged = mergeJobs(base, withValue(base, 'ext_params', undefined), withValue(base, 'ext_params.y', '2'));
  expect(merged).toEqual({ job: { ...base, ext_params: { y: '2' } }, conflicts: [] });
});

it('merges added and removed steps by name', () => {
  expect(mergeJobs(base, withSteps(b), withSteps({ name: 'c' }, a, b))).toEqual({
    job: withSteps(b, { name: 'c' }),
    conflicts: [],
  });
});

it('names a step that one editor has removed and the other changed', () => {
  const [removed, changed] = [withSteps(a), withSteps(a, { ...b, optional: true })];
  expect(mergeJobs(base, removed, changed)).toEqual({ job: removed, conflicts: ['workflow.b'] });
  expect(mergeJobs(base, changed, removed)).toEqual({ job: changed, conflicts: ['workflow.b'] });
});

it('names a hidden value that both have changed', () => {
  const path = 'workflow.a.script.environment.DB';
  const mine = withValue(base, 'workflow.steps.0.job.script.environment.DB', 'mine');
  expect(mergeJobs(base, mine, base, [path])).toEqual({ job: mine, conflicts: [path] });
});
