import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { decodeJob, encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { minuteMs, ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

describe('managing a schedule', () => {
  let fixture: ScheduleFixture;

  beforeEach(async () => {
    fixture = await ScheduleFixture.start();
  });

  afterEach(async () => {
    await fixture.stop();
  });

  const submit = async (fields: object): Promise<unknown> => {
    const [result] = await fixture.fixture.parts.admission.submit(
      [encodeJob(checkJob({ task_id: 'task', node_group: 'g', ...fields }))],
      false,
    );
    return result;
  };

  describe('submit', () => {
    it('treats a second schedule of a task as a duplicate, and repeats its answer for a known id', async () => {
      const id = await fixture.cron();
      expect(await submit({ cron_expression: '* * * * *' })).toMatchObject({
        outcome: 'SUBMIT_OUTCOME_DUPLICATE_IGNORED',
        existing_instance_id: id,
      });
      expect(await submit({})).toMatchObject({ outcome: 'SUBMIT_OUTCOME_DUPLICATE_IGNORED', existing_instance_id: id });
      expect(await submit({ instance_id: id, cron_expression: '* * * * *' })).toMatchObject({
        outcome: 'SUBMIT_OUTCOME_ACCEPTED',
        instance_id: id,
      });
      expect(await submit({ instance_id: id, cron_expression: '5 * * * *' })).toMatchObject({
        reason: 'INSTANCE_ID_CONFLICT',
      });
    });

    it('replaces a schedule on request, also during a run, and fires by the new one', async () => {
      const id = await fixture.cron();
      const first = await fixture.got(1);
      const later = fixture.now + 5 * minuteMs;
      expect(
        await submit({ replace_on_exist: true, repeat_interval: minuteMs, repeat_count: 1, trigger_time: later }),
      ).toMatchObject({ outcome: 'SUBMIT_OUTCOME_REPLACED', existing_instance_id: id });
      expect(await fixture.row()).toMatchObject({ fires: 0, nextAt: later });
      await fixture.finish(first);
      const second = await fixture.instance(await fixture.got(2));
      expect(second.scheduledAt).toBe(later);
      expect(await fixture.row()).toBeUndefined();
    });

    it('refuses a schedule that will never fire, but recognises a repeated submission whose last time has passed', async () => {
      expect(await submit({ cron_expression: '* * * * *', end_time: fixture.now - 1 })).toMatchObject({
        reason: 'INVALID_ARGUMENT',
        message: expect.stringContaining('would never fire'),
      });
      const once = { instance_id: fixture.newId(), cron_expression: '* * * * *', end_time: fixture.now + minuteMs };
      expect(await submit(once)).toMatchObject({ outcome: 'SUBMIT_OUTCOME_ACCEPTED' });
      await fixture.finish(await fixture.got(1));
      await fixture.minutes(2);
      expect(await submit(once)).toMatchObject({ outcome: 'SUBMIT_OUTCOME_ACCEPTED', instance_id: once.instance_id });
      await fixture.minutes(2);
      expect(fixture.worker.got).toHaveLength(1);
    });
  });

  describe('suspend and resume', () => {
    it('stops and resumes a schedule, and skips the times in between', async () => {
      await fixture.cron();
      await fixture.finish(await fixture.got(1));
      expect(await fixture.control.suspend(fixture.name)).toMatchObject({
        changed: true,
        schedule: { state: 'SUSPENDED', nextAt: undefined },
        nextTimes: [],
      });
      expect(await fixture.control.suspend(fixture.name)).toMatchObject({ changed: false });
      await fixture.minutes(3);
      expect(await fixture.states()).toEqual(['SUCCEEDED']);
      const resumedAt = fixture.now;
      const resumed = await fixture.control.resume(fixture.name);
      expect(resumed).toMatchObject({ changed: true, schedule: { state: 'ACTIVE', fires: 1 } });
      expect(resumed.nextTimes).toHaveLength(10);
      expect(await fixture.control.resume(fixture.name)).toMatchObject({ changed: false });
      const second = await fixture.instance(await fixture.got(2));
      expect(second.scheduledAt).toBeGreaterThanOrEqual(resumedAt);
      expect(await fixture.states()).toEqual(['SUCCEEDED', 'EXECUTING']);
    });

    it('cancels waiting runs, while running ones continue', async () => {
      await fixture.cron({ blocking_policy: { strategy: 'SERIAL', limit: 5 } });
      const first = await fixture.got(1);
      await fixture.until(async () => (await fixture.runs()).length === 3, 'two wait');
      const waiting = (await fixture.runs()).slice(1).map(({ id }) => id);
      expect(await fixture.control.suspend(fixture.name)).toMatchObject({
        changed: true,
        runs: { running: [first], cancelled: waiting, more: false },
      });
      expect(await fixture.states()).toEqual(['EXECUTING', 'CANCELLED', 'CANCELLED']);
      expect(await fixture.finish(first)).toMatchObject({ state: 'SUCCEEDED' });
      await fixture.minutes(2);
      expect(fixture.worker.got).toEqual([first]);
    });

    it('allows retries again for a run that was active at the resume, and never has two runs at once', async () => {
      await fixture.cron({ max_retry_times: 3, retry_policy: { delay: 1_000 } });
      const first = await fixture.got(1);
      await fixture.control.suspend(fixture.name);
      await fixture.control.resume(fixture.name);
      await fixture.until(async () => (await fixture.runs()).length === 2, 'the next time comes');
      expect((await fixture.runs())[1]).toMatchObject({ state: 'DISCARDED' });
      await fixture.finish(first, 'LATER');
      expect(await fixture.got(2)).toBe(first);
    });

    it('fires no time twice when the clock was set back in the meantime', async () => {
      await fixture.cron();
      const first = await fixture.finish(await fixture.got(1));
      await fixture.control.suspend(fixture.name);
      const epoch = (): number => fixture.fixture.parts.groups.partitions.get(0)?.epoch ?? 0;
      const before = epoch();
      fixture.fixture.clock.step(-10 * minuteMs);
      await fixture.until(
        () => epoch() > before && fixture.fixture.parts.ownership.serving,
        'the partition is loaded anew',
      );
      const { nextTimes } = await fixture.control.resume(fixture.name);
      const soon = Math.ceil(fixture.now / minuteMs) * minuteMs;
      const times = Array.from({ length: 11 }, (_, i) => soon + i * minuteMs);
      expect(times).toContain(first.scheduledAt);
      expect(nextTimes).toEqual(times.filter((time) => time !== first.scheduledAt));
    });

    it('refuses to resume a schedule that would never fire', async () => {
      await fixture.cron({ end_time: fixture.now + 2 * minuteMs });
      await fixture.control.suspend(fixture.name);
      await fixture.minutes(3);
      await expect(fixture.control.resume(fixture.name)).rejects.toMatchObject({ reason: 'NEVER_FIRES' });
      expect(await fixture.row()).toMatchObject({ state: 'SUSPENDED' });
    });

    it('restarts a fixed delay', async () => {
      await fixture.repeat({ repeat_mode: 'FIXED_DELAY' });
      const first = await fixture.got(1);
      await fixture.control.suspend(fixture.name);
      await fixture.finish(first);
      await fixture.minutes(2);
      expect(fixture.worker.got).toEqual([first]);
      const at = fixture.now;
      expect((await fixture.control.resume(fixture.name)).nextTimes).toEqual([at + minuteMs]);
      await fixture.got(2);
    });
  });

  describe('delete and cancel', () => {
    it('lets running jobs end with delete', async () => {
      await fixture.cron({ blocking_policy: { strategy: 'SERIAL' } });
      const first = await fixture.got(1);
      await fixture.until(async () => (await fixture.runs()).length === 2, 'one waits');
      const second = (await fixture.runs())[1]?.id;
      expect(await fixture.control.remove(fixture.name)).toEqual({
        running: [first],
        cancelled: [second],
        more: false,
      });
      const { control, name } = fixture;
      for (const again of [
        () => control.remove(name),
        () => control.suspend(name),
        () => control.resume(name),
        () => fixture.trigger(),
      ]) {
        await expect(again()).rejects.toMatchObject({
          reason: 'NOT_FOUND',
          message: expect.stringContaining('lts schedule get'),
        });
      }
      expect(await fixture.finish(first)).toMatchObject({ state: 'SUCCEEDED' });
      await fixture.minutes(2);
      expect(fixture.worker.got).toEqual([first]);
    });

    it('shows a deleted or cancelled schedule with its last fire until the retention deletes it', async () => {
      await expect(fixture.control.get(fixture.name)).rejects.toMatchObject({
        reason: 'NOT_FOUND',
        message: expect.stringMatching(/no schedule task; .* ended too long ago to be kept /),
      });
      const id = await fixture.cron({ payload: Buffer.from('hi') });
      const first = await fixture.got(1);
      await fixture.control.remove(fixture.name);
      const { scheduledAt } = await fixture.instance(first);
      const deleted = {
        schedule_id: id,
        state: 'SCHEDULE_STATE_DELETED',
        ended_at: fixture.now,
        last_fire_time: scheduledAt,
      };
      expect(await fixture.shown()).toMatchObject({
        ...deleted,
        job: { cron_expression: '* * * * *', payload: Buffer.from('hi') },
      });
      const second = await fixture.cron();
      expect(await fixture.shown()).toMatchObject({ schedule_id: second, state: 'SCHEDULE_STATE_ACTIVE' });
      await fixture.control.remove(fixture.name);
      expect(await fixture.shown()).toMatchObject({
        schedule_id: second,
        state: 'SCHEDULE_STATE_DELETED',
        ended_at: fixture.now,
        last_fire_time: scheduledAt,
      });
    });

    it('shows a schedule that has ended by itself', async () => {
      const id = await fixture.repeat({ repeat_count: 2 });
      await fixture.finish(await fixture.got(1));
      const last = await fixture.instance(await fixture.got(2));
      expect(await fixture.row()).toBeUndefined();
      expect(await fixture.shown()).toMatchObject({
        schedule_id: id,
        state: 'SCHEDULE_STATE_OVER',
        ended_at: last.createdAt,
        last_fire_time: last.scheduledAt,
      });
      await expect(fixture.control.get(fixture.name, true)).rejects.toMatchObject({ reason: 'NOT_FOUND' });
    });

    it('stops running jobs with a cancel after the delete', async () => {
      await fixture.cron();
      const first = await fixture.got(1);
      await fixture.control.remove(fixture.name);
      const answer = await fixture.fixture.parts.cancellation.cancel({
        node_group: 'g',
        task_id: 'task',
        instance_id: '',
      });
      expect(answer).toEqual({
        outcome: 'CANCEL_OUTCOME_CANCELLING',
        instance_ids: [first],
        instance_count: 1,
      });
      expect(await fixture.finish(first, 'CANCELLED')).toMatchObject({ state: 'CANCELLED' });
      await fixture.minutes(2);
      expect(fixture.worker.got).toEqual([first]);
    });

    it('returns the first thousand of very many runs, says that there are more, and ends them all', async () => {
      await fixture.cron({ cron_expression: '0 0 1 1 *', rely_on_prev_cycle: false });
      await Promise.all(Array.from({ length: 1_100 }, () => fixture.trigger()));
      const answer = await fixture.control.remove(fixture.name);
      expect([answer.cancelled.length + answer.running.length, answer.more]).toEqual([1_000, true]);
      await fixture.fixture.parts.cancellation.cancel({ node_group: 'g', task_id: 'task', instance_id: '' });
      const { groups } = fixture.fixture.parts;
      await fixture.until(() => groups.group('g', 0).readyCount === 0 && !groups.hasHalted('g'), 'all have ended');
      const { rows } = await fixture.fixture.store.status.listInstances({
        nodeGroup: 'g',
        taskId: 'task',
        states: ['CANCELLED', 'CANCELLING'],
        before: undefined,
        limit: 2_000,
      });
      expect(rows).toHaveLength(1_100);
    });

    it('refuses to cancel a schedule, also a suspended one without a run', async () => {
      const id = await fixture.cron({ cron_expression: '0 0 1 1 *' });
      await fixture.control.suspend(fixture.name);
      await expect(
        fixture.fixture.parts.cancellation.cancel({ node_group: 'g', task_id: 'task', instance_id: '' }),
      ).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
      expect(await fixture.shown()).toMatchObject({ schedule_id: id, state: 'SCHEDULE_STATE_SUSPENDED' });
    });

    it('cancels a single run, while the schedule continues', async () => {
      await fixture.cron({ blocking_policy: { strategy: 'SERIAL' } });
      const first = await fixture.got(1);
      await fixture.until(async () => (await fixture.runs()).length === 2, 'one waits');
      const held = (await fixture.runs())[1]?.id ?? '';
      await fixture.fixture.parts.cancellation.cancel({ node_group: 'g', task_id: '', instance_id: held });
      await fixture.finish(first);
      const next = await fixture.got(2);
      expect(next).not.toBe(held);
      expect(await fixture.instance(held)).toMatchObject({ state: 'CANCELLED' });
    });

    it('searches for an ended schedule only when no other search runs', async () => {
      const { store } = fixture.fixture;
      const begun: (() => void)[] = [];
      store.status.findPastSchedule = () => new Promise((resolve) => begun.push(() => resolve(undefined)));
      const answers = ['one', 'two'].map((taskId) =>
        fixture.control.get({ nodeGroup: 'g', taskId }).catch((error: unknown) => error),
      );
      await fixture.until(() => begun.length > 0, 'the first one begins');
      await fixture.fixture.ticks(2);
      expect(begun).toHaveLength(1);
      begun[0]?.();
      await fixture.until(() => begun.length > 1, 'the second one begins');
      begun[1]?.();
      expect(await Promise.all(answers)).toMatchObject([{ reason: 'NOT_FOUND' }, { reason: 'NOT_FOUND' }]);
    });

    it('accepts a new schedule of the same task afterwards', async () => {
      await fixture.cron();
      const first = await fixture.got(1);
      await fixture.control.remove(fixture.name);
      await fixture.repeat({ trigger_time: fixture.now + 10_000 });
      // There are still never two runs at once.
      await fixture.until(async () => (await fixture.runs()).length === 2, 'its first time comes');
      expect((await fixture.runs())[1]).toMatchObject({ state: 'DISCARDED' });
      await fixture.finish(first);
      await fixture.got(2);
    });
  });

  describe('trigger', () => {
    it('refuses a time in the future, and accepts the present one', async () => {
      await fixture.cron();
      await expect(fixture.trigger({ scheduledTime: fixture.now + 1_000 })).rejects.toMatchObject({
        reason: 'INVALID_ARGUMENT',
        message: expect.stringContaining('in the future'),
      });
      await expect(fixture.trigger({ scheduledTime: Number.MAX_SAFE_INTEGER })).rejects.toMatchObject({
        reason: 'INVALID_ARGUMENT',
      });
      expect(await fixture.trigger({ scheduledTime: fixture.now })).toMatchObject({ waits: false });
    });

    it('makes a run at once, with other parameters and for another time, without changing the next time', async () => {
      await fixture.cron({ cron_expression: '0 0 1 1 *', ext_params: { a: '1', b: '2' }, payload: Buffer.from('own') });
      const before = await fixture.row();
      const { instanceId, waits } = await fixture.trigger({
        extParams: { a: '3' },
        payload: Buffer.from('other'),
        scheduledTime: 5_000,
      });
      expect(waits).toBe(false);
      expect(await fixture.got(1)).toBe(instanceId);
      const run = await fixture.finish(instanceId);
      expect(run).toMatchObject({ state: 'SUCCEEDED', scheduledAt: 5_000, taskId: 'task' });
      const job = decodeJob(run.job ?? Buffer.alloc(0));
      expect([job.ext_params, job.payload.toString(), job.task_id]).toEqual([{ a: '3', b: '2' }, 'other', 'task']);
      expect(await fixture.row()).toEqual({ ...before, manualRuns: 1, lastManualAt: expect.any(Number) });
    });

    it('waits for a run that is still active', async () => {
      await fixture.cron();
      const first = await fixture.got(1);
      const { instanceId, waits } = await fixture.trigger();
      expect(waits).toBe(true);
      await fixture.fixture.ticks(3);
      expect(fixture.worker.got).toEqual([first]);
      await fixture.finish(first);
      expect(await fixture.got(2)).toBe(instanceId);
    });

    it('does not wait where runs overlap', async () => {
      await fixture.cron({ rely_on_prev_cycle: false });
      await fixture.got(1);
      expect(await fixture.trigger()).toMatchObject({ waits: false });
      await fixture.got(2);
    });

    it('makes one run, however often it is called with the same id', async () => {
      await fixture.cron({ cron_expression: '0 0 1 1 *' });
      const instanceId = fixture.newId();
      expect(await fixture.trigger({ instanceId })).toEqual({ instanceId, waits: false });
      await fixture.got(1);
      expect(await fixture.trigger({ instanceId })).toEqual({ instanceId, waits: false, isResent: true });
      const other = await fixture.fixture.submit();
      await expect(fixture.trigger({ instanceId: other })).rejects.toMatchObject({ reason: 'INSTANCE_ID_CONFLICT' });
      await fixture.fixture.ticks(3);
      expect(await fixture.states()).toEqual(['EXECUTING']);
    });

    it('makes a run of a suspended schedule, with retries', async () => {
      await fixture.cron({ max_retry_times: 1, retry_policy: { delay: 1_000 } });
      await fixture.control.suspend(fixture.name);
      const { instanceId } = await fixture.trigger();
      await fixture.got(1);
      await fixture.finish(instanceId, 'LATER');
      expect(await fixture.got(2)).toBe(instanceId);
      expect(await fixture.finish(instanceId)).toMatchObject({ state: 'SUCCEEDED' });
      expect(await fixture.row()).toMatchObject({ state: 'SUSPENDED', fires: 0 });
    });

    it('is refused without a schedule', async () => {
      await expect(fixture.trigger()).rejects.toMatchObject({ reason: 'NOT_FOUND' });
      await fixture.fixture.submit({ task_id: 'task', trigger_time: fixture.now + minuteMs });
      await expect(fixture.trigger()).rejects.toMatchObject({ reason: 'NOT_FOUND' });
    });
  });
});
