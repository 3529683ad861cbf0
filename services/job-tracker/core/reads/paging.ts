import type { Clock } from '../../../../shared/time/clock.ts';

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
