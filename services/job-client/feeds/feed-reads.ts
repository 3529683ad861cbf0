import { maxWaitMs } from '../../../shared/access/rpc-table.ts';
import { toLtsError } from '../../../shared/errors/lts-error.ts';
import { maxFeedsPerCall } from '../../../shared/feed/feed-limits.ts';
import type { FeedPlace } from '../../../shared/grpc/generated/lts/v1/FeedPlace.ts';
import type { ReadFeedResponse__Output } from '../../../shared/grpc/generated/lts/v1/ReadFeedResponse.ts';
import type { ResponseOf } from '../../../shared/grpc/methods.ts';
import { type CallDeps, sendToOwner } from '../discover/call-owner.ts';
import { isRetryable } from '../jobs/wait-for-end.ts';

const timeoutMs = 10_000;

/** A reader that waits for its next page. */
interface Read extends PromiseWithResolvers<ReadFeedResponse__Output> {
  place: FeedPlace;
  signal: AbortSignal;
}

/**
 * Reads the feeds of one client. The readers of a group that ask in the same turn share a call, so that many busy feeds
 * cost few calls. Those that got nothing go on in a call of their own, which the busy ones do not wake.
 */
export class FeedReads {
  readonly #deps: CallDeps;
  /** Readers that have asked in this turn, and those to ask for again, by their group. */
  readonly #queued = { busy: new Map<string, Read[]>(), idle: new Map<string, Read[]>() };

  constructor(deps: CallDeps) {
    this.#deps = deps;
  }

  /** Returns the first page without a wait. It names the group. */
  async first(place: FeedPlace, signal: AbortSignal): Promise<ReadFeedResponse__Output> {
    const call = { name: 'JobService/ReadFeed', request: place, signal } as const;
    return (await sendToOwner(this.#deps, '', call, timeoutMs)) as ReadFeedResponse__Output;
  }

  /** Resolves with a page that has an item. Rejects with LtsError, or with the reason of the signal. */
  next(group: string, place: FeedPlace, signal: AbortSignal): Promise<ReadFeedResponse__Output> {
    signal.throwIfAborted();
    const read = { ...Promise.withResolvers<ReadFeedResponse__Output>(), place, signal };
    this.#queue(this.#queued.busy, group, read);
    return read.promise;
  }

  #queue(queued: Map<string, Read[]>, group: string, read: Read): void {
    if (queued.getOrInsert(group, []).push(read) > 1) return;
    this.#deps.clock.soon(() => {
      const reads = queued.get(group) ?? [];
      queued.delete(group);
      while (reads.length > 0) void this.#call(group, reads.splice(0, maxFeedsPerCall));
    });
  }

  async #call(group: string, reads: readonly Read[]): Promise<void> {
    const givenUp = new AbortController();
    const onAbort = (): void => {
      for (const { signal, reject } of reads) if (signal.aborted) reject(signal.reason);
      if (reads.every(({ signal }) => signal.aborted)) givenUp.abort();
    };
    for (const { signal } of reads) signal.addEventListener('abort', onAbort);
    onAbort();
    try {
      if (givenUp.signal.aborted) return;
      const request = { node_group: group, feeds: reads.map(({ place }) => place), wait: maxWaitMs };
      const call = { name: 'JobService/ReadFeeds', request, signal: givenUp.signal } as const;
      const { pages } = (await sendToOwner(this.#deps, group, call, timeoutMs, maxWaitMs)) as ResponseOf<
        typeof call.name
      >;
      for (const [i, read] of reads.entries()) {
        const page = pages[i];
        if (page?.ended || page?.items.length) read.resolve(page);
        else if (!read.signal.aborted) this.#queue(this.#queued.idle, group, read);
      }
    } catch (error) {
      const isOfAll = reads.length === 1 || givenUp.signal.aborted || isRetryable(toLtsError(error).reason);
      // One deleted run must not end the readers of the others.
      for (const read of reads) void (isOfAll ? read.reject(error) : this.#call(group, [read]));
    } finally {
      for (const { signal } of reads) signal.removeEventListener('abort', onAbort);
    }
  }
}
