import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type TestContext, contextOf } from '../../../test/kit/runner-context.ts';
import { VirtualClock, settle } from '../../../test/kit/virtual-clock.ts';
import { DoNotRetry, Outcome, RetryLater } from '../run/outcome.ts';
import { RunAborted } from '../run/runner.ts';
import { checkStream, type FetchRequest, type StreamOptions } from './stream-options.ts';
import { StreamRun } from './stream-run.ts';

interface Item {
  id: number;
}

/** A table of open items: fetch returns the first ones, process removes its item. */
class Table {
  readonly open: Map<number, Item>;
  readonly requests: FetchRequest[] = [];
  readonly processed: number[] = [];

  constructor(count: number) {
    this.open = new Map(Array.from({ length: count }, (_, id) => [id, { id }]));
  }

  readonly fetch = (_: unknown, request: FetchRequest): Item[] => {
    this.requests.push(request);
    return [...this.open.values()].slice(0, request.limit);
  };

  readonly process = ({ id }: Item): void => {
    this.processed.push(id);
    this.open.delete(id);
  };
}

const key = ({ id }: Item): number => id;

/** Begins a run. `told` is its newest progress. */
function begin<T>(options: StreamOptions<T>): {
  clock: VirtualClock;
  context: TestContext;
  ended: Promise<string>;
  isEnded: () => boolean;
  told: () => string;
} {
  const clock = new VirtualClock(Date.UTC(2026, 0, 5, 12));
  let told = '';
  let isEnded = false;
  const context = { ...contextOf({}), progress: (_: number, text = '') => void (told = text) };
  const ended = new StreamRun(checkStream(options), context, clock).run().finally(() => (isEnded = true));
  ended.catch(() => undefined);
  return { clock, context, ended, isEnded: () => isEnded, told: () => told };
}

/** Calls that end on request, by their items. */
function held(): { process: (item: Item) => Promise<void>; begun: number[]; end: (id: number, error?: Error) => void } {
  const ends = new Map<number, (error?: Error) => void>();
  const begun: number[] = [];
  return {
    begun,
    process: ({ id }) =>
      new Promise((resolve, reject) => {
        begun.push(id);
        ends.set(id, (error) => (error === undefined ? resolve() : reject(error)));
      }),
    end: (id, error) => ends.get(id)?.(error),
  };
}

describe('a stream', () => {
  it.each([
    [{ refill: 'empty' }, /^3 processed, 0 failed$/],
    [{ refill: 'low' }, /^3 processed, 0 failed$/],
    [{ fetchSize: 3 }, /^Error: 3 processed, 0 failed; fetch has returned only items that were just/],
  ] as const)(
    'warns once when processed items stay, and fails only if they fill a fetch: %j',
    async (options, expected) => {
      const { ended, context, clock } = begin({ fetch: new Table(3).fetch, process: () => undefined, key, ...options });
      const end = ended.catch(String);
      await clock.advance(2_000);
      expect(await end).toMatch(expected);
      expect(context.lines).toEqual([
        expect.stringMatching(/^warn 0, 1, 2: fetch has returned only items that were just/),
      ]);
    },
  );

  it('ends if processed items are gone after a pause, as on a replica that lags', async () => {
    const fetches = [[{ id: 1 }], [{ id: 1 }], []];
    const { ended, clock } = begin({ fetch: () => fetches.shift(), process: () => undefined, key });
    await clock.advance(2_000);
    expect([await ended, fetches]).toEqual(['1 processed, 0 failed', []]);
  });

  it('rests before it takes items again that were just processed, if it waits', async () => {
    const { clock, context, told } = begin({ fetch: new Table(3).fetch, process: () => undefined, key, idle: 'wait' });
    await clock.advance(499);
    expect(told()).toBe('3 processed, 0 failed');
    await clock.advance(400);
    expect([told(), context.lines.length]).toEqual(['6 processed, 0 failed', 1]);
    context.abort(new RunAborted('cancelled'));
  });

  it.each([
    [Outcome.failed('no stock'), 'DoNotRetry'],
    [new RetryLater('1s', 'no stock'), 'Error'],
    [new Error('no stock'), 'Error'],
    [[Outcome.success(), Outcome.failed('no stock')], 'DoNotRetry'],
  ])('takes a failure that process returns for one: %s', async (failure, name) => {
    const { ended } = begin({ fetch: new Table(1).fetch, process: () => failure, key });
    await expect(ended).rejects.toMatchObject({
      name,
      message: expect.stringMatching(/^0 processed, 1 failed\n0: .*no stock/),
    });
  });

  it('processes all items once and ends when nothing is left', async () => {
    const table = new Table(1_200);
    const { ended, told } = begin({ fetch: table.fetch, process: table.process, key });
    expect(await ended).toBe('1200 processed, 0 failed');
    expect(told()).toBe('1200 processed, 0 failed');
    expect(table.processed).toEqual(Array.from({ length: 1_200 }, (_, id) => id));
    expect(table.requests).toEqual(Array.from({ length: 4 }, () => ({ limit: 500, exclude: [] })));
  });

  it('passes batches to process, the last one with what is left', async () => {
    const table = new Table(7);
    const batches: number[][] = [];
    const process = (items: Item[]): void => {
      batches.push(items.map(key));
      for (const item of items) table.process(item);
    };
    expect(await begin({ fetch: table.fetch, process, batch: 3, fetchSize: 7, threads: 1 }).ended).toMatch(/^7 /);
    expect(batches).toEqual([[0, 1, 2], [3, 4, 5], [6]]);
  });

  it.each([null, undefined, []])('takes %j for nothing', async (nothing) => {
    expect(await begin({ fetch: () => nothing, process: () => undefined }).ended).toBe('0 processed, 0 failed');
  });

  it.each([
    [async function* () {}, 'fetch returned an async iterable; return an array of items'],
    [() => new Set([1]), 'fetch returned an iterable that is no array'],
    [() => ({ rows: [] }), 'fetch returned an object'],
    [() => 12, 'fetch returned 12'],
    [() => [{}], 'key returned undefined; return a text or a number'],
    [() => [{ id: new Date(0) }], 'key returned an object'],
    [() => [{ id: Number('x') }], 'key returned NaN'],
  ])('refuses what %s returns', async (fetch, message) => {
    const { ended } = begin({ fetch: fetch as unknown as () => Item[], process: () => undefined, key });
    await expect(ended).rejects.toThrow(message);
  });

  it('ends with the error of a fetch, after what is in work', async () => {
    const calls = held();
    let fetches = 0;
    const fetch = (): Item[] => {
      if (++fetches === 2) throw new Error('no database');
      return [{ id: 1 }];
    };
    const { ended, isEnded } = begin({ fetch, process: calls.process, key, refill: 'low' });
    await settle();
    expect([fetches, isEnded()]).toEqual([2, false]);
    calls.end(1);
    await expect(ended).rejects.toThrow('no database');
  });
});

