import { type CountedRuns, hourMs, minuteMs } from '../../../services/job-tracker/store/statistics-store.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import { RunCounts } from '../../../services/job-tracker/operations/statistics/run-counts.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { history } from '../growth/history.ts';

/** All minutes that a tracker keeps, and as many hours as the pages show. */
const kept = [
  [minuteMs, 2 * 24 * hourMs],
  [hourMs, 31 * 24 * hourMs],
] as const;

/** Stores numbers of a month for every type in every group. Returns how many rows that are. */
export async function writeNumbers({ statistics }: Pick<QueueStore, 'statistics'>): Promise<number> {
  const groups = Array.from({ length: history.groups }, (_, index) => `group-${index + 1}`);
  const types = Array.from({ length: history.types }, (_, index) => `type-${index}`);
  const pairs: [string, string | undefined][] = [
    ['', undefined],
    ...groups.map((group): [string, undefined] => [group, undefined]),
    ...groups.flatMap((group) => types.map((type): [string, string] => [group, type])),
  ];
  const counts = new RunCounts([900, 900, 890, 10]);
  for (let run = 0; run < 900; run++) {
    counts.waited.add(run % 40);
    counts.ran.add(run * 3);
  }
  const text = counts.toText();
  let written = 0;
  for (const [bucket, span] of kept) {
    const newest = systemClock.now() - (systemClock.now() % bucket);
    for (let at = newest - span + bucket; at <= newest; at += bucket) {
      const rows = pairs.map(([nodeGroup, type]): CountedRuns => ({ nodeGroup, type, bucket, at, counts: text }));
      await statistics.writeCounts(1, rows);
      written += rows.length;
    }
  }
  return written;
}
