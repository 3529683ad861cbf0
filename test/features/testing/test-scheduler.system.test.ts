import { AsyncLocalStorage } from 'node:async_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import Database from 'better-sqlite3';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { JobClient, newId, outboxSchema } from '../../../services/job-client/index.ts';
import { type Runner, Postpone, RetryLater, stream, TaskTracker } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { insertOf } from '../../kit/outbox-database.ts';
import { played } from '../../kit/played.ts';
import { refusalOf } from '../../kit/refusal-of.ts';

const now = '2027-03-01T00:00:00Z';
const start = Date.parse(now);
const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const job = { task_id: 't', node_group: 'g' };

/** Starts a scheduler with one runner, and records the time of each call, counted from the start. */
async function recording(run: Runner = () => undefined, from: string = now) {
  const times: number[] = [];
  const runner: Runner = (context) => {
    times.push(lts.now.getTime() - Date.parse(from));
    return run(context);
  };
  const lts = await played({ workers: { g: runner }, now: from });
  return { lts, times };
}

afterEach(() => void vi.useRealTimers());

describe('the time of a test scheduler', () => {
  it('stands still while jobs run', async () => {
    const { lts } = await recording(() => 'done');
    for (let n = 0; n < 15; n++) expect(await lts.client.run(job)).toMatchObject({ message: 'done', ended_at: start });
  });

  it('starts a delayed job at its millisecond, counted from the time of the test', async () => {
    const { lts, times } = await recording();
    await lts.advance('30d');
    await lts.client.submit(jobType({ type: 'a', node_group: 'g' }).job(1, { delay: '3d' }));
    await lts.advance(3 * day - 1);
    expect(times).toEqual([]);
    await lts.advance(1);
    expect(times).toEqual([33 * day]);
  });

  it('stops at each fire of a schedule', async () => {
    const { lts, times } = await recording();
    await lts.client.submit({ ...job, cron_expression: '30 * * * *' });
    await lts.advance('3d');
    expect(times).toEqual(Array.from({ length: 72 }, (_, n) => n * hour + 30 * minute));
  });

  it('plays a year of a daily schedule over both clock changes', async () => {
    const from = '2027-01-01T00:00:00Z';
    const { lts, times } = await recording(undefined, from);
    await lts.client.submit({ ...job, cron_expression: '0 9 * * *', time_zone: 'Europe/Berlin' });
    await lts.advance('365d');
    // Summer time in the EU lasts from the last Sunday of March to that of October: 28 March to 31 October 2027.
    const isSummer = (n: number): boolean => n >= 86 && n < 303;
    expect(times).toEqual(Array.from({ length: 365 }, (_, n) => n * day + (isSummer(n) ? 7 : 8) * hour));
    expect((await lts.client.list({ page_size: 1_000 })).instances).toHaveLength(365);
  });

  it('plays retries, a RetryLater and a Postpone', async () => {
    const ends = [new Error('a'), new Error('b'), new RetryLater('30s'), new Postpone('2d')];
    const { lts, times } = await recording(({ attempt }) => ends[attempt - 1]);
    const retry_policy = { law: 'LIST' as const, delays: ['1m', '1h', '1d'] };
    const { instance_id } = await lts.client.submit({ ...job, max_retry_times: 3, retry_policy });
    await lts.advance('10d');
    expect(times).toEqual([0, minute, hour + minute, hour + 90_000, 2 * day + hour + 90_000]);
    expect((await lts.attempts(instance_id)).map(({ outcome }) => outcome.slice(16))).toEqual([
      'EXCEPTION',
      'EXCEPTION',
      'LATER',
      'SLEEPS',
      'SUCCESS',
    ]);
  });

  it('ends a run at its time limit', async () => {
    const { lts } = await recording(({ signal }) => new Promise((_, reject) => (signal.onabort = reject)));
    const { instance_id } = await lts.client.submit({ ...job, execution_timeout: '90s' });
    await lts.advance('1h', { whileRunning: true });
    expect(await lts.client.get({ instance_id })).toMatchObject({
      state: 'INSTANCE_STATE_FAILED',
      message: expect.stringContaining('timed out'),
      ended_at: start + 90_000,
    });
  });

  it('keeps the rates of a group and of a key', async () => {
    const { lts, times } = await recording();
    await lts.client.limits.setGroup({ node_group: 'g', starts_per_second: 0.1 });
    await lts.client.submitMany([1, 2, 3].map((n) => ({ ...job, task_id: `t${n}` })));
    await lts.advance('1m');
    // A new rate of a group begins without saved starts.
    expect(times.splice(0)).toEqual([10_000, 20_000, 30_000]);
    await lts.client.limits.setGroup({ node_group: 'g', starts_per_second: null });
    await lts.client.limits.setKey({ node_group: 'g', limit_key: 'k', starts_per_second: 0.01 });
    await lts.client.submitMany([1, 2].map((n) => ({ ...job, task_id: `t${n}`, limit_key: 'k' })));
    await lts.advance('1h');
    expect(times).toEqual([minute, minute + 100_000]);
  });

  it('plays a workflow with a pause, a step in another group and a deadline', async () => {
    const times: Record<string, number> = {};
    const mark: Runner = async ({ job }) => {
      await delay(5);
      times[job.type] = lts.now.getTime() - start;
    };
    const lts = await played({ workers: { g: mark, other: mark }, now });
    const steps = [
      { name: 'a', job: { type: 'a' } },
      { name: 'rest', after: ['a'], job: { wait: { timeout: '2d' } } },
      { name: 'b', after: ['rest'], job: { type: 'b', node_group: 'other' } },
      { name: 'ask', after: ['b'], job: { wait: { approval: true, timeout: '1d' } } },
    ];
    const { instance_id } = await lts.client.submit({ ...job, workflow: { steps } });
    await lts.advance('1000h');
    expect(times).toEqual({ a: 0, b: 2 * day });
    expect(await lts.client.get({ instance_id })).toMatchObject({
      state: 'INSTANCE_STATE_FAILED',
      ended_at: start + 3 * day,
    });
  });

  it('starts the handler of a failure, and counts the delay of a job in an outbox', async () => {
    const charge = jobType<number>({ type: 'charge', node_group: 'g' });
    const handled: unknown[] = [];
    const runners = {
      ...charge.runner(() => new Error('declined')),
      ...charge.onFailure((order, { state }) => void handled.push([order, state, lts.now.getTime() - start])),
    };
    const lts = await played({ workers: { g: runners }, now });
    await lts.client.apply({ owner: 'shop', revision: 1, jobs: [], failure_handlers: [charge.failureHandler] });
    const db = new Database(':memory:');
    db.exec(outboxSchema('sqlite'));
    lts.client.relay({ dialect: 'sqlite', query: (sql, values) => db.prepare(sql).all(values) });
    const { sql, values } = insertOf('sqlite', [charge.job(1), charge.job(2, { delay: '1h' })]);
    db.prepare(sql).run(values);
    await lts.advance('1d');
    expect(handled).toEqual([
      [1, 'FAILED', 0],
      [2, 'FAILED', hour],
    ]);
  });

  it('plays the further deliveries of a result whose handler throws', async () => {
    const lts = await played({ workers: { g: () => 'done' }, nodeGroup: 'shop', now });
    let calls = 0;
    lts.client.onResult(() => (++calls < 5 ? Promise.reject(new Error('not now')) : undefined));
    await lts.client.submit({ ...job, need_feedback: true });
    await lts.advance('1h');
    expect(calls).toBe(5);
  });

  it('plays the pauses of a stream', async () => {
    const fetches: number[] = [];
    const fetch = (): never[] => (fetches.push(lts.now.getTime() - start), []);
    const lts = await played({
      workers: { g: stream({ fetch, process: () => {}, idle: 'wait', idleMs: 30_000 }) },
      now,
    });
    await lts.client.submit(job);
    await lts.advance('1m');
    expect(fetches).toEqual([0, 30_000, 60_000]);
  });

  it.each(['2001-01-01T00:00:00Z', '2101-01-01T00:00:00Z'])('takes ids of the real time in %s', async (from) => {
    const { lts } = await recording(() => 'done', from);
    const { ended_at } = await lts.client.run({ ...job, instance_id: newId() });
    expect(ended_at).toBe(Date.parse(from));
    await lts.client.submit({ ...job, repeat_interval: '1d', repeat_count: -1 });
    const { instance_id } = await lts.client.schedules.trigger({ ...job, instance_id: newId() });
    expect((await lts.client.get({ instance_id })).job?.task_id).toBe('t');
  });

  it('refuses to move back or by what is no duration', async () => {
    const { lts } = await recording();
    for (const by of [-1, 'soon', 0.5, new Date(start - 1), new Date(Number.NaN)])
      await expect(lts.advance(by)).rejects.toThrow('give a duration such as "3d"');
  });
});

