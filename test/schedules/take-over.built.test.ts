import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.js';
import { checkJob } from '../../shared/job/check-job.js';
import { minuteMs, ScheduleBench } from './schedule-fixture.js';

describe('a new owner', () => {
  let bench: ScheduleBench;

  beforeEach(async () => {
    bench = await ScheduleBench.start();
  });

  afterEach(async () => {
    await bench.stop();
  });

  it('fires each time once, whenever it takes over', async () => {
    await bench.cron({ rely_on_prev_cycle: false });
    for (let minute = 0; minute < 8; minute++) {
      await bench.bench.ticks(13 + minute * 7);
      await bench.takeOver();
      for (const id of bench.worker.has.keys()) bench.worker.finish([id]);
    }
    const runs = (await bench.runs()).map(({ scheduledAt }) => scheduledAt);
    expect(runs.length).toBeGreaterThan(3);
    expect(runs).toEqual(runs.map((_time, index) => (runs[0] ?? 0) + index * minuteMs));
    expect(new Set(bench.worker.got).size).toBe(bench.worker.got.length);
  });

  it('handles missed times before it replaces a schedule', async () => {
    await bench.cron();
    const { store, parts } = bench.bench;
    const read = store.readSchedules.bind(store);
    const held: (() => void)[] = [];
    store.readSchedules = (...args) => new Promise((resolve) => held.push(() => resolve(read(...args))));
    await bench.takeOver();
    await bench.minutes(2);
    const yearly = (day: number) =>
      encodeJob(
        checkJob({
          instance_id: bench.newId(),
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
    await bench.until(() => results !== undefined, 'the submission is answered');
    expect(results).toMatchObject(
      jobs.map(() => ({
        reason: 'TOO_MANY_CALLS',
        message: expect.stringContaining('the schedule of task task cannot be replaced yet'),
      })),
    );
    expect(await bench.runs()).toEqual([]);

    results = undefined;
    submit();
    await bench.bench.ticks(2);
    store.readSchedules = read;
    for (const go of held) go();
    await bench.until(() => results !== undefined, 'the submission is answered again');
    expect(results).toMatchObject(jobs.map(() => ({ outcome: 'SUBMIT_OUTCOME_REPLACED' })));
    await bench.minutes(3);
    const { createdAt = 0, nextAt = 0 } = (await bench.row()) ?? {};
    expect(new Date(nextAt).toISOString()).toMatch(/-01-02T00:00:00.000Z$/);
    // One of the missed times has run, and none is missing up to the replacement.
    const runs = await bench.runs();
    expect(runs.filter(({ state }) => state === 'EXECUTING')).toHaveLength(1);
    const [{ scheduledAt: first } = { scheduledAt: 0 }] = runs;
    expect(runs.map(({ scheduledAt }) => scheduledAt)).toEqual(runs.map((_, index) => first + index * minuteMs));
    // The replacement was stored at `createdAt`, perhaps before the time of the last minute.
    const passed = Math.floor((createdAt - first) / minuteMs) + 1;
    expect([passed - 1, passed]).toContain(runs.length);
  });

  it('keeps held runs waiting, and releases them in order', async () => {
    await bench.cron({ blocking_policy: { strategy: 'SERIAL', limit: 2 } });
    const first = await bench.got(1);
    await bench.until(async () => (await bench.runs()).length === 3, 'two wait');
    const held = (await bench.runs()).filter(({ state }) => state === 'WAITING').map(({ id }) => id);
    await bench.takeOver();
    await bench.bench.ticks(3);
    expect(bench.worker.got).toEqual([first]);
    await bench.finish(first);
    expect(await bench.got(2)).toBe(held[0]);
    await bench.finish(held[0] ?? '');
    expect(await bench.got(3)).toBe(held[1]);
  });

  it('still knows which run has covered another one', async () => {
    await bench.cron({ blocking_policy: { strategy: 'COVER_EARLY' } });
    const first = await bench.got(1);
    await bench.until(async () => (await bench.instance(first)).state === 'CANCELLING', 'it is asked to stop');
    const { id = '', scheduledAt = 0 } = (await bench.runs())[1] ?? {};
    await bench.takeOver();
    expect(await bench.finish(first, 'CANCELLED')).toMatchObject({
      state: 'CANCELLED',
      message: `cancelled while run ${id} of ${new Date(scheduledAt).toISOString()} waited for its end`,
    });
    expect(await bench.got(2)).toBe(id);
  });

  it('releases a held run when there is nothing left to wait for', async () => {
    await bench.cron({ blocking_policy: { strategy: 'SERIAL' } });
    const first = await bench.got(1);
    await bench.until(async () => (await bench.runs()).length === 2, 'one waits');
    const held = (await bench.runs())[1]?.id;
    const seq = bench.bench.seqOf(first);
    bench.bench.damage.prepare('DELETE FROM executing WHERE seq = ?').run(seq);
    bench.bench.damage.prepare('DELETE FROM task WHERE seq = ?').run(seq);
    await bench.takeOver();
    expect(await bench.got(2)).toBe(held);
  });

  it('sets the next time of a fixed delay when its run is gone', async () => {
    await bench.repeat({ repeat_mode: 'FIXED_DELAY' });
    const first = await bench.got(1);
    await bench.takeOver();
    await bench.minutes(2);
    // Its run is still active.
    expect(await bench.row()).toMatchObject({ nextAt: undefined });
    await bench.finish(first);
    await bench.until(async () => (await bench.row())?.nextAt !== undefined, 'it has its next time');
    // Simulates that the owner was killed between the end of the run and the next time.
    bench.bench.damage.prepare('UPDATE schedule SET next_at = NULL').run();
    await bench.takeOver();
    await bench.until(async () => (await bench.row())?.nextAt !== undefined, 'it has its next time again');
    expect((await bench.row())?.nextAt).toBeGreaterThan(bench.now + minuteMs - 5_000);
    await bench.got(2);
  });

  it('still ends a run that waits for its retry when the next time comes', async () => {
    await bench.cron({ max_retry_times: 5, retry_policy: { delay: 10 * minuteMs } });
    const first = await bench.got(1);
    await bench.finish(first, 'LATER');
    await bench.takeOver();
    const second = await bench.got(2);
    expect(second).not.toBe(first);
    expect(await bench.instance(first)).toMatchObject({ state: 'FAILED' });
  });
});
