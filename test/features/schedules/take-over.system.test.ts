import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { minuteMs, ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

describe('a new owner', () => {
  let fixture: ScheduleFixture;

  beforeEach(async () => {
    fixture = await ScheduleFixture.start();
  });

  afterEach(async () => {
    await fixture.stop();
  });

  it('fires each time once, whenever it takes over', async () => {
    await fixture.cron({ rely_on_prev_cycle: false });
    for (let minute = 0; minute < 8; minute++) {
      await fixture.fixture.ticks(13 + minute * 7);
      await fixture.takeOver();
      for (const id of fixture.worker.has.keys()) fixture.worker.finish([id]);
    }
    const runs = (await fixture.runs()).map(({ scheduledAt }) => scheduledAt);
    expect(runs.length).toBeGreaterThan(3);
    expect(runs).toEqual(runs.map((_time, index) => (runs[0] ?? 0) + index * minuteMs));
    expect(new Set(fixture.worker.got).size).toBe(fixture.worker.got.length);
  });

  it('handles missed times before it replaces a schedule', async () => {
    await fixture.cron();
    const { store, parts } = fixture.fixture;
    const read = store.readSchedules.bind(store);
    const held: (() => void)[] = [];
    store.readSchedules = (...args) => new Promise((resolve) => held.push(() => resolve(read(...args))));
    await fixture.takeOver();
    await fixture.minutes(2);
    const yearly = (day: number) =>
      encodeJob(
        checkJob({
          instance_id: fixture.newId(),
          task_id: 'task',
          node_group: 'g',
          cron_expression: `0 0 ${day} 1 *`,
          replace_on_exist: true,
        }),
      );
    const jobs = [yearly(1), yearly(2)];
    let results: unknown;
    const submit = (): void => void parts.admission.submit(jobs, false).then((answers) => (results = answers));
    submit();
    await fixture.until(() => results !== undefined, 'the submission is answered');
    expect(results).toMatchObject(
      jobs.map(() => ({
        reason: 'TOO_MANY_CALLS',
        message: expect.stringContaining('the schedule of task task cannot be replaced yet'),
      })),
    );
    expect(await fixture.runs()).toEqual([]);

    results = undefined;
    submit();
    await fixture.fixture.ticks(2);
    store.readSchedules = read;
    for (const go of held) go();
    await fixture.until(() => results !== undefined, 'the submission is answered again');
    expect(results).toMatchObject(jobs.map(() => ({ outcome: 'SUBMIT_OUTCOME_REPLACED' })));
    await fixture.minutes(3);
    const { createdAt = 0, nextAt = 0 } = (await fixture.row()) ?? {};
    expect(new Date(nextAt).toISOString()).toMatch(/-01-02T00:00:00.000Z$/);
    // One of the missed times has run, and none is missing up to the replacement.
    const runs = await fixture.runs();
    expect(runs.filter(({ state }) => state === 'EXECUTING')).toHaveLength(1);
    const [{ scheduledAt: first } = { scheduledAt: 0 }] = runs;
    expect(runs.map(({ scheduledAt }) => scheduledAt)).toEqual(runs.map((_, index) => first + index * minuteMs));
    // The replacement was stored at `createdAt`, perhaps before the time of the last minute.
    const passed = Math.floor((createdAt - first) / minuteMs) + 1;
    expect([passed - 1, passed]).toContain(runs.length);
  });

  it('keeps held runs waiting, and releases them in order', async () => {
    await fixture.cron({ blocking_policy: { strategy: 'SERIAL', limit: 2 } });
    const first = await fixture.got(1);
    await fixture.until(async () => (await fixture.runs()).length === 3, 'two wait');
    const held = (await fixture.runs()).filter(({ state }) => state === 'WAITING').map(({ id }) => id);
    await fixture.takeOver();
    await fixture.fixture.ticks(3);
    expect(fixture.worker.got).toEqual([first]);
    await fixture.finish(first);
    expect(await fixture.got(2)).toBe(held[0]);
    await fixture.finish(held[0] ?? '');
    expect(await fixture.got(3)).toBe(held[1]);
  });

  it('still knows which run has covered another one', async () => {
    await fixture.cron({ blocking_policy: { strategy: 'COVER_EARLY' } });
    const first = await fixture.got(1);
    await fixture.until(async () => (await fixture.instance(first)).state === 'CANCELLING', 'it is asked to stop');
    const { id = '', scheduledAt = 0 } = (await fixture.runs())[1] ?? {};
    await fixture.takeOver();
    expect(await fixture.finish(first, 'CANCELLED')).toMatchObject({
      state: 'CANCELLED',
      message: `cancelled while run ${id} of ${new Date(scheduledAt).toISOString()} waited for its end`,
    });
    expect(await fixture.got(2)).toBe(id);
  });

  it('releases a held run when there is nothing left to wait for', async () => {
    await fixture.cron({ blocking_policy: { strategy: 'SERIAL' } });
    const first = await fixture.got(1);
    await fixture.until(async () => (await fixture.runs()).length === 2, 'one waits');
    const held = (await fixture.runs())[1]?.id;
    const seq = fixture.fixture.seqOf(first);
    fixture.fixture.damage.prepare('DELETE FROM executing WHERE seq = ?').run(seq);
    fixture.fixture.damage.prepare('DELETE FROM task WHERE seq = ?').run(seq);
    await fixture.takeOver();
    expect(await fixture.got(2)).toBe(held);
  });

  it('sets the next time of a fixed delay when its run is gone', async () => {
    await fixture.repeat({ repeat_mode: 'FIXED_DELAY' });
    const first = await fixture.got(1);
    await fixture.takeOver();
    await fixture.minutes(2);
    // Its run is still active.
    expect(await fixture.row()).toMatchObject({ nextAt: undefined });
    await fixture.finish(first);
    await fixture.until(async () => (await fixture.row())?.nextAt !== undefined, 'it has its next time');
    // Simulates that the owner was killed between the end of the run and the next time.
    fixture.fixture.damage.prepare('UPDATE schedule SET next_at = NULL').run();
    await fixture.takeOver();
    await fixture.until(async () => (await fixture.row())?.nextAt !== undefined, 'it has its next time again');
    expect((await fixture.row())?.nextAt).toBeGreaterThan(fixture.now + minuteMs - 5_000);
    await fixture.got(2);
  });

  it('still ends a run that waits for its retry when the next time comes', async () => {
    await fixture.cron({ max_retry_times: 5, retry_policy: { delay: 10 * minuteMs } });
    const first = await fixture.got(1);
    await fixture.finish(first, 'LATER');
    await fixture.takeOver();
    const second = await fixture.got(2);
    expect(second).not.toBe(first);
    expect(await fixture.instance(first)).toMatchObject({ state: 'FAILED' });
  });
});
