import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { stream } from '../../../services/task-tracker/index.ts';
import { played } from '../../kit/played.ts';

it.each(['empty', 'low'] as const)(
  'a stream with refill %s pauses after each fetch, and follows an edit of its job',
  async (refill) => {
    const [items, seen]: [number[], string[]] = [[1, 2, 3], []];
    const runner = stream({
      fetch: (_, { limit, exclude }) => items.splice(0, limit - exclude.length),
      process: (_, { now }) => seen.push(new Date(now()).toISOString().slice(11, 16)),
      key: (item) => item,
      ...{ refill, fetchSize: 2, pauseMs: 60_000 },
    });
    const lts = await played({ now: '2031-03-03T11:30:00Z', workers: { g: runner } });
    const name = { node_group: 'g', task_id: 'ship' };
    await lts.client.submit({ ...name, cron_expression: '@hourly' });
    await lts.advance('1h');
    expect(seen.splice(0)).toEqual(['12:00', '12:00', '12:01']);
    items.push(4, 5, 6);
    const windows = ['22:05-22:08 MON-FRI', '15 22 * * * for 9m'];
    await lts.client.schedules.update({
      ...name,
      stream: { fetch_size: 1, pause: '2m', windows, time_zone: 'Asia/Tokyo' },
    });
    await lts.advance('1h');
    expect(seen.splice(0)).toEqual(['13:05', '13:07', '13:15']);
    items.push(7, 8, 9);
    await lts.client.schedules.update({ ...name, stream: { pause: 0 } });
    await lts.advance('1h');
    expect(seen).toEqual(['14:00', '14:00', '14:00']);
    await expect(lts.client.schedules.update({ ...name, stream: { windows: ['night'] } })).rejects.toThrow(
      'stream.windows[0]',
    );
  },
);

it.each([{}, { sharding: { count: 1 } }])(
  'an update reaches a stream that never ends, in the same attempt: %j',
  async (job) => {
    const [open, done, limits, attempts] = [new Set<number>(), [] as number[], [] as number[], new Set<string>()];
    let [busy, peak] = [0, 0];
    const runner = stream({
      fetch: ({ instanceId, attempt }, { limit }) => (
        attempts.add(instanceId + attempt),
        limits.push(limit),
        [...open].slice(0, limit)
      ),
      async process(item) {
        peak = Math.max(peak, ++busy);
        await setImmediate();
        busy--;
        done.push(item);
        open.delete(item);
      },
      ...({ idle: 'wait', idleMs: 30_000, threads: 2, fetchSize: 5 } as const),
    });
    const lts = await played({ workers: { g: runner } });
    const name = { node_group: 'g', task_id: 'ship' };
    await lts.client.submit({ ...name, cron_expression: '@never', ...job });
    await lts.client.schedules.trigger(name);
    const round = async (settings?: object): Promise<unknown[]> => {
      if (settings) await lts.client.schedules.update({ ...name, stream: settings });
      peak = 0;
      for (let n = 0; n < 10; n++) open.add(done.length + n);
      await lts.advance('2m');
      return [limits.at(-1), peak];
    };
    const rounds = [
      await round(),
      await round({ threads: 4, fetch_size: 8 }),
      await round({ threads: 1, fetch_size: 3 }),
    ];
    expect([rounds, done, attempts.size]).toEqual([
      [
        [5, 2],
        [8, 4],
        [3, 1],
      ],
      Array.from({ length: 30 }, (_, n) => n),
      1,
    ]);
  },
);
