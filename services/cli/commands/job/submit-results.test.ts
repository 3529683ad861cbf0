import { expect, it } from 'vitest';
import type { SubmitResult__Output } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { exitOfResults } from './submit-results.ts';

const results = (...outcomes: string[]): SubmitResult__Output[] =>
  outcomes.map((outcome) => ({ outcome: `SUBMIT_OUTCOME_${outcome}` }) as SubmitResult__Output);

it('the exit code follows the worst of the results', () => {
  expect(exitOfResults(results('ACCEPTED', 'REPLACED'), true)).toBe('ok');
  expect(exitOfResults(results('ACCEPTED', 'NOT_OWNER'), false)).toBe('unavailable');
  expect(exitOfResults(results('REJECTED', 'NOT_OWNER'), false)).toBe('refused');
  expect(exitOfResults(results('ACCEPTED'), false, 'refused')).toBe('refused');
  const unknown = results('REJECTED').map((result) => ({ ...result, may_be_stored: true }));
  expect(exitOfResults([...unknown, ...results('REJECTED')], false)).toBe('timeout');
});

it('an ignored duplicate counts as a refusal with --fail-on-duplicate', () => {
  expect(exitOfResults(results('ACCEPTED', 'DUPLICATE_IGNORED'), false)).toBe('ok');
  expect(exitOfResults(results('ACCEPTED', 'DUPLICATE_IGNORED'), true)).toBe('refused');
});
