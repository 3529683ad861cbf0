import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { minuteMs, ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

describe.each([
  ['with a limit', { blocking_policy: { strategy: 'CONCURRENT', limit: 5 }, rely_on_prev_cycle: false }],
  ['without a limit', { rely_on_prev_cycle: false }],
])('a new schedule %s that owes a time whose earlier run lives, since the clock was set back', (_name, fields) => {
  let fixture: ScheduleFixture;

  beforeEach(async () => {
    fixture = await ScheduleFixture.start();
  });

  afterEach(() => fixture.stop());

  /** Sets the clock to before the run's time, makes the schedule again, and expects it to pass that time. */
  async function expectItToFireOn(id: string): Promise<void> {
    const { scheduledAt } = await fixture.instance(id);
    const { parts, clock } = fixture.fixture;
    const epoch = (): number => parts.groups.partitions.get(0)?.epoch ?? 0;
    const before = epoch();
    clock.step(scheduledAt - minuteMs / 2 - fixture.now);
    await fixture.until(() => epoch() > before && parts.ownership.serving, 'the partition is loaded again');
    await fixture.cron(fields);
    await fixture.until(async () => (await fixture.runs()).length >= 3, 'the next time has come', 150);
    const [, same, next] = await fixture.runs();
    expect(same).toMatchObject({ scheduledAt, state: 'DISCARDED', message: `run ${id} of this time is still going` });
    expect(next?.scheduledAt).toBe(scheduledAt + minuteMs);
    expect(await fixture.got(2)).toBe(next?.id);
  }

  it('fires on beside the running run of a deleted schedule', async () => {
    await fixture.cron(fields);
    const id = await fixture.got(1);
    await fixture.control.remove(fixture.name);
    expect((await fixture.instance(id)).state).toBe('EXECUTING');
    await expectItToFireOn(id);
  });

  it('fires on while the last run of an ended schedule waits for its retry', async () => {
    const nextMinute = (Math.floor(fixture.now / minuteMs) + 1) * minuteMs;
    const retry = { max_retry_times: 1, retry_policy: { law: 'FIXED', delay: 60 * minuteMs } };
    await fixture.cron({ ...fields, ...retry, start_time: nextMinute, end_time: nextMinute + 1_000 });
    const id = await fixture.got(1);
    expect((await fixture.finish(id, 'EXCEPTION')).state).toBe('WAITING');
    await expectItToFireOn(id);
  });
});
