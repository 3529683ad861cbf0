import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../package-root.ts';
import { endCauseNames, endCauseOf } from './end-cause.ts';

it('has the numbers of the contract', () => {
  const contract = readFileSync(join(packageRoot, 'proto/lts/v1/instance.proto'), 'utf8');
  expect(endCauseNames.map((name, code) => `${name} = ${code}`)).toEqual(contract.match(/END_CAUSE_\w+ = \d+/g));
});

it('takes the cause of a failure from its field, and never from its message', () => {
  const message = 'timed out after 500 ms';
  const failures = [2, 'END_CAUSE_TIMED_OUT', undefined, 0, 1, 99].map((end_cause) => ({ end_cause, message }));
  expect(failures.map(endCauseOf)).toEqual([
    'END_CAUSE_TIMED_OUT',
    'END_CAUSE_TIMED_OUT',
    ...Array.from({ length: 4 }),
  ]);
  expect(endCauseOf({ end_cause: 2, state: 'SUCCEEDED' })).toBeUndefined();
});
