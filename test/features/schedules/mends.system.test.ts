import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

describe('the owner of schedules mends', () => {
  let fixture: ScheduleFixture;

  beforeEach(async () => {
    fixture = await ScheduleFixture.start();
  });

  afterEach(() => fixture.fixture.stop());

  it('a due schedule that is missing in memory', async () => {
    await fixture.cron({ cron_expression: '0 0 1 1 *' });
    await fixture.fixture.ticks(3);
    const due = fixture.now;
    fixture.fixture.damage.prepare('UPDATE schedule SET next_at = ?').run(due);
    expect((await fixture.instance(await fixture.got(1))).scheduledAt).toBe(due);
    expect(await fixture.fixture.repairs()).toEqual({ FIRE: 1 });
  });

  it('a run that waits for an earlier one that no longer exists', async () => {
    await fixture.cron({ blocking_policy: { strategy: 'SERIAL' } });
    const first = await fixture.got(1);
    await fixture.until(async () => (await fixture.runs()).length === 2, 'one waits');
    const held = (await fixture.runs())[1]?.id;
    const seq = fixture.fixture.seqOf(first);
    for (const table of ['executing', 'task', 'instance'])
      fixture.fixture.damage.prepare(`DELETE FROM ${table} WHERE seq = ?`).run(seq);
    expect(await fixture.got(2)).toBe(held);
    await fixture.until(
      async () => 'EXECUTION_DROPPED' in (await fixture.fixture.repairs()),
      'its execution is dropped, too',
    );
    expect(await fixture.fixture.repairs()).toEqual({ EXECUTION_DROPPED: 1, HELD_RUN: 1 });
  });
});
