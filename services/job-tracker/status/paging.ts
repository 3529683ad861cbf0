import { invalidField } from '../../../shared/errors/lts-error.js';
import { quoted } from '../../../shared/errors/quoted.js';
import type { Clock } from '../../../shared/time/clock.js';

/** Minimum and maximum number of reads with which one call skips unwanted rows, and their size. */
const [minReads, maxReads] = [3, 20];
const rowsPerRead = 1_000;
/** Time after which a call ends its search early. A gateway gives one of several trackers 2.5 s to answer. */
const searchTimeMs = 1_500;

export type SearchClock = Pick<Clock, 'monotonic'>;

/** Yields the size of each read of a search. A busy tracker makes fewer reads, so that its reply comes in time. */
export function* searchReads(firstSize: number, clock: SearchClock): Iterable<number> {
  const until = clock.monotonic() + searchTimeMs;
  yield firstSize;
  for (let reads = 1; reads < maxReads && (reads < minReads || clock.monotonic() < until); reads++) yield rowsPerRead;
}

/** Returns the size of a page, or another count that `field` limits. Throws INVALID_ARGUMENT. */
export function pageSize(asked: number, usual: number, max: number, field = 'page_size'): number {
  if (asked < 0 || asked > max) throw invalidField(field, `${field} is ${asked}; use 1 to ${max}, or 0 for ${usual}`);
  return asked === 0 ? usual : asked;
}

/** Returns where a page begins, or undefined for the first one. Throws INVALID_ARGUMENT. */
export function pageToken(token: string): number | undefined {
  if (token === '') return undefined;
  const value = Number(token);
  if (!/^\d{1,16}$/.test(token) || !Number.isSafeInteger(value))
    throw invalidField('page_token', `page_token is ${quoted(token)}; use next_page_token of the page before`);
  return value;
}
