import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../package-root.js';
import { keptEndingPrefix } from '../../workflow/kept-ending.js';
import { unknownEnd } from '../../workflow/step-elsewhere.js';
import { completedDespiteCancel, timedOut } from '../failure-output.js';
import { earlierRunGone } from '../repeats.js';
import { endCauseNames } from './end-cause.js';
import { endCauseOf } from './older-ends.js';

it('has the numbers of the contract', () => {
  const contract = readFileSync(join(packageRoot, 'proto/lts/v1/instance.proto'), 'utf8');
  expect(endCauseNames.map((name, code) => `${name} = ${code}`)).toEqual(contract.match(/END_CAUSE_\w+ = \d+/g));
});

// Today's texts are among these, because older nodes still read them.
it.each([
  ['TIMED_OUT', timedOut(500)],
  ['TIMED_OUT', 'timed out after 500 ms; worker w did not report'],
  ['COMPLETED_DESPITE_CANCEL', `covered by a later run; ${completedDespiteCancel}: 12`],
  ['OUTCOME_KEPT', `${keptEndingPrefix}{}\n${earlierRunGone}`],
  ['HOOK_CUT_OFF', 'a lost or interrupted attempt may have called the hook after, and on_worker_loss is FAIL'],
  ['EARLIER_RUN_DELETED', `LtsError: part 1 was refused: ${earlierRunGone}`],
  ['EARLIER_RUN_DELETED', `1 of 2 steps failed\ncharge: ${unknownEnd}: ${earlierRunGone}`],
  ['EARLIER_PARTS_DELETED', `${earlierRunGone}; half-done parts: a`],
  ['EARLIER_STEP_DELETED', `${unknownEnd}: ${earlierRunGone}`],
  ['COMPLETED_WITHOUT_PARTS', 'the runner has completed, but it has left out half-done parts'],
  ['COMPLETED_WITHOUT_DELETED_PARTS', `the runner has completed, but ${earlierRunGone}; half-done parts: a`],
  ['STEP_JOB_DELETED', `${unknownEnd}: group g does not keep its job`],
  ['STEP_RETRIED_ALONE', 'LtsError: part a was refused: its work runs or has run by itself, as 1'],
  ['WAIT_NOT_NEEDED', 'skipped, because no step depends on this wait any more'],
  ['WORKER_AWAY', 'not run, because the worker is away or may not run the job'],
])('derives %s only for a failure without a cause', (cause, message) => {
  for (const end_cause of [undefined, null, 0, 'END_CAUSE_UNSPECIFIED'])
    expect(endCauseOf({ end_cause, message })).toBe(`END_CAUSE_${cause}`);
  for (const end_cause of [1, 'END_CAUSE_ORDINARY', 99, 'END_CAUSE_OF_A_LATER_RELEASE'])
    expect(endCauseOf({ end_cause, message })).toBeUndefined();
  expect(endCauseOf({ state: 'SUCCEEDED', message })).toBeUndefined();
});

it.each(['timed out after 30 s', 'timed out after 300 ms waiting for the bank'])(
  'an older error "%s" is no timeout',
  (message) => {
    expect(endCauseOf({ message })).toBeUndefined();
  },
);
