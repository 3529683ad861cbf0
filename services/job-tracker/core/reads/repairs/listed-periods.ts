import type { LRUCache } from 'lru-cache';
import { lruCache } from '../../../../../shared/lru-cache.ts';
import { type RunPeriod, withPeriods } from '../run-periods.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';

export type RunWithPeriod = InstanceRow & Partial<RunPeriod>;

/** Periods by store and id, because pages repeat their lists every few seconds. */
const caches = new WeakMap<object, LRUCache<string, RunPeriod>>();

/** Adds their periods to the runs of a list. It reads only the jobs that may have one, once each, and none of a part. */
export async function withListedPeriods(
  store: WithStatus<'findJobs'>,
  rows: readonly InstanceRow[],
): Promise<RunWithPeriod[]> {
  const cache = caches.getOrInsertComputed(store.status, () => lruCache<string, RunPeriod>(50_000));
  const unread = rows.filter(
    ({ id, parent, state, mayHavePeriod }) =>
      parent === undefined && (mayHavePeriod || state === 'MISSED' || state === 'DISCARDED') && !cache.get(id),
  );
  for (const { id, nominal, period, isSample } of await withPeriods(store, unread))
    cache.set(id, { nominal, period, isSample });
  return rows.map((row) => (cache.has(row.id) ? { ...row, ...cache.get(row.id) } : row));
}
