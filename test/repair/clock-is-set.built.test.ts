import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { newId } from '../../shared/ids.js';
import { eventually } from '../kit/eventually.js';
import { RepairBench } from './repair-fixture.js';

const hour = 3_600_000;
const month = 30 * 24 * hour;

describe('a tracker whose clock is set', () => {
  let bench: RepairBench;

  beforeEach(async () => {
    bench = await RepairBench.start();
  });

  afterEach(() => bench.stop());

  const jumped = (): Promise<unknown> =>
    bench.until(
      () => bench.lines.some(([event]) => event === 'clock.jumped') && bench.parts.ownership.serving,
      'it has noticed, and goes on',
    );

  it('deletes no runs when the clock has just jumped a month ahead, but does when it stays there', async () => {
    const worker = bench.worker();
    const ids = await Promise.all(
      [1, 2, 3].map(() => bench.submit({ need_feedback: true, submit_node_group: 'clients' })),
    );
    await bench.until(() => ids.every((id) => worker.has.has(id)), 'they run');
    worker.finish(ids);
    const owed = (): Promise<number> =>
      bench.store.status.listFeedback('clients', false, 10).then(({ length }) => length);
    await eventually(async () => (await owed()) === 3);
    // The tracker trusts a clock that has been steady for this time.
    await bench.clock.advance(2 * hour);
    bench.clock.step(month);
    await jumped();
    await bench.ticks(130);
    expect(await owed()).toBe(3);
    expect((await bench.store.status.findInstance({ id: ids[0] ?? '' }))?.state).toBe('SUCCEEDED');
    await bench.clock.advance(hour);
    await bench.ticks(61);
    await eventually(async () => (await owed()) === 0, { what: 'the retention goes on' });
  });

  it('accepts jobs whose ids are from before the jump', async () => {
    const id = newId(bench.clock.now());
    bench.clock.step(month);
    await jumped();
    expect(await bench.submit({ instance_id: id })).not.toBe('');
    expect((await bench.store.status.findInstance({ id }))?.state).toBe('READY');
  });

  it('does not time out a run that has run for only a second', async () => {
    const worker = bench.worker();
    const id = await bench.submit({ execution_timeout: 60_000 });
    await bench.until(() => worker.has.has(id), 'it runs');
    bench.clock.step(hour);
    await jumped();
    await bench.ticks(5);
    expect((await bench.store.status.findInstance({ id }))?.state).toBe('EXECUTING');
    // The tracker does not wait for ever for a worker that never reports the timeout.
    await bench.until(() => !bench.parts.groups.executions.has(id), 'it is given up', 300);
    expect(await bench.store.status.findInstance({ id })).toMatchObject({
      state: 'FAILED',
      message: expect.stringContaining('did not report'),
    });
  });
});
