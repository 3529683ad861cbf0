/* The library where it meets the ordinary code of an application. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { PassThrough, Readable } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { runOnce } from '../../../services/embedded/testing.ts';
import { JobClient, JobFailed, newId } from '../../../services/job-client/index.ts';
import { type Runner, stream, TaskTracker, withHooks } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { eventually } from '../../kit/eventually.ts';
import { played } from '../../kit/played.ts';
import { lastingPort } from '../../kit/ports.ts';
import { scene } from '../../harness/played/scene.ts';

const job = { task_id: 't', node_group: 'g' };

it('no attempt sees the async context of another, or of the request that has started the scheduler', async () => {
  const tenant = new AsyncLocalStorage<string>();
  const seen: unknown[] = [];
  const run: Runner = async ({ job: { taskId } }) => {
    seen.push(tenant.getStore());
    tenant.enterWith(taskId);
    await setTimeout(1);
    return tenant.getStore();
  };
  const results = await tenant.run('request', async () => {
    const { client } = await played({ workers: { g: run } });
    return Promise.all([...['a', 'b'].map((task_id) => client.run({ ...job, task_id })), runOnce(run, job)]);
  });
  expect([seen, results.map(({ message }) => message)]).toEqual([
    [undefined, undefined, undefined],
    ['a', 'b', 't'],
  ]);
});

describe('a result whose work is not done', () => {
  const observable = { subscribe: () => undefined, '@@observable': () => observable };

  it.each<[string, () => unknown]>([
    ['an Observable', () => observable],
    ['an Observable', () => ({ sent: [Promise.resolve(observable)] })],
    ['a function', () => () => 1],
    [
      'a generator',
      async function* () {
        yield 1;
      },
    ],
    ['a query', () => ({ compile: () => 1, execute: () => 1 })],
    ['an unfinished stream', () => Readable.from(['a'])],
    ['an unfinished stream', () => new PassThrough().pipe(new PassThrough())],
  ])('fails a runner, a hook of shards and a stream: %s', async (kind, lazy) => {
    const items = [[1]];
    const { lts, submit } = await scene(() => ({
      plain: lazy,
      cut: { before: lazy, run: () => undefined },
      flow: stream({ fetch: () => items.pop(), process: lazy }),
    }));
    for (const fields of [{ type: 'plain' }, { type: 'cut', sharding: { count: 1 } }, { type: 'flow' }])
      expect(await lts.client.get(await submit(fields))).toMatchObject({
        state: 'INSTANCE_STATE_FAILED',
        message: expect.stringContaining(kind),
      });
  });

  it('is awaited if it is a list of promises, and fails only after all have ended', async () => {
    const sent: number[] = [];
    const send = (ms: number): Promise<number> =>
      ms < 0 ? Promise.reject(new Error('bounced')) : setTimeout(ms).then(() => sent.push(ms));
    expect([(await runOnce(() => [-1, 20].map(send), job)).outcome, sent]).toEqual(['EXCEPTION', [20]]);
    expect((await runOnce(() => ({ count: send(1) }), job)).message).toBe('{"count":2}');
  });

  it.each(
    [
      new PassThrough(),
      { format: () => 1 },
      new Map([[1, 2]]),
      {
        get broken(): never {
          throw new Error('no');
        },
      },
    ].map((value) => [() => value]),
  )('is not confused with a finished one (%#)', async (run) =>
    expect((await runOnce(run, job)).outcome).toBe('SUCCESS'),
  );
});

it.each<[string[], unknown]>([
  [
    ['DatabaseError: no column', '42703'],
    Object.assign(new Error(), {
      stack: 'Error\n    at query',
      name: 'DatabaseError',
      message: 'no column',
      original: Object.assign(new Error('driver'), { code: '42703' }),
    }),
  ],
  [['first', 'second', 'root'], new AggregateError([new Error('first', { cause: 'root' }), new Error('second')])],
  [['RangeError: other realm'], runInNewContext('new RangeError("other realm")')],
])('a failure keeps %j', async (parts, error) => {
  const { message } = await runOnce(() => Promise.reject(error as Error), job);
  expect(parts.filter((part) => message.includes(part))).toEqual(parts);
});

describe('without a logger', () => {
  function warnings(): string[] {
    const texts: string[] = [];
    const spy = vi.spyOn(process, 'emitWarning').mockImplementation((text) => void texts.push(String(text)));
    onTestFinished(() => spy.mockRestore());
    return texts;
  }
  const mail = jobType({ type: 'warned', node_group: 'mail' });
  const runners = withHooks({ ...mail.runner(() => 1), ...mail.onFailure(() => 1) }, { around: [(_, next) => next()] });

  it('a worker and a client without a connection warn', async () => {
    const [texts, address] = [warnings(), `127.0.0.1:${await lastingPort()}`];
    const worker = new TaskTracker({ trackers: [address], nodeGroup: 'g', runners: () => 1, dataDir: false });
    const client = new JobClient({ trackers: [address] });
    onTestFinished(() => worker.drain().then(() => client.close()));
    await worker.start();
    await eventually(() => texts.filter((text) => text.includes(address)).length === 2);
    expect(texts.at(-1)).toContain('No JobTracker answers');
  });

  it('runners that can get no job warn once, unless log is false', async () => {
    const texts = warnings();
    await played({ workers: { mial: runners }, log: false });
    expect(texts).toEqual([]);
    await played({ workers: { mial: runners } });
    expect(texts.splice(0)).toEqual(
      Array(2).fill(expect.stringContaining('group mail, but its runner is in group mial')),
    );
    await (await played({ workers: { other: runners, mail: runners } })).advance('1h');
    const alone = { ...mail.onFailure(() => undefined) };
    const applied = await played({ workers: { mail: alone } });
    await applied.client.apply({ owner: 'o', revision: 1, jobs: [], failure_handlers: [mail.failureHandler] });
    await applied.advance('1h');
    await (await played({ workers: { mail: alone } })).advance('1h');
    await eventually(() => texts.length > 0);
    expect(texts).toEqual([expect.stringContaining('cannot announce onFailure of warned')]);
  });

  it('a cancel handler without its runner is refused', async () => {
    const workers = { mail: mail.onCancel(() => undefined) };
    await expect(played({ workers })).rejects.toThrow('has onCancel of warned, but not its runner');
  });

  it('console is one', async () => {
    const spy = vi.spyOn(console, 'info').mockReturnValue();
    onTestFinished(() => spy.mockRestore());
    await (await played({ log: console })).close();
    expect(spy).toHaveBeenCalledWith('store.opened', expect.objectContaining({ part: 'job-tracker' }));
  });
});

describe('the client', () => {
  it('takes a delay, an interval alone, and a duration as a timeout', async () => {
    const { lts, effects } = await scene();
    for (const delay of [-5, 1500.5, '1h'] as const)
      await lts.client.submit({ ...job, task_id: `${delay}`, payload: `${delay}`, delay });
    await lts.advance('1s');
    await lts.client.submit({ ...job, payload: 'again', repeat_interval: '40m' });
    await lts.advance('1h');
    await lts.client.run({ ...job, task_id: 'run', payload: 'run' }, { timeout: '30m' });
    expect(effects).toEqual(['-5', 'again', '1500.5', 'again', '1h', 'run']);
  });

  it('counts, explains, waits for and reads a run by its id or its submit', async () => {
    const { lts } = await scene(() => ({ default: ({ log }) => (log.info('hello'), Promise.reject(new Error('no'))) }));
    const { client } = lts;
    const [first, duplicate] = [await client.submit({ ...job, delay: '1h' }), await client.submit(job)];
    expect(await client.counts('g')).toEqual({ waiting: 1, ready: 0, executing: 0, workers: 1 });
    expect((await client.get(duplicate)).instance_id).toBe(first.instance_id);
    expect((await client.explain(first)).causes).toMatchObject([{ reason: 'WAIT_REASON_NOT_DUE' }]);
    const ended = client.wait(first.instance_id).catch((error: unknown) => error);
    await lts.advance('1h');
    expect(await ended).toBeInstanceOf(JobFailed);
    expect([await client.attempts(job), await client.logs(first)]).toMatchObject([
      [{ attempt: 1 }],
      [{ text: 'hello' }],
    ]);
    await expect(client.wait(newId())).rejects.toMatchObject({ reason: 'INSTANCE_NOT_FOUND' });
  });
});
