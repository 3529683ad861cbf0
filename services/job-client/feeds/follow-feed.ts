import { toLtsError } from '../../../shared/errors/lts-error.ts';
import { type FeedItem, feedItemOf } from '../../../shared/feed/feed-item.ts';
import type { ReadFeedResponse__Output } from '../../../shared/grpc/generated/lts/v1/ReadFeedResponse.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { CallDeps } from '../discover/call-owner.ts';
import type { RunName } from '../jobs/check-requests.ts';
import { searchRun } from '../jobs/read-runs.ts';
import { isRetryable } from '../jobs/wait-for-end.ts';
import { FeedReads } from './feed-reads.ts';

/** Options of `followFeed`. */
export interface FollowFeedOptions {
  /** The `cursor` of the last item that you have. Default: the feed is read from its start. */
  after?: string | null | undefined;
  /** Stops following. The iteration then throws. */
  signal?: AbortSignal | undefined;
}

const readsByClient = new WeakMap<CallDeps, FeedReads>();

/** Yields the items of a feed up to its end. It outlasts an outage of the trackers, and holds one page at a time. */
export async function* followFeed(
  deps: CallDeps,
  run: RunName,
  after: string,
  signal: AbortSignal,
): AsyncGenerator<FeedItem> {
  const reads = readsByClient.getOrInsertComputed(deps, () => new FeedReads(deps));
  const { id } = await searchRun(deps, run, { follow_submit: true }, signal);
  let [group, cursor] = ['', after];
  const readPage = async (): Promise<ReadFeedResponse__Output> => {
    const place = { instance_id: id, after: cursor };
    for (let tries = 0; ; tries++) {
      try {
        return await (group === '' ? reads.first(place, signal) : reads.next(group, place, signal));
      } catch (error) {
        signal.throwIfAborted();
        if (!isRetryable(toLtsError(error).reason)) throw error;
      }
      await deps.clock.sleep(backoffMs(tries, 50, 1_000), signal);
    }
  };
  for (;;) {
    const page = await readPage();
    group ||= page.node_group;
    for (const item of page.items) {
      signal.throwIfAborted();
      cursor = item.cursor;
      yield feedItemOf(item);
    }
    if (page.ended) return;
  }
}