describe('refill', () => {
  it('empty: waits for the last item before it fetches again', async () => {
    const calls = held();
    const table = new Table(2);
    const { ended } = begin({ fetch: table.fetch, process: calls.process, key, threads: 3 });
    await settle();
    calls.end(0);
    await settle();
    expect([calls.begun, table.requests.length]).toEqual([[0, 1], 1]);
    table.open.clear();
    calls.end(1);
    expect(await ended).toBe('2 processed, 0 failed');
  });

  it('low: fetches one time ahead, and leaves out what was in work when the fetch began', async () => {
    const calls = held();
    const answers: ((items: Item[]) => void)[] = [];
    const requests: FetchRequest[] = [];
    const fetch = (_: unknown, request: FetchRequest): Promise<Item[]> => {
      requests.push(request);
      return new Promise((resolve) => answers.push(resolve));
    };
    const { clock, ended } = begin({ fetch, process: calls.process, key, threads: 3, refill: 'low' });
    const answer = async (...ids: number[]): Promise<void> => {
      answers.shift()?.(ids.map((id) => ({ id })));
      await settle();
    };
    await answer(1, 2, 2);
    expect(requests.at(-1)).toEqual({ limit: 502, exclude: [1, 2] });
    // The fetch has seen item 1 before it was done.
    calls.end(1);
    await settle();
    await answer(1, 2, 3, 4, 5);
    expect([calls.begun, requests.length]).toEqual([[1, 2, 3, 4], 2]);
    calls.end(2);
    await settle();
    expect([calls.begun, requests.length]).toEqual([[1, 2, 3, 4, 5], 3]);
    // Without new items, a free thread asks again after a pause, and at once when nothing is in work any more.
    await answer(3, 4, 5);
    calls.end(3);
    await clock.advance(499);
    expect(requests.length).toBe(3);
    await clock.advance(1);
    expect(requests.at(-1)).toEqual({ limit: 502, exclude: [4, 5] });
    await answer(4);
    calls.end(4);
    calls.end(5);
    await settle();
    expect(requests.length).toBe(5);
    await answer();
    expect(await ended).toBe('5 processed, 0 failed');
  });
});

describe('idle: end', () => {
  it('does not pause when the last items have ended during a fetch', async () => {
    const calls = held();
    const answers: ((items: Item[]) => void)[] = [];
    const fetch = (): Promise<Item[]> => new Promise((resolve) => answers.push(resolve));
    const { ended } = begin({ fetch, process: calls.process, key, refill: 'low' });
    answers[0]?.([{ id: 1 }]);
    await settle();
    calls.end(1);
    await settle();
    answers[1]?.([{ id: 1 }]);
    await settle();
    answers[2]?.([]);
    expect(await ended).toBe('1 processed, 0 failed');
  });
});

