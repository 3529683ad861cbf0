import { AsyncResource } from 'node:async_hooks';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { runOnce } from '../../../services/embedded/testing.ts';
import type { FeedItem } from '../../../services/job-client/index.ts';
import { durable, RetryLater, type Runner, type StepContext } from '../../../services/task-tracker/index.ts';
import { played } from '../../kit/played.ts';
import { feedOf, textOf } from '../../harness/read-feed.ts';

const job = { task_id: 'answer', node_group: 'ai' };

it('a reader gets values while the run goes on, and again after its end from each cursor', async () => {
  const seen = Promise.withResolvers<void>();
  const ai: Runner = async ({ emit, log }) => {
    await emit('你好\0');
    log.info('a line');
    await seen.promise;
    for (const value of [{ n: 1 }, null]) void emit(value);
  };
  const { client } = await played({ workers: { ai } });
  const run = await client.submit(job);
  const items: FeedItem[] = [];
  for await (const item of client.followFeed(run)) if (items.push(item) === 2) seen.resolve();
  const texts = ['begin 1', '"你好\\u0000"', '{"n":1}', 'null', 'end SUCCEEDED'];
  expect(items.map(textOf)).toEqual(texts);
  for (const [i, { cursor }] of items.entries()) expect(await feedOf(client, run, cursor)).toEqual(texts.slice(i + 1));
  expect((await client.logs(run)).map(({ text }) => text)).toEqual(['a line']);
  await expect(feedOf(client, run, '7')).rejects.toThrow(/after is "7"; give the cursor of an item/);

  await client.erase({ node_group: 'ai', instance_id: run.instance_id });
  expect(await feedOf(client, run)).toEqual(['end SUCCEEDED']);
});

it('a mark precedes each attempt and each try of a step, and a replay emits nothing', async () => {
  let tries = 0;
  const agent = durable(async ({ step, sleep, emit }) => {
    await step('plan', () => emit('plan'));
    await sleep('nap', '1h');
    await step('llm', async ({ emit: emitOwn }) => {
      await emitOwn(`try ${++tries}`);
      if (tries === 1) throw new Error('overloaded');
      await emitOwn('rest');
    });
  });
  const plain: Runner = async ({ emit, attempt }) => {
    await emit(attempt);
    throw new Error('down');
  };
  const lts = await played({ workers: { ai: { agent, plain } } });
  const [first, second] = [
    await lts.client.submit({ ...job, type: 'agent' }),
    await lts.client.submit({ ...job, task_id: 'plain', type: 'plain', max_retry_times: 1 }),
  ];
  const live = feedOf(lts.client, first);
  await lts.advance('2h');
  expect(await live).toEqual([
    ...['begin 1 plan', 'plan: "plan"', 'begin 2 llm', 'llm: "try 1"', 'begin 2 llm'],
    ...['begin 3 llm', 'llm: "try 2"', 'llm: "rest"', 'end SUCCEEDED'],
  ]);
  expect(await feedOf(lts.client, second)).toEqual(['begin 1', '1', 'begin 1', 'begin 2', '2', 'end FAILED']);
});

it('emit refuses what is too large or no JSON, and stores all up to the limit', async () => {
  const errors: string[] = [];
  const ai: Runner = async ({ emit }) => {
    const large = 'x'.repeat(64 * 1024 - 2);
    for (const value of [`${large}x`, undefined, new Map(), ...Array<string>(257).fill(large)])
      try {
        await emit(value);
      } catch (error) {
        errors.push((error as Error).message);
      }
  };
  const { client } = await played({ workers: { ai } });
  expect(await feedOf(client, await client.submit(job))).toHaveLength(258);
  expect(errors).toEqual(
    [/65,537 bytes: the limit is 64 KiB/, /undefined/, /has a Map/, /more than 16 MiB/].map((form) =>
      expect.stringMatching(form),
    ),
  );
});

it('a try that emits nothing leaves no values of the one before, also within one attempt', async () => {
  const tried = new Set<string>();
  const answered = Promise.withResolvers<void>();
  const half = async (
    { key, emit }: Pick<StepContext, 'key' | 'emit'>,
    error = new Error('overloaded'),
  ): Promise<void> => {
    if (tried.has(key)) return;
    tried.add(key);
    await emit('half');
    throw error;
  };
  const workers: Record<string, Runner> = {
    later: durable(({ step }) => step('llm', half)),
    beside: durable(({ step }) =>
      Promise.all([
        step('llm', (own) => half(own, new RetryLater(0))).then(answered.resolve),
        step('other', () => answered.promise),
      ]),
    ),
    plain: ({ emit }) => half({ key: '', emit }),
  };
  const lts = await played({ workers: { ai: workers } });
  const jobs = Object.keys(workers).map((type) => ({ ...job, task_id: type, type, max_retry_times: 1 }));
  const feeds = (await lts.client.submitMany(jobs)).map(({ instance_id }) => feedOf(lts.client, { instance_id }));
  await lts.advance('1m');
  const ofStep = ['begin 1 llm', 'llm: "half"', 'begin 1 llm', 'end SUCCEEDED'];
  expect(await Promise.all(feeds)).toEqual([ofStep, ofStep, ['begin 1', '"half"', 'begin 1', 'end SUCCEEDED']]);
});

