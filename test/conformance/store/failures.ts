import { expect, it } from 'vitest';
import { rerunIdOf } from '../../../services/job-tracker/store/rerun-id.ts';
import { OwnedGroups } from '../../../services/job-tracker/core/queue/owned-groups.ts';
import { hourMs, minuteMs } from '../../../services/job-tracker/store/statistics-store.ts';
import { getReruns } from '../../../services/job-tracker/operations/statistics/get-reruns.ts';
import { listFailures } from '../../../services/job-tracker/operations/statistics/list-failures.ts';
import { RunCounts } from '../../../services/job-tracker/operations/statistics/run-counts.ts';
import { Searches } from '../../../services/job-tracker/core/reads/searches.ts';
import { VirtualClock } from '../../kit/virtual-clock.ts';
import { finish, OpenStore, type StoreFixture, t0 } from './fixture.ts';

/** A full hour, at which a release came. */
const released = t0 - (t0 % hourMs) + hourMs;
const firstFailure = released + 5 * minuteMs;
const now = released + 50 * minuteMs;

const failuresRequest = {
  ...{
    node_group: '',
    node_groups: [],
    type: '',
    task_tracker: '',
    time_from: 0,
    time_before: 0,
    page_size: 0,
    page_token: '',
    max_runs: 0,
    by_count: false,
    open_first: false,
  },
};

const retriesRequest = {
  ...{ node_group: 'group', node_groups: [], task_id: '', type: '', task_tracker: '', cause: '', states: [] },
  ...{ ended_from: 0, ended_before: 0, retried_from: 0, listed_states: [], page_size: 0 },
};

