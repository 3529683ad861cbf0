import { expect, it } from 'vitest';
import type { FailStore } from '../../../shared/failstore/fail-store.ts';
import type { TaskResult } from '../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { oldMessages } from '../../../test/kit/old-messages.ts';
import { FailStoreResults } from './result-store.ts';

function causeAfterLoad(result: TaskResult): unknown {
  const entry = {
    seq: 1,
    kind: 'result',
    body: Buffer.from(JSON.stringify({ instance_id: 'a', attempt: 1, ...result })),
  };
  const store = { pending: (after: number) => (after === 0 ? [entry] : []) } as unknown as FailStore;
  return new FailStoreResults(store, silentLogger).load(0)[0]?.end_cause ?? 'END_CAUSE_ORDINARY';
}

it.each(oldMessages)('a stored failure without a cause gets %s from "%s"', (cause, message) => {
  const failure = { outcome: 'ATTEMPT_OUTCOME_EXCEPTION', message } as const;
  expect(causeAfterLoad(failure)).toBe(`END_CAUSE_${cause}`);
  expect(causeAfterLoad({ ...failure, end_cause: 'END_CAUSE_ORDINARY' })).toBe('END_CAUSE_ORDINARY');
  expect(causeAfterLoad({ outcome: 'ATTEMPT_OUTCOME_SUCCESS', message })).toBe('END_CAUSE_ORDINARY');
});