describe('settle', () => {
  it('waits for runners with real work, their parts, their logs and the handlers of results', async () => {
    const results: string[] = [];
    const runners = {
      part: () => delay(10, 'one'),
      default: async ({ runParts, log }) => {
        await runParts('parts', [
          { name: 'a', type: 'part' },
          { name: 'b', type: 'part' },
        ]);
        await delay(30);
        for (let n = 0; n < 50; n++) await delay(0, log.info(`line ${n}`));
        return 'sum';
      },
    } satisfies Record<string, Runner>;
    const lts = await played({ workers: { g: runners }, nodeGroup: 'shop' });
    lts.client.onResult(async ({ message }) => void results.push(await delay(20, message)));
    const { instance_id } = await lts.client.submit({ ...job, need_feedback: true });
    await lts.settle();
    expect(results).toEqual(['sum']);
    expect(await lts.logs(instance_id)).toEqual(Array.from({ length: 50 }, (_, n) => `line ${n}`));
  });

  it('runs thousands of jobs in their order', async () => {
    const order: number[] = [];
    const numbered = jobType<number>({ type: 'n', node_group: 'g' });
    const runners = numbered.runner((n) => void order.push(n));
    const lts = await played({ workers: { g: runners }, now: '2101-01-01T00:00:00Z' });
    const numbers = Array.from({ length: 5_000 }, (_, n) => n);
    await lts.client.submitMany(numbers.map((n) => numbered.job(n, { delay: '1h' })));
    await lts.advance('1h');
    expect(order).toEqual(numbers);
  });

  it('does not cut short the timeout of a run', async () => {
    const { lts } = await recording();
    const began = performance.now();
    const waited = lts.client
      .run({ ...job, node_group: 'none' }, { timeout: 300 })
      .catch(() => performance.now() - began);
    await lts.settle();
    expect(await waited).toBeGreaterThan(250);
  });

  it('names a runner that stays busy', async () => {
    const { lts } = await recording(({ signal }) => new Promise((resolve) => (signal.onabort = resolve)));
    await lts.client.submit({ ...job, type: 'slow' });
    await expect(lts.advance('1h', { busyTimeoutMs: 20 })).rejects.toThrow(
      /^the runner slow of task t is still at work.*whileRunning/,
    );
    expect(lts.now).toEqual(new Date(start));
  });
});

