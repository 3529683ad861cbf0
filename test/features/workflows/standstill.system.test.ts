/** A workflow has a step in another group, and one of the two groups is paused for a long time. */
import { expect, it, vi } from 'vitest';
import { systemClock } from '../../../shared/time/clock.js';
import { Payouts } from '../../harness/played/payouts.js';
import { retentionMs } from '../../harness/played/played-tracker.js';
import { minuteMs } from '../../harness/played/stage.js';
import { flow, onlyFailed, step } from '../reruns/billing.js';

/** Runs a workflow whose first step pauses a group, and resumes the group later. The second step runs in the group far. */
async function runWithPause(node_group: string, pauseMs: number): Promise<{ bank: Payouts; id: string }> {
  const bank: Payouts = await Payouts.start((pay) => ({ pause: () => setPaused(true).then(() => pay('charge')) }));
  const { stage } = bank;
  const setPaused = (paused: boolean): Promise<unknown> => stage.client.limits.setGroup({ node_group, paused });
  await bank.startWorker();
  await bank.startWorker([], 'far');
  const ship = step('ship', ['charge'], { type: 'pay', payload: 'ship', node_group: 'far' });
  const id = await bank.run(flow(step('charge', [], { type: 'pause' }), ship));
  await stage.advance(pauseMs);
  // By the real clock, the store would take all played times for those of a wrong clock, and delete too much.
  const now = vi.spyOn(systemClock, 'now').mockReturnValue(stage.clock.now());
  await stage.purge().finally(() => now.mockRestore());
  expect(bank.paid).toEqual(['charge']);
  await stage.during(setPaused(false));
  await stage.advance(minuteMs);
  return { bank, id };
}

it.each([
  ["the workflow's group is paused for a little less than the retention", 'a', retentionMs - 5 * minuteMs],
  ["the step's group is paused for longer than the retention", 'far', 2 * retentionMs],
])('runs the step once if %s', async (_, group, pauseMs) => {
  const { bank, id } = await runWithPause(group, pauseMs);
  expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['charge', 'ship']]);
});

it('says that a step has not run if it could not be submitted within the retention, and a retry runs it once', async () => {
  const { bank, id } = await runWithPause('a', 2 * retentionMs);
  const { state, message } = await bank.stage.during(bank.stage.client.get({ instance_id: id }));
  expect([state, bank.paid]).toEqual(['INSTANCE_STATE_FAILED', ['charge']]);
  expect(message).toContain('ship: it has not run: it waited in group a for longer than the retention');
  const retry = await bank.retry(id, onlyFailed);
  expect([await bank.stateOf(retry.id), retry.paid]).toEqual(['SUCCEEDED', ['ship']]);
});
