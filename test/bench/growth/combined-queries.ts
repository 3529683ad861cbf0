import { systemClock } from '../../../shared/time/clock.ts';
import { median } from '../frame/statistics.ts';
import { decimals, whole } from '../scenarios/numbers.ts';
import { type Asked, combinedFilters, firstPage } from './queries.ts';

const budgetMs = 50;
const times = 3;

/** Measures the first page of every combination of filters. Returns lines that name those over the budget. */
export async function combinedQueries(store: Asked): Promise<string[]> {
  const all: number[] = [];
  const slow: string[] = [];
  for (const filter of combinedFilters()) {
    const took: number[] = [];
    let found = 0;
    while (took.length < times) {
      const from = systemClock.monotonic();
      found = await firstPage(store, filter);
      took.push(systemClock.monotonic() - from);
    }
    const ms = median(took);
    all.push(ms);
    if (ms > budgetMs) slow.push(`  ${whole(ms)} ms for ${found} runs: ${JSON.stringify(filter)}`);
  }
  return [
    `${all.length} combinations of filters on the longer history: median ${decimals(median(all))} ms, ${slow.length} over ${budgetMs} ms`,
    ...slow,
  ];
}
