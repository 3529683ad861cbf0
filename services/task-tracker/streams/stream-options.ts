import { unknownOptions } from '../../../shared/config/unknown-options.ts';
import { LtsError, messageOf } from '../../../shared/errors/lts-error.ts';
import { zoneOf } from '../../../shared/schedule/zone.ts';
import { checkNumber } from '../check-options.ts';
import type { RunnerContext, RunnerJob } from '../run/runner.ts';
import { type OpensIn, readWindows, type StreamWindow } from '../../../shared/stream/windows.ts';
import { parseWindow } from '../../../shared/stream/settings.ts';

/** Key that identifies an item. */
export type StreamKey = string | number | bigint;

/** Request that a stream passes to `fetch`. */
export interface FetchRequest {
  /** Maximum number of items to return: `fetchSize`, plus one for each key in `exclude`. */
  limit: number;
  /**
   * Keys of items that are in progress or have failed in this run. The stream skips them anyway; your query may filter
   * them out, too.
   */
  exclude: readonly StreamKey[];
}

/** Return value of `fetch`: items, or nothing. */
export type Fetched<Item> = readonly Item[] | null | undefined;

interface CommonOptions<Item> {
  /** Returns the next items to process. It gets the runner context, with its `shard`. */
  fetch: (context: RunnerContext, request: FetchRequest) => Fetched<Item> | Promise<Fetched<Item>>;
  /**
   * Returns the key of an item, so that it is neither processed twice at the same time nor retried at once after a
   * failure.
   */
  key?: (item: Item) => StreamKey;
  /** Number of concurrent calls of `process`. Default 5. */
  threads?: number;
  /** Number of items per fetch. Default 500. */
  fetchSize?: number;
  /**
   * Moment of the next fetch: `empty` (default) when all fetched items are done, `low` when the last one has started.
   * `low` needs `key`.
   */
  refill?: 'empty' | 'low';
  /** Behaviour when no item is left: `end` (default) ends the run, `wait` polls again after `idleMs`. */
  idle?: 'end' | 'wait';
  /** Poll interval after a fetch without new items, in milliseconds. Default 500. */
  idleMs?: number;
  /** Pause between the items of one fetch and the next fetch, in milliseconds. Default 0. */
  pauseMs?: number;
  /** Time windows in which the stream works. Default: always. */
  windows?: readonly StreamWindow[];
  /** IANA time zone of `windows`. Default UTC. */
  timeZone?: string;
  /** Number of failed items at which the run ends. Default 1,000. */
  maxFailed?: number;
  /**
   * Delay before a failed item is retried, in milliseconds. Default: 10 minutes with `idle: 'wait'`, otherwise no retry
   * in this run.
   */
  retryFailedMs?: number;
}

/** Options of a stream. With `batch`, `process` always gets an array of at most that many items. */
export type StreamOptions<Item> = CommonOptions<Item> &
  (
    | { batch?: undefined; process: (item: Item, context: RunnerContext) => unknown }
    | { batch: number; process: (items: Item[], context: RunnerContext) => unknown }
  );

/** Options that are complete and within their bounds. */
export type CheckedStream = Required<
  Pick<
    CommonOptions<unknown>,
    | 'fetch'
    | 'threads'
    | 'fetchSize'
    | 'refill'
    | 'idle'
    | 'idleMs'
    | 'pauseMs'
    | 'timeZone'
    | 'maxFailed'
    | 'retryFailedMs'
  >
> & {
  key: ((item: unknown) => unknown) | undefined;
  batch: number | undefined;
  process: (items: unknown, context: RunnerContext) => unknown;
  opensIn: OpensIn;
};

const known: readonly (keyof StreamOptions<unknown>)[] = [
  ...(['fetch', 'process', 'key', 'threads', 'batch', 'fetchSize', 'refill', 'idle', 'idleMs'] as const),
  ...(['windows', 'timeZone', 'maxFailed', 'retryFailedMs', 'pauseMs'] as const),
];
const dayMs = 86_400_000;

/** Fills in the defaults. Errors: CONFIG_INVALID, with every problem at once. */
export function checkStream<Item>(given: StreamOptions<Item>): CheckedStream {
  const options: Partial<StreamOptions<Item>> = given ?? {};
  const { threads = 5, fetchSize = 500, refill = 'empty', idle = 'end', idleMs = 500, maxFailed = 1_000 } = options;
  const { fetch, process, key, batch, windows, timeZone = '', retryFailedMs, pauseMs = 0 } = options;
  const problems = unknownOptions(options, known);
  for (const [name, value] of Object.entries({ fetch, process, ...(key !== undefined && { key }) }))
    if (typeof value !== 'function') problems.push(`${name}: is not a function`);
  checkNumber('threads', threads, 1, 1_000, problems);
  checkNumber('fetchSize', fetchSize, 1, 1_000_000, problems);
  if (batch !== undefined) checkNumber('batch', batch, 1, fetchSize, problems);
  checkWord('refill', refill, ['empty', 'low'], problems);
  if (refill === 'low' && key === undefined)
    problems.push('refill: low needs key, by which items that are still in work are left out');
  checkWord('idle', idle, ['end', 'wait'], problems);
  checkNumber('idleMs', idleMs, 1, dayMs, problems);
  checkNumber('pauseMs', pauseMs, 0, 366 * dayMs, problems);
  checkNumber('maxFailed', maxFailed, 1, 100_000, problems);
  if (retryFailedMs !== undefined) checkNumber('retryFailedMs', retryFailedMs, 1_000, 366 * dayMs, problems);
  const opensIn = readWindows(windows, checkZone(timeZone, windows, problems), problems);
  if (problems.length > 0) throw new LtsError('CONFIG_INVALID', `stream: ${problems.join('; ')}`);
  return {
    threads,
    fetchSize,
    refill,
    idle,
    idleMs,
    pauseMs,
    timeZone,
    maxFailed,
    batch,
    opensIn,
    fetch: fetch as CheckedStream['fetch'],
    process: process as CheckedStream['process'],
    key: key as CheckedStream['key'],
    retryFailedMs: retryFailedMs ?? (idle === 'wait' ? 600_000 : Number.POSITIVE_INFINITY),
  };
}

/** Replaces options with the settings of a job. Errors: CONFIG_INVALID, if this worker does not know the zone. */
export function withJobSettings(stream: CheckedStream, settings: RunnerJob['stream']): CheckedStream {
  if (!settings) return stream;
  const { threads, fetch_size: fetchSize, pause, windows, time_zone: zone } = settings;
  const problems: string[] = [];
  const opensIn =
    windows.length === 0 ? stream.opensIn : readWindows(windows.map(parseWindow), zone || stream.timeZone, problems);
  if (problems.length > 0) throw new LtsError('CONFIG_INVALID', `stream: ${problems.join('; ')}`);
  return {
    ...stream,
    threads: threads || stream.threads,
    fetchSize: fetchSize || stream.fetchSize,
    pauseMs: pause ?? stream.pauseMs,
    opensIn,
  };
}

function checkWord(name: string, value: unknown, words: readonly string[], problems: string[]): void {
  if (!words.includes(value as string)) problems.push(`${name}: ${String(value)} is not ${words.join(' or ')}`);
}

/** Returns the zone, or UTC if it is not known, so that the windows are checked anyway. */
function checkZone(timeZone: string, windows: unknown, problems: string[]): string {
  if (timeZone !== '' && windows === undefined) problems.push('timeZone: goes with windows');
  try {
    return zoneOf(String(timeZone)).name;
  } catch (error) {
    problems.push(`timeZone: ${messageOf(error)}`);
    return '';
  }
}
