import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ScheduleBench } from './schedule-fixture.js';

describe('the owner of schedules mends', () => {
  let bench: ScheduleBench;

  beforeEach(async () => {
    bench = await ScheduleBench.start();
  });

  afterEach(() => bench.bench.stop());

  it('a due schedule that is missing in memory', async () => {
    await bench.cron({ cron_expression: '0 0 1 1 *' });
    await bench.bench.ticks(3);
    const due = bench.now;
    bench.bench.damage.prepare('UPDATE schedule SET next_at = ?').run(due);
    expect((await bench.instance(await bench.got(1))).scheduledAt).toBe(due);
    expect(await bench.bench.repairs()).toEqual({ FIRE: 1 });
  });

  it('a run that waits for an earlier one that no longer exists', async () => {
    await bench.cron({ blocking_policy: { strategy: 'SERIAL' } });
    const first = await bench.got(1);
    await bench.until(async () => (await bench.runs()).length === 2, 'one waits');
    const held = (await bench.runs())[1]?.id;
    const seq = bench.bench.seqOf(first);
    for (const table of ['executing', 'task', 'instance'])
      bench.bench.damage.prepare(`DELETE FROM ${table} WHERE seq = ?`).run(seq);
    expect(await bench.got(2)).toBe(held);
    await bench.until(
      async () => 'EXECUTION_DROPPED' in (await bench.bench.repairs()),
      'its execution is dropped, too',
    );
    expect(await bench.bench.repairs()).toEqual({ EXECUTION_DROPPED: 1, HELD_RUN: 1 });
  });
});