it('a refused value fails its step or run at once, also if nothing awaits it, and an Error keeps its text', async () => {
  const paid: string[] = [];
  const large = 'x'.repeat(70_000);
  const inCallback = (type: string, emit: StepContext['emit']): Promise<void> => {
    paid.push(type);
    return new Promise((resolve) => queueMicrotask(() => (void emit(large), resolve())));
  };
  const workers: Record<string, Runner> = {
    awaited: durable(({ step }) => step('tool', ({ emit }) => (paid.push('awaited'), emit(large)))),
    step: durable(({ step }) => step('tool', ({ emit }) => inCallback('step', emit))),
    plain: ({ emit }) => inCallback('plain', emit),
    error: ({ emit }) => emit({ type: 'error', error: new RangeError('529 overloaded') }),
  };
  const lts = await played({ workers: { ai: workers } });
  const jobs = Object.keys(workers).map((type) => ({ ...job, task_id: type, type, max_retry_times: 1 }));
  const runs = await lts.client.submitMany(jobs);
  await lts.advance('5m');
  const feeds = await Promise.all(
    runs.map(({ instance_id }) => Array.fromAsync(lts.client.followFeed({ instance_id }))),
  );
  const failed = [{ state: 'FAILED', message: expect.stringMatching(/^.*the limit is 64 KiB.*$/) }];
  const value = { type: 'error', error: { name: 'RangeError', message: '529 overloaded' } };
  expect(feeds).toMatchObject([failed, failed, failed, [{}, { value }, { state: 'SUCCEEDED', message: '' }]]);
  expect(paid.toSorted()).toEqual(['awaited', 'plain', 'step']);
});

it('a durable runner that emits outside of a step fails, and runOnce records values', async () => {
  const inside = durable(({ step }) => step('a', ({ emit }) => emit({ a: 1 })));
  const outside = durable(({ emit }) => emit(1));
  expect(await runOnce(inside, job)).toMatchObject({ outcome: 'SUCCESS', emitted: [{ a: 1 }] });
  expect(await runOnce(outside, job)).toMatchObject({
    outcome: 'FAILED',
    message: expect.stringContaining('emits only inside a step'),
    emitted: [],
  });
});

it('a callback may go on emitting after a cancel, and a caller who awaits is told', async () => {
  const late: (() => Promise<void>)[] = [];
  const began = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const untilCancel = async (signal: AbortSignal, ...emits: (() => Promise<void>)[]): Promise<void> => {
    late.push(...emits.map((each) => AsyncResource.bind(each)));
    began.pop()?.resolve();
    await once(signal, 'abort');
  };
  const plain: Runner = ({ emit, signal }) => untilCancel(signal, () => emit('late'));
  const agent = durable(({ step, emit }) =>
    step('llm', (own) => untilCancel(own.signal, ...[emit, own.emit].map((each) => () => each('late')))),
  );
  const allBegan = Promise.all(began.map(({ promise }) => promise));
  const { client } = await played({ workers: { ai: { agent, plain } } });
  const runs = await client.submitMany(['agent', 'plain'].map((type) => ({ ...job, task_id: type, type })));
  await allBegan;
  for (const { instance_id } of runs) {
    await client.cancel(instance_id);
    expect(await feedOf(client, { instance_id })).toEqual(['end CANCELLED']);
  }
  expect(late).toHaveLength(3);
  for (const emit of late) {
    void emit();
    await expect(emit()).rejects.toThrow(/cannot emit: .* has ended/);
  }
});

it('many readers of one client get their own values, and a signal or a cancel ends only one', async () => {
  const go = Promise.withResolvers<void>();
  const ai: Runner = async ({ emit, job: { taskId } }) => {
    await go.promise;
    for (let i = 0; i < 3; i++) await emit(`${taskId} ${i}`);
  };
  const { client } = await played({ workers: { ai } });
  const runs = await client.submitMany(Array.from({ length: 30 }, (_, i) => ({ ...job, task_id: `t${i}` })));
  const later = await client.submit({ ...job, delay: '1d' });
  const left = new AbortController();
  const leaving = Array.fromAsync(client.followFeed(later, { signal: left.signal })).catch((error: unknown) => error);
  const [waiting, ...feeds] = [later, ...runs].map(({ instance_id }) => feedOf(client, { instance_id }));
  go.resolve();
  expect(await Promise.all(feeds)).toEqual(
    runs.map((_, i) => ['begin 1', `"t${i} 0"`, `"t${i} 1"`, `"t${i} 2"`, 'end SUCCEEDED']),
  );
  left.abort('left');
  expect(await leaving).toBe('left');
  await client.cancel(job);
  expect(await waiting).toEqual(['end CANCELLED']);
});

it('an embedded scheduler delivers the values of a runner that blocks its own thread', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'lts-feed-'));
  const workers = [{ nodeGroup: 'ai', runners: new URL('thread-runners.js', import.meta.url) }];
  const scheduler = await Scheduler.start({ dataDir, workers });
  onTestFinished(() => scheduler.drain().then(() => rmSync(dataDir, { recursive: true })));
  const [payload, numbers] = [join(dataDir, 'go'), [] as unknown[]];
  const run = await scheduler.client.submit({ ...job, type: 'blocking', payload });
  for await (const item of scheduler.client.followFeed<string | number[]>(run)) {
    if (item.kind === 'value' && !existsSync(payload)) writeFileSync(payload, '');
    else if (item.kind === 'value') numbers.push(item.value[0]);
  }
  expect(numbers).toEqual(Array.from({ length: 100 }, (_, i) => i));
});
