import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { toInstance } from '../../../services/job-tracker/core/reads/instance-views.ts';
import { minuteMs, ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

describe('a schedule on a whole tracker', () => {
  let fixture: ScheduleFixture;

  beforeEach(async () => {
    fixture = await ScheduleFixture.start();
  });

  afterEach(async () => {
    await fixture.stop();
  });

  /** Waits for the second time while the first run is active. */
  async function secondTime(): Promise<string> {
    const first = await fixture.got(1);
    await fixture.until(async () => (await fixture.runs()).length > 1, 'the second time comes');
    return first;
  }

  describe('whose last run is still active', () => {
    it('discards the new time by default, and names that run', async () => {
      await fixture.cron();
      const first = await secondTime();
      const [, second] = await fixture.runs();
      expect(second).toMatchObject({ state: 'DISCARDED', message: `run ${first} is still active`, attempts: 0 });
      await fixture.finish(first);
      await fixture.got(2);
      expect(await fixture.row()).toMatchObject({ fires: 2 });
      expect(fixture.fixture.parts.scheduler.fires.outcomes).toEqual({ fired: 2, missed: 0, discarded: 1 });
    });

    it('ends a run that only waits for its retry', async () => {
      await fixture.cron({ max_retry_times: 5, retry_policy: { delay: 10 * minuteMs } });
      const first = await fixture.got(1);
      await fixture.finish(first, 'LATER');
      const second = await fixture.got(2);
      expect(second).not.toBe(first);
      expect(await fixture.instance(first)).toMatchObject({
        state: 'FAILED',
        message: `not retried, because run ${second} of ${new Date((await fixture.instance(second)).scheduledAt).toISOString()} was due`,
      });
    });

    it('queues the new time with SERIAL, and discards it when the queue is full', async () => {
      await fixture.cron({ blocking_policy: { strategy: 'SERIAL', limit: 2 } });
      const first = await fixture.got(1);
      await fixture.until(async () => (await fixture.runs()).length === 4, 'four times have come');
      const [, second, third, fourth] = await fixture.runs();
      expect([second?.state, third?.state]).toEqual(['WAITING', 'WAITING']);
      expect(fourth).toMatchObject({
        state: 'DISCARDED',
        message: `the queue is full: 2 of 2 runs wait behind run ${first}`,
      });
      expect(fixture.worker.got).toEqual([first]);
      await fixture.finish(first);
      expect(await fixture.got(2)).toBe(second?.id);
      expect(await fixture.finish(second?.id ?? '')).toMatchObject({
        state: 'SUCCEEDED',
        scheduledAt: second?.scheduledAt,
      });
      expect(await fixture.got(3)).toBe(third?.id);
    });

    it('cancels that run with COVER_EARLY, and starts only when it has ended', async () => {
      await fixture.cron({ blocking_policy: { strategy: 'COVER_EARLY' } });
      const first = await secondTime();
      const { id: second = '', scheduledAt: secondAt = 0 } = (await fixture.runs())[1] ?? {};
      await fixture.until(async () => (await fixture.instance(first)).state === 'CANCELLING', 'it is asked to stop');
      expect(fixture.worker.got).toEqual([first]);
      // The worker does not stop the run for a while, so the waiting run is covered, too.
      await fixture.until(async () => (await fixture.runs()).length === 3, 'the third time comes');
      const { id: third = '', scheduledAt: thirdAt = 0 } = (await fixture.runs())[2] ?? {};
      await fixture.until(async () => (await fixture.instance(second)).state === 'DISCARDED', 'it is covered');
      expect((await fixture.instance(second)).message).toBe(
        `covered by run ${third} of ${new Date(thirdAt).toISOString()}`,
      );
      const reason = `covered by run ${second} of ${new Date(secondAt).toISOString()}`;
      expect(toInstance(await fixture.instance(first), fixture.fixture.parts.groups).message).toBe(reason);
      expect(await fixture.finish(first, 'CANCELLED')).toMatchObject({ state: 'CANCELLED', message: reason });
      expect(await fixture.got(2)).toBe(third);
    });

    it('ends a run that only waits for its retry with COVER_EARLY, and names the new run', async () => {
      await fixture.cron({
        blocking_policy: { strategy: 'COVER_EARLY' },
        max_retry_times: 5,
        retry_policy: { delay: 10 * minuteMs },
      });
      const first = await fixture.got(1);
      await fixture.finish(first, 'LATER');
      const second = await fixture.got(2);
      const { scheduledAt } = await fixture.instance(second);
      expect(await fixture.instance(first)).toMatchObject({
        state: 'CANCELLED',
        message: `covered by run ${second} of ${new Date(scheduledAt).toISOString()}`,
      });
    });

    it('has simultaneous runs with CONCURRENT, up to its limit', async () => {
      await fixture.cron({ rely_on_prev_cycle: false, blocking_policy: { strategy: 'CONCURRENT', limit: 2 } });
      const first = await fixture.got(1);
      await fixture.got(2);
      await fixture.until(async () => (await fixture.runs()).length === 3, 'the third time comes');
      expect((await fixture.runs())[2]).toMatchObject({
        state: 'DISCARDED',
        message: '2 runs are still active, and the limit is 2',
      });
      await fixture.finish(first);
      await fixture.got(3);
    });

    it('has simultaneous runs without a limit with rely_on_prev_cycle: false', async () => {
      await fixture.cron({ rely_on_prev_cycle: false });
      await fixture.got(5);
      expect(await fixture.states()).toEqual(['EXECUTING', 'EXECUTING', 'EXECUTING', 'EXECUTING', 'EXECUTING']);
    });
  });

  describe('whose times were missed', () => {
    /** Lets ten minutes pass without fires after the first run. */
    async function rest(fields: object): Promise<void> {
      await fixture.cron(fields);
      await fixture.finish(await fixture.got(1));
      fixture.fixture.clock.stand(10 * minuteMs);
      await fixture.until(async () => (await fixture.runs()).length >= 10, 'all times are answered');
    }

    it('runs the newest one by default', async () => {
      await rest({});
      const runs = (await fixture.runs()).slice(1);
      const missed = runs.filter(({ state }) => state === 'MISSED');
      expect(missed.length).toBeGreaterThanOrEqual(8);
      expect(fixture.fixture.parts.scheduler.fires.outcomes.missed).toBe(missed.length);
      expect(missed[0]).toMatchObject({ message: 'missed: its schedule was late by more than 60000 ms', attempts: 0 });
      const ran = runs.findIndex(({ state }) => state !== 'MISSED');
      expect(ran).toBe(missed.length);
      const times = runs.map(({ scheduledAt }) => scheduledAt);
      expect(times).toEqual(times.map((_time, index) => (times[0] ?? 0) + index * minuteMs));
    });

    it('runs none of them with SKIP', async () => {
      await rest({ misfire_policy: { action: 'SKIP' }, rely_on_prev_cycle: false });
      expect(await fixture.row()).toMatchObject({ state: 'ACTIVE' });
      const ran = (await fixture.runs()).filter(({ state }) => state !== 'MISSED');
      // The first run, and the one whose time was within the threshold.
      expect(ran.length).toBeLessThanOrEqual(3);
    });

    it('runs the newest n with FIRE_ALL, one after the other', async () => {
      await rest({ misfire_policy: { action: 'FIRE_ALL', newest: 3 } });
      const held = (await fixture.runs()).filter(({ state }) => state === 'WAITING' || state === 'EXECUTING');
      expect(held.length).toBeGreaterThanOrEqual(3);
      for (let run = 0; run < 3; run++) {
        const id = await fixture.got(2 + run);
        expect(fixture.worker.has.size).toBe(1);
        expect(id).toBe(held[run]?.id);
        await fixture.finish(id);
      }
    });

    it('counts only those that run towards repeat_count', async () => {
      await fixture.repeat({ repeat_count: 3, rely_on_prev_cycle: false });
      await fixture.finish(await fixture.got(1));
      fixture.fixture.clock.stand(10 * minuteMs);
      await fixture.got(3);
      await fixture.until(async () => (await fixture.row()) === undefined, 'it is over');
      const states = await fixture.states();
      expect(states.filter((state) => state !== 'MISSED')).toHaveLength(3);
    });
  });

  it('discards times of overlapping runs while the backlog of the group is full', async () => {
    await fixture.fixture.parts.limits.set('g', { backlog: 2 });
    await fixture.repeat({ rely_on_prev_cycle: false });
    await fixture.until(
      async () => (await fixture.states()).filter((state) => state === 'DISCARDED').length >= 2,
      'times are discarded',
      900,
    );
    const runs = await fixture.runs();
    // The first runs have the slots of the worker, the next ones fill the backlog, and the others are discarded.
    expect(runs.slice(0, 12).map(({ state }) => state)).toEqual([
      ...Array.from({ length: 8 }, () => 'EXECUTING'),
      'READY',
      'READY',
      'DISCARDED',
      'DISCARDED',
    ]);
    expect(runs[10]?.message).toBe('the backlog of group g is full: 2 jobs wait, the limit is 2');
    const instanceId = runs[9]?.id ?? '';
    await expect(fixture.trigger()).rejects.toMatchObject({ reason: 'BACKLOG_FULL' });
    expect(await fixture.trigger({ instanceId })).toMatchObject({ instanceId });
    await fixture.finish(fixture.worker.got[0] ?? '');
    await fixture.got(9);
    await fixture.until(
      async () => (await fixture.runs()).slice(12).some(({ state }) => state === 'READY'),
      'a time runs again',
    );
  });

  describe('with a fixed delay', () => {
    it('fires its interval after the end of the run', async () => {
      await fixture.repeat({ repeat_mode: 'FIXED_DELAY', repeat_count: 3 });
      const first = await fixture.got(1);
      await fixture.minutes(3);
      expect(await fixture.row()).toMatchObject({ fires: 1, nextAt: undefined });
      expect(await fixture.states()).toEqual(['EXECUTING']);
      const { endedAt } = await fixture.finish(first);
      const second = await fixture.instance(await fixture.got(2));
      expect(second.scheduledAt).toBeGreaterThanOrEqual(endedAt + minuteMs);
      expect(second.scheduledAt).toBeLessThan(endedAt + minuteMs + 2_000);
      await fixture.finish(second.id);
      await fixture.finish(await fixture.got(3));
      expect(await fixture.row()).toBeUndefined();
      await fixture.minutes(3);
      expect(fixture.worker.got).toHaveLength(3);
    });

    it('counts from the end of the last retry', async () => {
      await fixture.repeat({ repeat_mode: 'FIXED_DELAY', max_retry_times: 1, retry_policy: { delay: 3 * minuteMs } });
      const first = await fixture.got(1);
      await fixture.finish(first, 'LATER');
      expect(await fixture.got(2)).toBe(first);
      const { endedAt } = await fixture.finish(first);
      expect((await fixture.instance(await fixture.got(3))).scheduledAt).toBeGreaterThanOrEqual(endedAt + minuteMs);
      expect(await fixture.row()).toMatchObject({ fires: 2 });
    });
  });
});