/** Lists of causes, and of the new runs in place of failed ones. */
export function failures(fixture: () => StoreFixture): void {
  const clock = new VirtualClock();
  const searches = new Searches(clock);

  /** A run that fails at this time. */
  async function failed(
    open: OpenStore,
    taskId: string,
    at: number,
    message = 'disk full',
    nodeGroup = 'group',
  ): Promise<void> {
    const seq = await open.running({ nodeGroup, taskId, type: 'invoice', createdAt: at, dueAt: at });
    const end = { outcome: 'FAILED', message, truncated: false, startedAt: at } as const;
    await open.one(finish(seq, { end, next: { state: 'FAILED' }, at }));
  }

  /** Numbers of runs of the type that ended in the minute which begins then. */
  async function ended(open: OpenStore, at: number, succeeded: number, badly = 0, nodeGroup = 'group'): Promise<void> {
    const counts = new RunCounts([0, 0, succeeded, badly]).toText();
    const row = { nodeGroup, type: 'invoice', counts };
    await open.store.statistics.writeCounts(1, [
      { ...row, bucket: minuteMs, at },
      { ...row, bucket: hourMs, at: at - (at % hourMs) },
    ]);
  }

  it('names the release with which failures began, if runs succeeded before it and none since', async () => {
    const open = await OpenStore.of(fixture().connect());
    const minutesOfSuccess: Record<string, readonly number[]> = {
      broken: [-10],
      'works with it': [-10, 2],
      'works again': [-10, 30],
      'is new': [],
    };
    for (const [nodeGroup, minutes] of Object.entries(minutesOfSuccess)) {
      await open.store.statistics.saveRelease({ nodeGroup, name: '2.0', firstAt: released });
      for (const minute of minutes) await ended(open, released + minute * minuteMs, 40, 0, nodeGroup);
      await failed(open, 'a', firstFailure, `${nodeGroup} fails`, nodeGroup);
    }
    await open.store.statistics.saveRelease({ nodeGroup: 'other', name: '9.0', firstAt: released + 1 });
    const { causes = [] } = await listFailures({ store: open.store, searches, clock }, failuresRequest, now);
    const known = causes.map(({ message, release, succeeded_since: since }) => [message, [release?.name, since]]);
    expect(Object.fromEntries(known)).toEqual({
      'broken fails': ['2.0', 0],
      'works with it fails': [undefined, 0],
      'works again fails': [undefined, 40],
      'is new fails': [undefined, 0],
    });
  });

  it.each([
    ['in the night before', released - 13 * hourMs, released + 11 * hourMs],
    ['in the minute of the release', released + 1_000, released + 9_000],
  ])('names the release if the last run before it succeeded %s', async (_, succeededAt, failedAt) => {
    const open = await OpenStore.of(fixture().connect());
    const seq = await open.running({ type: 'invoice', createdAt: succeededAt, dueAt: succeededAt });
    await open.one(finish(seq, { at: succeededAt }));
    await open.store.statistics.saveRelease({ nodeGroup: 'group', name: '2.0', firstAt: released + 5_000 });
    await failed(open, 'a', failedAt);
    const { causes } = await listFailures({ store: open.store, searches, clock }, failuresRequest, failedAt + hourMs);
    expect(causes).toMatchObject([{ release: { name: '2.0' } }]);
  });

  it('does not take the shards of failed runs for runs that have succeeded', async () => {
    const open = await OpenStore.of(fixture().connect());
    await open.store.statistics.saveRelease({ nodeGroup: 'group', name: '2.0', firstAt: released });
    await ended(open, released - 10 * minuteMs, 40);
    await failed(open, 'a', firstFailure, '1 of 5 shards failed');
    const counts = new RunCounts();
    Object.assign(counts.numbers, { succeeded: 4, parts_succeeded: 4, failed: 2, parts_failed: 1 });
    await open.store.statistics.writeCounts(1, [
      { nodeGroup: 'group', type: 'invoice', counts: counts.toText(), bucket: minuteMs, at: now - minuteMs },
    ]);
    const { causes } = await listFailures({ store: open.store, searches, clock }, failuresRequest, now);
    expect(causes).toMatchObject([{ succeeded_since: 0, release: { name: '2.0' } }]);
  });

  it('names no release when the cause is older, or may be', async () => {
    const open = await OpenStore.of(fixture().connect());
    await open.store.statistics.saveRelease({ nodeGroup: 'group', name: '2.0', firstAt: released });
    await ended(open, released - 10 * minuteMs, 40, 1);
    await failed(open, 'a', released - 9 * minuteMs, 'disk full');
    await failed(open, 'b', firstFailure, 'disk full');
    await failed(open, 'c', firstFailure, 'no such table');
    const list = async (from: number): Promise<unknown> => {
      const request = { ...failuresRequest, time_from: from };
      const { causes = [] } = await listFailures({ store: open.store, searches, clock }, request, now);
      return Object.fromEntries(causes.map(({ message, release }) => [message, release?.name]));
    };
    expect(await list(0)).toEqual({ 'disk full': undefined, 'no such table': '2.0' });
    const newest = await listFailures({ store: open.store, searches, clock }, { ...failuresRequest, max_runs: 1 }, now);
    expect(newest).toMatchObject({ causes: [{ message: 'no such table', count: 1 }], searched_after: firstFailure });
    // The failure before the release is not read, so each of the two may have been its cause.
    expect(await list(released)).toEqual({ 'disk full': undefined, 'no such table': undefined });
  });

  it('counts the new runs in place of failed ones, and lists those that are asked for', async () => {
    const open = await OpenStore.of(fixture().connect());
    for (const task of ['a', 'b', 'c', 'd']) await failed(open, task, t0 + 10);
    await failed(open, 'e', t0 + 10, 'no such table');
    const { rows } = await open.store.status.listInstances({
      ...{ nodeGroup: 'group', taskId: '', states: ['FAILED'], before: undefined, limit: 10 },
    });
    const again = async (task: string, createdAt: number): Promise<number> => {
      const row = rows.find(({ taskId }) => taskId === task);
      return open.running({ taskId: task, id: rerunIdOf(row ?? { id: '', endedAt: 0 }), createdAt, dueAt: createdAt });
    };
    await again('a', t0 + 50);
    const [b, c] = [await again('b', t0 + 100), await again('c', t0 + 101)];
    await again('e', t0 + 100);
    await open.one(finish(b));
    const get = async (change: Partial<Parameters<typeof getReruns>[1]>): Promise<unknown> => {
      const parts = { store: open.store, searches, groups: new OwnedGroups(1) };
      const { counts = [], instances = [] } = await getReruns(parts, { ...retriesRequest, ...change });
      return [
        Object.fromEntries(counts.map(({ state, count }) => [String(state).slice(15), count])),
        new Set(instances.map(({ job }) => job?.task_id)),
      ];
    };
    expect(c).toBeGreaterThan(b);
    expect(await get({})).toEqual([{ SUCCEEDED: 1, EXECUTING: 3 }, new Set(['a', 'b', 'c', 'e'])]);
    expect(await get({ retried_from: t0 + 100, listed_states: ['INSTANCE_STATE_SUCCEEDED'] })).toEqual([
      { SUCCEEDED: 1, EXECUTING: 2 },
      new Set(['b']),
    ]);
    const { causes = [] } = await listFailures({ store: open.store, searches, clock }, failuresRequest, t0 + 1_000);
    const cause = causes.find(({ message }) => message === 'disk full')?.cause ?? '';
    expect(await get({ cause })).toEqual([{ SUCCEEDED: 1, EXECUTING: 2 }, new Set(['a', 'b', 'c'])]);
    expect(await get({ ended_before: t0 + 10 })).toEqual([{}, new Set()]);
  });
}
