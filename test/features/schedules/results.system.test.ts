import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { sized } from '../../kit/sized.ts';
import { minuteMs, ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

// Tests the effects of each result for {cron, repeat} × {one run after the other, overlapping runs}.

const kinds = [
  ['cron, one after the other', 'cron', true],
  ['cron, overlapping', 'cron', false],
  ['repeat, one after the other', 'repeat', true],
  ['repeat, overlapping', 'repeat', false],
] as const;

/** Only the first and the last kind differ. The two others are tested in the long run. */
const tried = kinds.filter((_kind, i) => i % 3 === 0 || sized(0, 1) === 1);

describe.each(tried)('%s', (_name, kind, rely) => {
  let fixture: ScheduleFixture;

  beforeEach(async () => {
    fixture = await ScheduleFixture.start();
  });

  afterEach(async () => {
    await fixture.stop();
  });

  const submit = (fields: object = {}): Promise<string> =>
    fixture[kind]({ rely_on_prev_cycle: rely, retry_policy: { delay: 5_000 }, ...fields });
  /** A cron ends by its end_time, a repeat by its count. */
  const twice = (): object =>
    kind === 'cron' ? { end_time: (Math.floor(fixture.now / minuteMs) + 2) * minuteMs } : { repeat_count: 2 };

  it.each([
    ['SUCCESS', 'SUCCEEDED'],
    ['FAILED', 'FAILED'],
    ['LATER', 'FAILED'],
    ['EXCEPTION', 'FAILED'],
  ] as const)('ends a run for good after %s without retries, and fires at its next time', async (outcome, state) => {
    await submit();
    const first = await fixture.finish(await fixture.got(1), outcome);
    expect(first.state).toBe(state);
    const second = await fixture.instance(await fixture.got(2));
    expect(second.scheduledAt).toBe(first.scheduledAt + minuteMs);
    expect(second).toMatchObject({ taskId: 'task', state: 'EXECUTING', attempts: 1 });
    expect(second.id).not.toBe(first.id);
    expect(await fixture.row()).toMatchObject({
      fires: 2,
      lastAt: second.scheduledAt,
      nextAt: second.scheduledAt + minuteMs,
    });
  });

  it.each(['LATER', 'EXCEPTION'] as const)('retries the same run after %s, and counts it once', async (outcome) => {
    await submit({ max_retry_times: 2 });
    const id = await fixture.got(1);
    const { scheduledAt } = await fixture.instance(id);
    expect(await fixture.finish(id, outcome)).toMatchObject({ state: 'WAITING', retryTimes: 1, scheduledAt });
    expect(await fixture.got(2)).toBe(id);
    expect(await fixture.finish(id)).toMatchObject({ state: 'SUCCEEDED', attempts: 2, scheduledAt });
    expect(await fixture.row()).toMatchObject({ fires: 1, nextAt: scheduledAt + minuteMs });
    expect((await fixture.instance(await fixture.got(3))).scheduledAt).toBe(scheduledAt + minuteMs);
  });

  it('ends after exactly repeat_count runs, also when they fail and are retried', async () => {
    await submit({ ...twice(), max_retry_times: 1 });
    const first = await fixture.got(1);
    await fixture.finish(first, 'LATER');
    await fixture.got(2);
    await fixture.finish(first, 'EXCEPTION');
    const second = await fixture.got(3);
    expect(await fixture.row()).toBeUndefined();
    // The schedule has ended, but its last run still has a retry.
    await fixture.finish(second, 'LATER');
    expect(await fixture.got(4)).toBe(second);
    await fixture.finish(second);
    await fixture.minutes(3);
    expect((await fixture.runs()).map(({ id, state }) => [id, state])).toEqual([
      [first, 'FAILED'],
      [second, 'SUCCEEDED'],
    ]);
    expect(fixture.worker.got).toHaveLength(4);
  });

  it('continues the same run after a lost worker, and skips no time', async () => {
    await submit();
    const id = await fixture.got(1);
    fixture.fixture.parts.directory.closed(fixture.worker.worker, fixture.worker.session, true);
    fixture.worker = fixture.fixture.worker(8);
    // Waits for the grace time, in which one or more scheduled times may come.
    await fixture.until(() => fixture.worker.has.has(id), 'it runs again');
    expect(fixture.worker.has.get(id)).toBe(2);
    const { scheduledAt } = await fixture.instance(id);
    await fixture.finish(id);
    await fixture.until(
      async () => (await fixture.runs()).some((run) => run.scheduledAt === scheduledAt + minuteMs),
      'the next time comes',
    );
    expect((await fixture.runs())[1]).toMatchObject({ scheduledAt: scheduledAt + minuteMs });
  });

  it('does not fire because of a late result', async () => {
    await submit();
    const id = await fixture.got(1);
    await fixture.finish(id);
    fixture.worker.has.set(id, 1);
    fixture.worker.finish([id], 'LATER');
    await fixture.fixture.ticks(5);
    expect(await fixture.instance(id)).toMatchObject({ state: 'SUCCEEDED', attempts: 1 });
    expect(fixture.worker.got).toHaveLength(1);
  });

  it.each(['suspend', 'remove', 'cancel'] as const)(
    'does not retry a run that was active when the schedule was ended by %s',
    async (how) => {
      await submit({ max_retry_times: 5 });
      const id = await fixture.got(1);
      await fixture.control[how === 'suspend' ? how : 'remove'](fixture.name);
      if (how === 'cancel')
        await fixture.fixture.parts.cancellation.cancel({ node_group: 'g', task_id: 'task', instance_id: '' });
      const ended = await fixture.finish(id, 'LATER');
      expect(ended.state).toBe(how === 'cancel' ? 'CANCELLED' : 'FAILED');
      await fixture.minutes(3);
      expect(await fixture.states()).toHaveLength(1);
      expect(fixture.worker.got).toHaveLength(1);
      expect((await fixture.row())?.state).toBe(how === 'suspend' ? 'SUSPENDED' : undefined);
    },
  );
});
