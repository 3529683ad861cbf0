import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { sized } from '../kit/sized.js';
import { minuteMs, ScheduleBench } from './schedule-fixture.js';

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
  let bench: ScheduleBench;

  beforeEach(async () => {
    bench = await ScheduleBench.start();
  });

  afterEach(async () => {
    await bench.stop();
  });

  const submit = (fields: object = {}): Promise<string> =>
    bench[kind]({ rely_on_prev_cycle: rely, retry_policy: { delay: 5_000 }, ...fields });
  /** A cron ends by its end_time, a repeat by its count. */
  const twice = (): object =>
    kind === 'cron' ? { end_time: (Math.floor(bench.now / minuteMs) + 2) * minuteMs } : { repeat_count: 2 };

  it.each([
    ['SUCCESS', 'SUCCEEDED'],
    ['FAILED', 'FAILED'],
    ['LATER', 'FAILED'],
    ['EXCEPTION', 'FAILED'],
  ] as const)('ends a run for good after %s without retries, and fires at its next time', async (outcome, state) => {
    await submit();
    const first = await bench.finish(await bench.got(1), outcome);
    expect(first.state).toBe(state);
    const second = await bench.instance(await bench.got(2));
    expect(second.scheduledAt).toBe(first.scheduledAt + minuteMs);
    expect(second).toMatchObject({ taskId: 'task', state: 'EXECUTING', attempts: 1 });
    expect(second.id).not.toBe(first.id);
    expect(await bench.row()).toMatchObject({
      fires: 2,
      lastAt: second.scheduledAt,
      nextAt: second.scheduledAt + minuteMs,
    });
  });

  it.each(['LATER', 'EXCEPTION'] as const)('retries the same run after %s, and counts it once', async (outcome) => {
    await submit({ max_retry_times: 2 });
    const id = await bench.got(1);
    const { scheduledAt } = await bench.instance(id);
    expect(await bench.finish(id, outcome)).toMatchObject({ state: 'WAITING', retryTimes: 1, scheduledAt });
    expect(await bench.got(2)).toBe(id);
    expect(await bench.finish(id)).toMatchObject({ state: 'SUCCEEDED', attempts: 2, scheduledAt });
    expect(await bench.row()).toMatchObject({ fires: 1, nextAt: scheduledAt + minuteMs });
    expect((await bench.instance(await bench.got(3))).scheduledAt).toBe(scheduledAt + minuteMs);
  });

  it('ends after exactly repeat_count runs, also when they fail and are retried', async () => {
    await submit({ ...twice(), max_retry_times: 1 });
    const first = await bench.got(1);
    await bench.finish(first, 'LATER');
    await bench.got(2);
    await bench.finish(first, 'EXCEPTION');
    const second = await bench.got(3);
    expect(await bench.row()).toBeUndefined();
    // The schedule has ended, but its last run still has a retry.
    await bench.finish(second, 'LATER');
    expect(await bench.got(4)).toBe(second);
    await bench.finish(second);
    await bench.minutes(3);
    expect((await bench.runs()).map(({ id, state }) => [id, state])).toEqual([
      [first, 'FAILED'],
      [second, 'SUCCEEDED'],
    ]);
    expect(bench.worker.got).toHaveLength(4);
  });

  it('continues the same run after a lost worker, and skips no time', async () => {
    await submit();
    const id = await bench.got(1);
    bench.bench.parts.directory.closed(bench.worker.worker, bench.worker.session, true);
    bench.worker = bench.bench.worker(8);
    // Waits for the grace time, in which one or more scheduled times may come.
    await bench.until(() => bench.worker.has.has(id), 'it runs again');
    expect(bench.worker.has.get(id)).toBe(2);
    const { scheduledAt } = await bench.instance(id);
    await bench.finish(id);
    await bench.until(
      async () => (await bench.runs()).some((run) => run.scheduledAt === scheduledAt + minuteMs),
      'the next time comes',
    );
    expect((await bench.runs())[1]).toMatchObject({ scheduledAt: scheduledAt + minuteMs });
  });

  it('does not fire because of a late result', async () => {
    await submit();
    const id = await bench.got(1);
    await bench.finish(id);
    bench.worker.has.set(id, 1);
    bench.worker.finish([id], 'LATER');
    await bench.bench.ticks(5);
    expect(await bench.instance(id)).toMatchObject({ state: 'SUCCEEDED', attempts: 1 });
    expect(bench.worker.got).toHaveLength(1);
  });

  it.each(['suspend', 'remove', 'cancel'] as const)(
    'does not retry a run that was active when the schedule was ended by %s',
    async (how) => {
      await submit({ max_retry_times: 5 });
      const id = await bench.got(1);
      if (how === 'cancel')
        await bench.bench.parts.cancellation.cancel({ node_group: 'g', task_id: 'task', instance_id: '' });
      else await bench.control[how](bench.name);
      const ended = await bench.finish(id, 'LATER');
      expect(ended.state).toBe(how === 'cancel' ? 'CANCELLED' : 'FAILED');
      await bench.minutes(3);
      expect(await bench.states()).toHaveLength(1);
      expect(bench.worker.got).toHaveLength(1);
      expect((await bench.row())?.state).toBe(how === 'suspend' ? 'SUSPENDED' : undefined);
    },
  );
});
