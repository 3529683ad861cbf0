// System parts: none.
import { expect, it } from 'vitest';
import { heldUntilStepEnds } from './cancelled-run.js';
import { effectsAcrossKill } from './restarts.js';

it('a cancelled run holds its key across a restart of its worker and a kill of its tracker', async () => {
  expect(await effectsAcrossKill({ store: 'sqlite' })).toEqual(heldUntilStepEnds);
});
