import type { Context } from 'hono';
import { streamSSE } from 'hono/streaming';
import { toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { every } from '../../../shared/time/every.ts';
import type { Caller, Callers } from '../login/callers.ts';
import { type Answer, gzipHead, storedBlock } from './answer.ts';
import type { Prefetcher } from './prefetcher.ts';
import type { Polls } from './polls.ts';
import { readWatched } from './watched.ts';

/** Interval of keep-alive comments, because proxies close idle connections. */
const keepAliveIntervalMs = 15_000;
const tokenCheckIntervalMs = 30_000;

interface EventDeps {
  caller: Caller;
  callers: Callers;
  polls: Polls;
  prefetcher: Prefetcher;
  clock: Clock;
}

function compressedEvent(index: number, { blocks }: Answer): Buffer {
  return Buffer.concat([storedBlock(`event: ${index}\ndata: `), blocks, storedBlock('\n\n')]);
}

/**
 * Streams the results of a page's calls as server-sent events, whenever they change. Each event is named by the index
 * of its call.
 */
export function sendEvents(context: Context, { caller, callers, polls, prefetcher, clock }: EventDeps): Response {
  const { watch = '', at = '' } = context.req.query();
  const watched = readWatched(watch);
  prefetcher.record(caller, at, watched);
  context.header('X-Accel-Buffering', 'no');
  const isCompressed = /\bgzip\b/.test(context.req.header('accept-encoding') ?? '');
  if (isCompressed) context.header('Content-Encoding', 'gzip');
  return streamSSE(context, async (stream) => {
    if (isCompressed) await stream.write(gzipHead);
    // Only the latest result of each call is kept for a browser that reads slowly.
    const unsent = new Map<number, Answer>();
    const sent = new Map<number, Answer>();
    let wake = (): void => undefined;
    const ends = watched.map(({ method, request }, index) =>
      polls.watch(caller, method, request, (seen) => {
        unsent.set(index, seen);
        wake();
      }),
    );
    // A token can expire or be revoked while a page is open. Closing the stream makes the page show the login.
    const check = every(clock, tokenCheckIntervalMs, () => {
      callers.callerOf(caller.token).catch((error: unknown) => {
        if (toLtsError(error).reason === 'TOKEN_INVALID') stream.abort();
      });
    });
    stream.onAbort(() => {
      check.cancel();
      for (const end of ends) end();
      wake();
    });
    while (!stream.aborted) {
      for (const [index, latest] of unsent) {
        unsent.delete(index);
        const seen = latest.after(sent.get(index));
        sent.set(index, latest);
        await stream.write(isCompressed ? compressedEvent(index, seen) : `event: ${index}\ndata: ${seen.text}\n\n`);
      }
      if (unsent.size > 0 || stream.aborted) continue;
      await new Promise<void>((resolve) => {
        const timer = clock.after(keepAliveIntervalMs, resolve, { unref: true });
        wake = () => {
          timer.cancel();
          resolve();
        };
      });
      if (unsent.size === 0 && !stream.aborted) await stream.write(isCompressed ? storedBlock(': \n\n') : ': \n\n');
    }
  });
}
