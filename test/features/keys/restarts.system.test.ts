// System parts: none.
import { it } from 'vitest';
import { expectHoldAcrossKill } from './restarts.js';

it('a cancelled run holds its key across a restart of its worker and a kill of its tracker', async () => {
  await expectHoldAcrossKill({ store: 'sqlite' });
});
