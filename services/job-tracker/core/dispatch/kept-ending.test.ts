import { expect, it } from 'vitest';
import { keptEndingPrefix } from '../../../../shared/workflow/kept-ending.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { keptEndingFor } from './kept-ending.ts';

it('gives a failure, and never an empty ending, to a run that has slept since its ending was kept', async () => {
  const attempts = [
    { attempt: 1, outcome: 'INTERRUPTED', message: `${keptEndingPrefix}{"outcome":"ATTEMPT_OUTCOME_SLEEPS"}\n` },
    { attempt: 2, outcome: 'SLEEPS', message: '' },
  ];
  const store = { status: { listAttempts: async () => attempts } } as unknown as WithStatus<'listAttempts'>;
  const [line = ''] = (await keptEndingFor(store, { id: 'run', attempt: 3 })).split('\n');
  expect(JSON.parse(line.slice(keptEndingPrefix.length))).toMatchObject({ outcome: 'ATTEMPT_OUTCOME_FAILED' });
});
