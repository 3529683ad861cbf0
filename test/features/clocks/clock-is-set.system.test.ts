import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { newId } from '../../../shared/ids.ts';
import { eventually } from '../../kit/eventually.ts';
import { RepairFixture } from '../../harness/tracker/repair-fixture.ts';

const hour = 3_600_000;
const month = 30 * 24 * hour;

describe('a tracker whose clock is set', () => {
  let fixture: RepairFixture;

  beforeEach(async () => {
    fixture = await RepairFixture.start();
  });

  afterEach(() => fixture.stop());

  const jumped = (): Promise<unknown> =>
    fixture.until(
      () => fixture.lines.some(([event]) => event === 'clock.jumped') && fixture.parts.ownership.serving,
      'it has noticed, and goes on',
    );

  it('deletes no runs when the clock has just jumped a month ahead, but does when it stays there', async () => {
    const worker = fixture.worker();
    const ids = await Promise.all(
      [1, 2, 3].map(() => fixture.submit({ need_feedback: true, submit_node_group: 'clients' })),
    );
    await fixture.until(() => ids.every((id) => worker.has.has(id)), 'they run');
    worker.finish(ids);
    const owed = (): Promise<number> =>
      fixture.store.status.listFeedback('clients', false, 10).then(({ length }) => length);
    await eventually(async () => (await owed()) === 3);
    // The tracker trusts a clock that has been steady for this time.
    await fixture.clock.advance(2 * hour);
    fixture.clock.step(month);
    await jumped();
    await fixture.ticks(130);
    expect(await owed()).toBe(3);
    expect((await fixture.store.status.findInstance({ id: ids[0] ?? '' }))?.state).toBe('SUCCEEDED');
    await fixture.clock.advance(hour);
    await fixture.ticks(61);
    await eventually(async () => (await owed()) === 0, { what: 'the retention goes on' });
  });

  it('accepts jobs whose ids are from before the jump', async () => {
    const id = newId(fixture.clock.now());
    fixture.clock.step(month);
    await jumped();
    expect(await fixture.submit({ instance_id: id })).not.toBe('');
    expect((await fixture.store.status.findInstance({ id }))?.state).toBe('READY');
  });

  it('does not time out a run that has run for only a second', async () => {
    const worker = fixture.worker();
    const id = await fixture.submit({ execution_timeout: 60_000 });
    await fixture.until(() => worker.has.has(id), 'it runs');
    fixture.clock.step(hour);
    await jumped();
    await fixture.ticks(5);
    expect((await fixture.store.status.findInstance({ id }))?.state).toBe('EXECUTING');
    // The tracker does not wait for ever for a worker that never reports the timeout.
    await fixture.until(() => !fixture.parts.groups.executions.has(id), 'it is given up', 300);
    expect(await fixture.store.status.findInstance({ id })).toMatchObject({
      state: 'FAILED',
      message: expect.stringContaining('did not report'),
    });
  });
});