describe('idle: wait', () => {
  it('fetches again after each pause until the run is aborted', async () => {
    const table = new Table(3);
    const { clock, context, ended } = begin({
      fetch: table.fetch,
      process: table.process,
      key,
      idle: 'wait',
      idleMs: 100_000,
    });
    await clock.advance(299_999);
    expect(table.requests.length).toBe(4);
    table.open.set(9, { id: 9 });
    await clock.advance(1);
    expect(table.processed).toEqual([0, 1, 2, 9]);
    context.abort(new RunAborted('cancelled'));
    await expect(ended).rejects.toMatchObject({
      why: 'cancelled',
      message: 'the job was cancelled; 4 processed, 0 failed',
    });
  });
});

describe('an abort', () => {
  it('begins nothing more, and waits for what is in work', async () => {
    const calls = held();
    const table = new Table(10);
    const { context, ended, isEnded } = begin({ fetch: table.fetch, process: calls.process, key, threads: 2 });
    await settle();
    context.abort(new RunAborted('shutdown'));
    calls.end(0);
    await settle();
    expect([isEnded(), calls.begun, table.requests.length]).toEqual([false, [0, 1], 1]);
    // Items that end by the abort have not failed.
    calls.end(1, new Error('stopped'));
    await expect(ended).rejects.toMatchObject({ why: 'shutdown', message: /; 1 processed, 0 failed$/ });
    expect(context.lines).toEqual([expect.stringMatching(/^warn 1: Error: stopped/)]);
  });

  it('waits for a fetch, and drops its items', async () => {
    let answer: (items: Item[]) => void = () => undefined;
    const table = new Table(0);
    const fetch = (): Promise<Item[]> => new Promise((resolve) => (answer = resolve));
    const { context, ended, isEnded } = begin({ fetch, process: table.process });
    context.abort(new RunAborted('timeout'));
    await settle();
    expect(isEnded()).toBe(false);
    answer([{ id: 1 }]);
    await expect(ended).rejects.toMatchObject({ why: 'timeout' });
    expect(table.processed).toEqual([]);
  });

  it('reaches a stream whose code never waits', async () => {
    const { context, ended } = begin({ fetch: () => [1, 2, 3], process: () => undefined, key: (item) => item });
    setImmediate(() => context.abort(new RunAborted('cancelled')));
    await expect(ended).rejects.toMatchObject({ why: 'cancelled' });
  });
});

describe('items that fail', () => {
  const failing = (table: Table, fails: (id: number) => boolean, error: (id: number) => Error) => (item: Item) => {
    if (!fails(item.id)) return table.process(item);
    table.processed.push(item.id);
    throw error(item.id);
  };

  it('do not hold up the others, are tried once, and make the run fail with the first errors', async () => {
    const table = new Table(40);
    const process = failing(
      table,
      (id) => id < 7,
      (id) => new Error(`no address of ${id}`),
    );
    // Those that failed are always the first of the table, and more than a fetch returns.
    const { context, ended } = begin({ fetch: table.fetch, process, key, fetchSize: 3, threads: 1 });
    const error = (await ended.catch((reason: unknown) => reason)) as Error;
    expect(error).not.toBeInstanceOf(DoNotRetry);
    expect(error.message.split('\n')).toEqual([
      '33 processed, 7 failed',
      ...[0, 1, 2, 3, 4].map((id) => `${id}: Error: no address of ${id}`),
      'and 2 more',
    ]);
    expect(table.processed.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 40 }, (_, id) => id));
    expect(table.requests.at(-1)).toEqual({ limit: 10, exclude: [0, 1, 2, 3, 4, 5, 6] });
    expect(context.lines.length).toBe(7);
    expect(context.lines[0]).toMatch(/^error 0: Error: no address of 0\n +at /);
  });

  it('need no retry of the run if all of them threw DoNotRetry', async () => {
    const table = new Table(3);
    const process = failing(
      table,
      (id) => id === 1,
      () => new DoNotRetry('no such customer'),
    );
    await expect(begin({ fetch: table.fetch, process, key }).ended).rejects.toThrow(
      new DoNotRetry('2 processed, 1 failed\n1: no such customer'),
    );
  });

  it('end the run when there are too many', async () => {
    const table = new Table(100);
    const process = failing(
      table,
      () => true,
      () => new Error('no database'),
    );
    await expect(begin({ fetch: table.fetch, process, key, threads: 1, maxFailed: 3 }).ended).rejects.toThrow(
      '0 processed, 3 failed',
    );
    expect(table.processed).toEqual([0, 1, 2]);
  });

  it('end a run without keys after the items that were fetched', async () => {
    const table = new Table(6);
    const process = failing(
      table,
      (id) => id === 0,
      () => new Error('no'),
    );
    await expect(begin({ fetch: table.fetch, process, fetchSize: 3 }).ended).rejects.toThrow(
      '2 processed, 1 failed\nError: no',
    );
    expect(table.requests.length).toBe(1);
  });

  it('are tried again after a while in a stream that waits, and count no more once they are done', async () => {
    const table = new Table(2);
    let isDown = true;
    const process = failing(
      table,
      (id) => id === 0 && isDown,
      () => new Error('down'),
    );
    const { clock, told } = begin({ fetch: table.fetch, process, key, idle: 'wait', retryFailedMs: 60_000 });
    await clock.advance(59_000);
    expect([table.processed, told()]).toEqual([[0, 1], '1 processed, 1 failed']);
    isDown = false;
    await clock.advance(2_000);
    expect([table.processed, told()]).toEqual([[0, 1, 0], '2 processed, 0 failed']);
  });
});

