// System parts: none.
import { expect, it } from 'vitest';
import { heldUntilStepEnds } from './cancelled-run.ts';
import { effectsAcrossKill, effectsOfRetryAcrossKill } from './restarts.ts';
import { heldUntilPartEnds } from './retrying-run.ts';

it('a cancelled run holds its key across a restart of its worker and a kill of its tracker', async () => {
  expect(await effectsAcrossKill({ store: 'sqlite' })).toEqual(heldUntilStepEnds);
});

it('a run that waits for its retry holds its key for its part across a kill of its tracker', async () => {
  expect(await effectsOfRetryAcrossKill({ store: 'sqlite' })).toEqual(heldUntilPartEnds);
});