describe('a test scheduler', () => {
  it('has a time and a store of its own beside another', async () => {
    const [a, b] = await Promise.all([recording(), recording(undefined, '2030-01-01T00:00:00Z')]);
    for (const { lts } of [a, b]) await lts.client.submit({ ...job, cron_expression: '0 12 * * *' });
    await Promise.all([a.lts.advance('1d'), b.lts.advance('2d')]);
    expect([a.times, b.times]).toEqual([[12 * hour], [12 * hour, 36 * hour]]);
  });

  it('works under fake timers', async () => {
    vi.useFakeTimers({ now: 5 });
    const { lts, times } = await recording(() => undefined);
    await lts.client.submit({ ...job, trigger_time: start + day });
    await lts.advance('2d');
    await lts.client.run({ ...job, workflow: { steps: [{ name: 'a', job: {} }] } });
    expect(times).toEqual([day, 2 * day]);
    await lts.close();
  });

  it("gives its time to the application's own client and worker, whose master stays", async () => {
    const lts = await played({ now });
    const runners = {
      default: { thread: true, run: ({ mastership }) => mastership.master } satisfies { thread: true; run: Runner },
    };
    const worker = new TaskTracker({ trackers: [lts.address], nodeGroup: 'g', dataDir: false, runners });
    const client = new JobClient({ trackers: [lts.address] });
    await worker.start();
    const { instance_id } = await client.submit({ ...job, trigger_time: start + 400 * day });
    await lts.advance('401d');
    expect(await client.get({ instance_id })).toMatchObject({
      message: 'true',
      attempt: 1,
      ended_at: start + 400 * day,
    });
    await Promise.all([worker.drain(), client.close()]);
  });

  it('does not pass the context of a submit or an advance on to runners', async () => {
    const request = new AsyncLocalStorage<string>();
    const seen: unknown[] = [];
    const { lts } = await recording(() => void seen.push(request.getStore()));
    await request.run('of a request', async () => {
      await lts.client.submitMany([job, { ...job, task_id: 'later', trigger_time: start + 1 }]);
      await lts.advance(1);
    });
    expect(seen).toEqual([undefined, undefined]);
  });

  it('refuses unknown options and calls after its end', async () => {
    await expect(played({ worker: {} } as never)).rejects.toThrow(
      'worker: there is no such option (did you mean workers?)',
    );
    await expect(played({ now: 'March' })).rejects.toThrow('give a time after 1970');
    const { lts } = await recording();
    const client = new JobClient({ trackers: [lts.address], submitTimeout: 50 });
    await lts.close();
    await expect(lts.advance(1)).rejects.toThrow('the test scheduler is closed');
    expect(await refusalOf(() => client.submit(job))).toMatchObject({ reason: 'NO_TRACKER' });
    await client.close();
  });
});