describe('windows', () => {
  it('let the stream rest outside, and fetch anew when the next one opens', async () => {
    const table = new Table(4);
    const calls = held();
    const windows = [{ from: '13:00', to: '14:00' }];
    const { clock, ended, told } = begin({ fetch: table.fetch, process: calls.process, key, threads: 1, windows });
    const hour = 3_600_000;
    await clock.advance(hour - 1);
    expect(table.requests.length).toBe(0);
    await clock.advance(1);
    expect(calls.begun).toEqual([0]);
    await clock.advance(hour);
    calls.end(0);
    // Others have done this meanwhile.
    for (const id of [0, 1, 2]) table.open.delete(id);
    await clock.advance(22 * hour);
    expect([calls.begun, table.requests.length]).toEqual([[0], 1]);
    expect(told()).toMatch(/^1 processed, 0 failed; rests until 2026-01-06.13:00:00/);
    await clock.advance(hour);
    expect(calls.begun).toEqual([0, 3]);
    table.open.clear();
    calls.end(3);
    expect(await ended).toBe('2 processed, 0 failed');
  });

  it('end a run for which none opens any more', async () => {
    const windows = [{ cron: '0 0 9 1 1 ? 2020', lasts: '1h' }];
    await expect(begin({ fetch: () => [1], process: () => undefined, windows }).ended).rejects.toThrow(
      new DoNotRetry('no window of the stream opens any more'),
    );
  });
});

it('loses nothing and does nothing twice at the same time, whatever the order of events', async () => {
  const plan = fc.record({
    count: fc.integer({ min: 0, max: 40 }),
    threads: fc.integer({ min: 1, max: 6 }),
    batch: fc.integer({ min: 1, max: 4 }),
    fetchSize: fc.integer({ min: 4, max: 12 }),
    refill: fc.constantFrom('empty' as const, 'low' as const),
    fails: fc.integer({ min: 2, max: 9 }),
    times: fc.array(fc.integer({ min: 0, max: 30 }), { minLength: 1, maxLength: 20 }),
  });
  const property = fc.property(plan, async ({ count, fails, times, ...options }) => {
    const table = new Table(count);
    const inProgress = new Set<number>();
    const tried = new Set<number>();
    let [calls, fetches, maxCalls, turn] = [0, 0, 0, 0];
    const pause = (): Promise<void> => run.clock.sleep(times[turn++ % times.length] ?? 0);
    const run: ReturnType<typeof begin> = begin<Item>({
      ...options,
      key,
      fetch: async (context, request) => {
        // The first call comes before `run` is there.
        await Promise.resolve();
        expect(++fetches).toBe(1);
        const items = table.fetch(context, request);
        await pause();
        fetches--;
        return items;
      },
      process: async (items: Item[]) => {
        maxCalls = Math.max(maxCalls, ++calls);
        for (const { id } of items) {
          expect([id, inProgress.has(id), tried.has(id)]).toEqual([id, false, false]);
          inProgress.add(id);
          tried.add(id);
        }
        await pause();
        calls--;
        for (const { id } of items) inProgress.delete(id);
        if (items.some(({ id }) => id % fails === 0)) throw new Error('no');
        items.forEach(table.process);
      },
    });
    while (!run.isEnded()) await run.clock.advance(50);
    const text = await run.ended.catch((error: Error) => error.message);
    expect(text.split('\n')[0]).toBe(`${table.processed.length} processed, ${table.open.size} failed`);
    expect(tried.size).toBe(count);
    expect(maxCalls).toBeLessThanOrEqual(options.threads);
  });
  await fc.assert(property, { numRuns: 60, seed: 7 });
});
