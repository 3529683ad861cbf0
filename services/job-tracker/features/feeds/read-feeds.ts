import { maxWaitMs } from '../../../../shared/access/rpc-table.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { fullWeight, maxFeedsPerCall } from '../../../../shared/feed/feed-limits.ts';
import type { ReadFeedRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ReadFeedRequest.ts';
import type { ReadFeedResponse } from '../../../../shared/grpc/generated/lts/v1/ReadFeedResponse.ts';
import type { ReadFeedsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ReadFeedsRequest.ts';
import { pageSize } from '../../../../shared/grpc/pages.ts';
import { isId } from '../../../../shared/ids.ts';
import { refuse } from '../../../../shared/job/field-checks.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import { type Clock, realMonotonic } from '../../../../shared/time/clock.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { RunEnds } from '../../core/reads/run-ends.ts';
import { isFinal } from '../../store/instance-state.ts';
import type { KnownState, WithStatus } from '../../store/status-store.ts';
import { batchOf, type Cursor, cursorOf, endCursor, itemsAfter, rowsPerRead, valuesBefore } from './feed-pages.ts';
import type { FeedTails } from './feed-tails.ts';

export interface ReadFeedsDeps {
  store: WithStatus<'findStates' | 'findInstance' | 'listFeed'>;
  ownership: Pick<Ownership, 'require' | 'requireAccepting'>;
  groups: Pick<OwnedGroups, 'executions'>;
  runEnds: Pick<RunEnds, 'listen'>;
  feedTails: FeedTails;
  clock: Clock;
}

/** Interval at which a waiting call checks that this tracker still owns the group. */
const ownerCheckMs = 250;
const maxMessageLength = 1_000;

/** A reader's place. It has no cursor after the end. */
interface Place {
  id: string;
  cursor: Cursor | undefined;
}

/** Answers ReadFeed. */
export async function readFeed(
  deps: ReadFeedsDeps,
  { node_group: named, wait, ...feed }: ReadFeedRequest__Output,
  callerLeft: AbortSignal,
): Promise<ReadFeedResponse> {
  const { id } = placeOf(feed);
  deps.ownership.requireAccepting();
  const group = named || (deps.groups.executions.get(id) ?? (await findRun(deps, id, ''))).nodeGroup;
  const [page] = await readFeeds(deps, { node_group: group, feeds: [feed], wait }, callerLeft);
  return { ...page, node_group: group };
}

/** Returns a page for each feed, as soon as one of them has an item. Throws NOT_OWNER and INSTANCE_NOT_FOUND. */
export async function readFeeds(
  deps: ReadFeedsDeps,
  { node_group: group, feeds, wait }: ReadFeedsRequest__Output,
  callerLeft: AbortSignal,
): Promise<ReadFeedResponse[]> {
  const { clock, ownership } = deps;
  groupCheck(group, 'node_group');
  if (feeds.length > maxFeedsPerCall) refuse('feeds', feeds, 'name at most 1,000 in one call');
  const until = realMonotonic(clock) + pageSize(wait, 0, maxWaitMs, 'wait');
  const places = feeds.map(placeOf);
  const ids = places.map(({ id }) => id);
  /** Runs that may have items which this call has not read. */
  let changed = new Set(ids);
  let endSleep = (): void => undefined;
  const wake = (id?: unknown): void => {
    if (typeof id === 'string') changed.add(id);
    endSleep();
  };
  // The listeners come before the first read, so that nothing falls between the two.
  const listeners = [deps.feedTails.listen(ids, wake), deps.runEnds.listen(ids, wake)];
  callerLeft.addEventListener('abort', wake);
  try {
    for (;;) {
      ownership.require(group);
      const due = changed;
      changed = new Set();
      const pages = await readPages(deps, group, places, due);
      const leftMs = until - realMonotonic(clock);
      if (pages.some(({ items, ended }) => ended || items?.length) || leftMs <= 0 || callerLeft.aborted) return pages;
      if (changed.size > 0) continue;
      const sleep = Promise.withResolvers<void>();
      endSleep = sleep.resolve;
      const timer = clock.after(Math.min(ownerCheckMs, leftMs), sleep.resolve);
      await sleep.promise;
      timer.cancel();
    }
  } finally {
    for (const listener of listeners) listener.cancel();
    callerLeft.removeEventListener('abort', wake);
  }
}

function placeOf({ instance_id: id, after }: { instance_id: string; after: string }): Place {
  if (!isId(id)) refuse('instance_id', id, 'use the UUIDv7 that submit gave');
  return { id, cursor: cursorOf(after) };
}

/** Reads the feeds of the `due` runs, first those in memory. Once the reply is full, the others get an empty page. */
async function readPages(
  deps: ReadFeedsDeps,
  group: string,
  places: readonly Place[],
  due: ReadonlySet<string>,
): Promise<ReadFeedResponse[]> {
  const room = { weight: fullWeight };
  const inStore: [number, Place][] = [];
  const pages = places.map(({ id, cursor }, i): ReadFeedResponse => {
    if (!due.has(id)) return {};
    const execution = deps.groups.executions.get(id);
    const batches = cursor && execution?.nodeGroup === group && deps.feedTails.after(execution, cursor);
    if (batches) return { items: itemsAfter(batches, cursor, room) };
    inStore.push([i, { id, cursor }]);
    return {};
  });
  for (const [i, place] of inStore) if (room.weight > 0) pages[i] = await readStored(deps, group, place, room);
  return pages;
}

/** Reads the state before the rows, so that the end comes after all values. */
async function readStored(
  deps: ReadFeedsDeps,
  group: string,
  { id, cursor }: Place,
  room: { weight: number },
): Promise<ReadFeedResponse> {
  const isRunning = deps.groups.executions.get(id)?.nodeGroup === group;
  const state = isRunning ? 'EXECUTING' : (await findRun(deps, id, group)).state;
  if (cursor === undefined) return { ended: true };
  const { rows, full } = await deps.store.status.listFeed(id, cursor.attempt, valuesBefore(cursor), rowsPerRead);
  const items = itemsAfter(rows.values().map(batchOf), cursor, room);
  if (full || room.weight <= 0 || !isFinal(state)) return { items };
  const message = state === 'FAILED' || state === 'LOST' ? await errorOf(deps, id) : '';
  items.push({ kind: 'FEED_ITEM_KIND_END', cursor: endCursor, state: `INSTANCE_STATE_${state}`, message });
  return { items, ended: true };
}

/** Returns the first line of a run's error. Its stack stays out, because feeds are passed on to browsers. */
async function errorOf({ store }: ReadFeedsDeps, id: string): Promise<string> {
  const { message = '' } = (await store.status.findInstance({ id })) ?? {};
  return (message.slice(0, maxMessageLength).split('\n')[0] ?? '').toWellFormed();
}

async function findRun({ store }: ReadFeedsDeps, id: string, group: string): Promise<KnownState> {
  const [run] = await store.status.findStates([id]);
  if (run !== undefined && (group === '' || run.nodeGroup === group)) return run;
  throw new LtsError(
    'INSTANCE_NOT_FOUND',
    `there is no run ${id}${group && ` in group ${group}`}; its feed is deleted with it after the retention`,
  );
}
