import { expect, it } from 'vitest';
import { describeChanges } from './describe-changes.ts';

it('shows where two long values differ', () => {
  const start = 'x'.repeat(200);
  expect(describeChanges([{ name: 'step', from: `${start}true`, to: `${start}false` }])).toMatch(
    /^step …x+true → …x+false$/,
  );
});
