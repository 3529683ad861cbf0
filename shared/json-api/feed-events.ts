import type { Context } from 'hono';
import { maxWaitMs } from '../access/rpc-table.ts';
import { jsonOfItem } from '../feed/feed-item.ts';
import { methodNamed } from '../grpc/contract.ts';
import type { ReadFeedResponse__Output } from '../grpc/generated/lts/v1/ReadFeedResponse.ts';
import { pathOf } from '../grpc/methods.ts';
import { systemClock } from '../time/clock.ts';
import { toFailure } from './failure.ts';

type Send = (call: { path: string; request: Buffer; timeoutMs: undefined; signal: AbortSignal }) => Promise<Buffer>;

const name = 'JobService/ReadFeed';
const outagePauseMs = 500;
const headers = { 'content-type': 'text/event-stream', 'cache-control': 'no-store', 'x-accel-buffering': 'no' };

/**
 * Serves a run's feed as server-sent events. Each page is a call of its own, so the token is checked each time. The next
 * page is read only when the caller has taken the last one.
 */
export async function feedEvents(context: Context, send: Send): Promise<Response> {
  const { requestSerialize, responseDeserialize } = methodNamed(name);
  const after = context.req.header('last-event-id') || context.req.query('after') || '';
  const place = { instance_id: context.req.param('id'), node_group: '', after };
  const left = new AbortController();
  const signal = AbortSignal.any([left.signal, context.req.raw.signal]);
  const read = async (wait: number): Promise<ReadFeedResponse__Output> => {
    // Each call gets a signal of its own, because it leaves its listener behind.
    const call = new AbortController();
    const abort = (): void => call.abort();
    signal.throwIfAborted();
    signal.addEventListener('abort', abort);
    try {
      const request = requestSerialize({ ...place, wait });
      const reply = await send({ path: pathOf(name), request, timeoutMs: undefined, signal: call.signal });
      const page = responseDeserialize(reply) as ReadFeedResponse__Output;
      Object.assign(place, { node_group: page.node_group, after: page.items.at(-1)?.cursor ?? place.after });
      return page;
    } catch (error) {
      // An EventSource gives up at any status but 200, so an outage or a limit of calls is waited out here.
      if (![429, 503, 504].includes(toFailure(error).http)) throw error;
      await systemClock.sleep(outagePauseMs, signal);
      return { items: [], ended: false, node_group: '' };
    } finally {
      signal.removeEventListener('abort', abort);
    }
  };
  const first = await read(0);
  // This status tells an EventSource not to connect again.
  if (first.ended && first.items.length === 0) return context.body(null, 204);
  const write = (events: ReadableStreamDefaultController<Uint8Array>, page = first): void => {
    events.enqueue(Buffer.from(eventsOf(page)));
    if (page.ended) events.close();
  };
  const events = new ReadableStream<Uint8Array>(
    {
      start: write,
      // After a refusal the stream ends, and the next request gets that error.
      pull: (controller) =>
        read(maxWaitMs).then(
          (page) => write(controller, page),
          () => (left.signal.aborted ? undefined : controller.close()),
        ),
      cancel: () => left.abort(),
    },
    { highWaterMark: 0 },
  );
  return context.body(events, 200, headers);
}

/** A page without items becomes a comment, which keeps proxies from closing the connection. */
function eventsOf({ items }: ReadFeedResponse__Output): string {
  return items.map((item) => `id: ${item.cursor}\ndata: ${jsonOfItem(item)}\n\n`).join('') || ':\n\n';
}
