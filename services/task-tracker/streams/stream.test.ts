import { describe, expect, it } from 'vitest';
import { contextOf } from '../../../test/kit/runner-context.ts';
import type { Runners } from '../run/runner.ts';
import type { StreamOptions } from './stream-options.ts';
import { stream } from './stream.ts';

interface Order {
  id: number;
  city: string;
}

const orders: Order[] = [
  { id: 1, city: 'Ulm' },
  { id: 2, city: 'Bonn' },
];
const take = async (limit: number): Promise<Order[]> => orders.splice(0, limit);

describe('stream', () => {
  it('makes a runner, whose functions get the type of the items from fetch', async () => {
    const runners = {
      single: stream({
        fetch: ({ shard }, { limit }) => take(limit + shard.index),
        process: (order, { log }) => log.info(order.city),
        key: (order) => order.id,
      }),
      batches: stream({
        batch: 10,
        fetch: (_context, { limit }) => take(limit),
        process: (batch) => batch.map((order) => order.city),
      }),
      // @ts-expect-error an order has no name
      wrong: stream({ fetch: (_context, { limit }) => take(limit), process: (order) => order.name }),
      // @ts-expect-error a batch has no city
      wrongBatch: stream({ fetch: (_context, { limit }) => take(limit), batch: 2, process: (order) => order.city }),
    } satisfies Runners;
    const context = contextOf({});
    expect(await runners.single(context)).toBe('2 processed, 0 failed');
    expect(context.lines).toEqual(['info Ulm', 'info Bonn']);
  });

  it('names all problems of its options at once', () => {
    const options = {
      process: 1,
      key: 'id',
      threads: 0,
      fetchSize: 10,
      batch: 11,
      refil: 'low',
      refill: 'high',
      idle: 'stop',
      idleMs: -1,
      maxFailed: 1.5,
      retryFailedMs: 10,
      timeZone: 'Mars/Olympus',
      windows: [{ from: '9', to: '17:00' }, { cron: '0 9 * *', lasts: '8h' }, { cron: '@daily' }, null],
    };
    const create = (): unknown => stream(options as unknown as StreamOptions<Order>);
    expect(create).toThrow(expect.objectContaining({ reason: 'CONFIG_INVALID' }));
    const problems = [
      ...['stream: refil: there is no such option (did you mean refill?)', 'fetch: is not a function'],
      ...['process: is not a function', 'key: is not a function', 'threads: 0 is not a whole number from 1 to 1000'],
      ...['batch: 11 is not a whole number from 1 to 10', 'refill: high is not empty or low'],
      ...['idle: stop is not end or wait', 'idleMs: -1 is not', 'maxFailed: 1.5 is not', 'retryFailedMs: 10 is not'],
      ...['timeZone: time zone "Mars/Olympus" is not known', 'windows[0]: give a part of the day such as'],
      ...['windows[1]: cron expression "0 9 * *": ', 'windows[2]: lasts is undefined', 'windows[3]: give a part'],
    ];
    for (const problem of problems) expect(create).toThrow(problem);
  });

  it.each([
    [{ refill: 'low' }, 'refill: low needs key'],
    [{ timeZone: 'UTC' }, 'timeZone: goes with windows'],
    [{ windows: [] }, 'windows: is not a list such as'],
    [{ windows: [{ from: '09:00', to: '09:00' }] }, 'windows[0]: give a part'],
    [{ windows: [{ from: '09:00', to: '17:00', weekdays: [0] }] }, 'windows[0]: a weekday of a daily window is 1'],
    [{ windows: [{ cron: '0 0 30 2 *', lasts: '1h' }] }, 'windows[0]: '],
  ])('refuses %j', (options, problem) => {
    const functions = { fetch: () => [], process: () => undefined };
    expect(() => stream({ ...functions, ...options } as StreamOptions<Order>)).toThrow(problem);
  });

  it('says what is missing if it gets nothing', () => {
    expect(() => stream(undefined as unknown as StreamOptions<Order>)).toThrow('fetch: is not a function');
  });
});
