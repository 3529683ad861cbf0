import { expect, it } from 'vitest';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { sized } from '../kit/sized.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import { Random } from './random.ts';
import type { WorkerSite } from './world.ts';

const handler = { node_group: 'group-1', type: '*', handler_type: 'handle' };

/** Returns the runs that need a handler, and those that the jobs of handlers name. */
function failures({ world }: AlertFixture, since = 0): { failed: string[]; handled: string[]; states: Set<string> } {
  const rows = [...world.db.tables.rows.values()];
  const failed = rows.filter(
    ({ type, state, endedAt }) => type !== 'handle' && /FAILED|LOST/.test(state) && endedAt >= since,
  );
  const handled = rows
    .filter(({ type }) => type === 'handle')
    .map(({ job }) => (JSON.parse(decodeJob(job).inputs['lts.failure'] ?? '') as { instance_id: string }).instance_id);
  return {
    failed: failed.map(({ id }) => id).toSorted(),
    handled: handled.toSorted(),
    states: new Set(failed.map(({ state }) => state)),
  };
}

it.each(Array.from({ length: sized(4, 100) }, (_, i) => i + 1))(
  'each FAILED or LOST run has exactly one handler while trackers are killed, seed %d',
  async (seed) => {
    const random = new Random(seed);
    const fixture = await AlertFixture.start({ seed, stepMs: 0 });
    const { world } = fixture;
    fixture.plans
      .set('mail', { outcome: 'FAILED' })
      .set('handle', { outcome: 'FAILED' })
      .set('slow', { durationMs: minute });
    await fixture.submit({ type: 'mail' });
    await fixture.pass(3_000);
    await fixture.put('handler', 'all', handler);
    const since = world.db.catalog.findEntry('handler', 'all')?.changedAt;
    await fixture.submit({ type: 'slow', on_worker_loss: 'ON_WORKER_LOSS_FAIL' });
    await fixture.pass(2_000);
    const site = world.workers[0] as WorkerSite;
    site.running?.crash(false);
    world.startWorker(site);
    await fixture.submit({ type: 'mail', repeat_interval: 700, repeat_count: 150 });
    const put = world.db.catalog.putEntry.bind(world.db.catalog);
    let kills = 0;
    // Each watermark is written after the jobs that it covers.
    world.db.catalog.putEntry = (row, fence) => {
      if (row.kind !== 'handler-watermark' || fence === null || kills >= 5 || random.chance(0.4))
        return put(row, fence);
      kills++;
      const owner = fixture.siteOf(fence.partition);
      if (owner.running) fixture.kill(owner, 3_000);
      return random.chance(0.5) && put(row, fence);
    };
    await fixture.pass(5 * minute);
    const { failed, handled, states } = failures(fixture, since);
    expect(kills).toBeGreaterThan(0);
    expect(states).toEqual(new Set(['FAILED', 'LOST']));
    expect(failed.length).toBeGreaterThan(50);
    expect(handled).toEqual(failed);
  },
);

it('a full backlog holds the handlers and is reported, also across a change of the entry', async () => {
  const fixture = await AlertFixture.start({ backlogLimit: 2 });
  fixture.plans.set('mail', { outcome: 'FAILED', durationMs: 1_000 });
  await fixture.put('handler', 'all', handler);
  await fixture.submit({ type: 'mail' });
  await fixture.pass(200);
  const later = { trigger_time: fixture.ownerOf(0).parts.clock.now() + 3 * minute };
  await fixture.submit(later, later);
  await fixture.pass(minute);
  await fixture.put('handler', 'all', { ...handler, max_retry_times: 1 });
  await fixture.pass(1.5 * minute);
  expect(fixture.problems().map(({ kind }) => kind)).toContain('HANDLERS_HELD');
  expect(failures(fixture).handled).toEqual([]);
  await fixture.pass(2 * minute);
  const { failed, handled } = failures(fixture);
  expect([handled.length, handled]).toEqual([1, failed]);
  expect(fixture.problems()).toEqual([]);
});
