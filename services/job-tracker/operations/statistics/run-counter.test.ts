import { beforeEach, describe, expect, it, vi } from 'vitest';
import { MemoryStatistics } from '../../../../test/kit/memory-statistics.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { GetSeriesRequest__Output } from '../../../../shared/grpc/generated/lts/v1/GetSeriesRequest.ts';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { OwnedGroups } from '../../core/queue/owned-groups.ts';
import { hourMs, minuteMs } from '../../store/statistics-store.ts';
import { listTypes } from './list-types.ts';
import { RunCounter } from './run-counter.ts';
import { Durations } from './run-counts.ts';
import { getSeries } from './series.ts';

const request: GetSeriesRequest__Output = { node_group: '', node_groups: [], time_from: 0, time_before: 0, step: 0 };
let store: MemoryStatistics;
let clock: VirtualClock;
let groups: OwnedGroups;

beforeEach(async () => {
  store = new MemoryStatistics();
  clock = new VirtualClock();
  await clock.advance(hourMs - (clock.now() % hourMs));
  groups = new OwnedGroups(1_000);
  groups.partitions.set(0, { partition: 0, epoch: 1, fences: 0, nextDueAt: undefined, leaving: false, confirmedAt: 0 });
});

const counterOf = (incarnation: string): RunCounter =>
  new RunCounter({ store: { statistics: store }, groups, heldIn: () => 0, clock, log: silentLogger }, incarnation);

/** Runs of one type: so many succeed, and so many fail. */
function run(counter: RunCounter, nodeGroup: string, type: string, succeeded: number, failed = 0): void {
  counter.count(nodeGroup, type, 'submitted', succeeded + failed);
  for (let i = 0; i < succeeded + failed; i++) {
    counter.started(nodeGroup, type, 10);
    counter.ended(nodeGroup, type, i < succeeded ? 'succeeded' : 'failed', 1_000);
  }
}

describe('numbers of runs', () => {
  it('say which ends were those of parts', async () => {
    const counter = counterOf('0000-0001');
    run(counter, 'billing', 'invoice', 2, 1);
    for (const how of ['succeeded', 'failed', 'failed', 'lost', 'retried'] as const)
      counter.ended('billing', 'invoice', how, 5, true);
    await counter.save();
    const { points = [] } = await getSeries(store, request, clock.now());
    expect(points[0]?.numbers).toMatchObject({
      ...{ succeeded: 3, failed: 3, lost: 1, retried: 1 },
      ...{ parts_succeeded: 1, parts_failed: 2, parts_lost: 1 },
    });
  });

  it('are added up over processes, groups and time, and stay after a restart', async () => {
    const [first, second] = [counterOf('0000-0001'), counterOf('0000-0002')];
    run(first, 'billing', 'invoice', 3, 1);
    run(first, 'etl-1', '', 2);
    await first.save();
    run(first, 'billing', 'invoice', 1);
    await first.save();
    // The next owner of the group works within the same minute.
    run(second, 'billing', 'invoice', 2);
    await second.save();
    await clock.advance(minuteMs);
    run(second, 'billing', 'remind', 5, 5);
    await second.save();

    const series = async (change: object): Promise<unknown[]> =>
      ((await getSeries(store, { ...request, ...change }, clock.now())).points ?? []).map(({ numbers }) => [
        numbers?.submitted,
        numbers?.failed,
      ]);
    expect(await series({})).toEqual([
      [9, 1],
      [10, 5],
    ]);
    expect(await series({ step: hourMs })).toEqual([[19, 6]]);
    expect(await series({ node_group: 'billing' })).toEqual([
      [7, 1],
      [10, 5],
    ]);
    expect(await series({ node_groups: ['etl-*', 'x'] })).toEqual([[2, 0]]);
    expect(await series({ type: '' })).toEqual([[2, 0]]);
    expect(await series({ type: 'remind', node_group: 'billing' })).toEqual([[10, 5]]);

    const { types = [] } = await listTypes(store, { ...request, page_size: 0, page_token: '' }, clock.now());
    expect(types.map(({ type, numbers }) => [type, numbers?.started, numbers?.failed])).toEqual([
      ['remind', 10, 5],
      ['invoice', 7, 1],
      ['', 2, 0],
    ]);
    expect(types[0]?.numbers).toMatchObject({ waited_median: 10, ran_median: 939 });
  });

  it('say how many runs were ready and running at most', async () => {
    const counter = counterOf('1');
    const group = groups.group('g', 0);
    for (const [ready, running] of [
      [5, 1],
      [2, 4],
      [0, 0],
    ] as const) {
      Object.assign(group, { readyCount: ready, executing: running });
      counter.settle();
    }
    await counter.save();
    const { points = [] } = await getSeries(store, { ...request, node_group: 'g' }, clock.now());
    expect(points.map(({ numbers }) => numbers)).toMatchObject([{ ready: 5, running: 4, submitted: 0 }]);
  });

  it('are stored later when the store was away', async () => {
    const counter = counterOf('1');
    const away = vi.spyOn(store, 'writeCounts').mockRejectedValue(new Error('away'));
    run(counter, 'g', 't', 1);
    await counter.save();
    await clock.advance(2 * minuteMs);
    run(counter, 'g', 't', 1);
    away.mockRestore();
    await counter.save();
    expect((await getSeries(store, request, clock.now())).points).toHaveLength(2);
  });

  it('of minutes are kept for two days, and those of hours after that', async () => {
    const counter = counterOf('1');
    run(counter, 'g', 't', 1);
    await counter.save();
    await clock.advance(3 * 24 * hourMs);
    await counter.forget();
    const from = clock.now() - 4 * 24 * hourMs;
    expect((await getSeries(store, { ...request, time_from: from }, clock.now())).points).toHaveLength(1);
    await expect(getSeries(store, { ...request, time_from: from, step: minuteMs }, clock.now())).rejects.toMatchObject({
      message: expect.stringContaining('use whole hours'),
    });
  });
});

it('durations are exact to a fifth', () => {
  for (const ms of [1, 7, 40, 999, 12_345, 86_400_000]) {
    const durations = new Durations();
    durations.add(ms);
    expect(Math.abs(durations.quantile(0.5) / ms - 1)).toBeLessThan(0.2);
  }
  const many = new Durations();
  for (let i = 0; i < 100; i++) many.add(i < 90 ? 10 : 5_000);
  expect([many.quantile(0.5), many.quantile(0.95)]).toEqual([expect.closeTo(10, -1), expect.closeTo(5_000, -4)]);
  expect(new Durations().quantile(0.5)).toBe(0);
});
