import type { Browser } from 'playwright-core';
import { type CounterDeps, RunCounter } from '../../../services/job-tracker/operations/statistics/run-counter.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Child } from '../frame/child.ts';
import { storeParent } from '../frame/disk.ts';
import type { Options } from '../options.ts';
import { FullLoad, type LoadCost } from '../ours/full-load.ts';
import { homeEvents } from './home-events.ts';
import { startConsole } from './start-console.ts';

export const openPagesCount = 50;
/** Short against changes in the speed of the machine, and out of step with what a tracker does every few seconds. */
const turnMs = 1_900;
const pairsPerRound = 16;
const warmUpTurns = 5;

/** Turns that follow each other. */
export interface PagesCost {
  /** The pages connect and make all their calls. */
  opening: LoadCost;
  /** The turn after that. Calls that are repeated every 5 s or less often do not fall into it. */
  open: LoadCost;
  without: LoadCost;
}

/**
 * Opens and closes the pages in short turns while one tracker is under full load. The cost of pages that stay open lies
 * between that of their first and their second turn.
 */
export function costOfPages(browser: Browser, options: Options): Promise<PagesCost[]> {
  return FullLoad.during(options, [], async (load) => {
    const site = await startConsole(storeParent(), load.trackers.addresses);
    const pages = new Child(new URL('./open-pages.js', import.meta.url));
    try {
      const address = site.url + (await homeEvents(browser, site.url));
      const withPages = async (): Promise<Omit<PagesCost, 'without'>> => {
        const [, opening] = await Promise.all([
          pages.call('open', { address, count: openPagesCount }),
          load.measure(turnMs),
        ]);
        const open = await load.measure(turnMs);
        await pages.call('close');
        return { opening, open };
      };
      for (let turn = 0; turn < warmUpTurns; turn++) await withPages();
      const costs: PagesCost[] = [];
      while (costs.length < options.rounds * pairsPerRound) {
        costs.push({ ...(await withPages()), without: await load.measure(turnMs) });
        costs.push({ without: await load.measure(turnMs), ...(await withPages()) });
      }
      return costs;
    } finally {
      await pages.end();
      await site.stop();
    }
  });
}

/** Geometric mean of the ratios of all pairs, and the bounds of its 95 % confidence interval. */
export function meanRatio(
  costs: readonly PagesCost[],
  turn: 'opening' | 'open',
  name: keyof LoadCost,
): [mean: number, low: number, high: number] {
  const logs = costs.map((cost) => Math.log(cost[turn][name] / cost.without[name]));
  const mean = logs.reduce((sum, log) => sum + log, 0) / logs.length;
  const variance = logs.reduce((sum, log) => sum + (log - mean) ** 2, 0) / (logs.length - 1);
  const margin = 2 * Math.sqrt(variance / logs.length);
  return [Math.exp(mean), Math.exp(mean - margin), Math.exp(mean + margin)];
}

/** Microseconds that it takes to count the submit, start and end of a job for the charts. */
export function costOfCounting(): number {
  const jobs = 1_000_000;
  // Only adding up and storing, once a second at most, use the parts.
  const counter = new RunCounter({} as CounterDeps, '1');
  const from = systemClock.monotonic();
  for (let job = 0; job < jobs; job++) {
    const type = `type-${job % 20}`;
    counter.count('group', type, 'submitted');
    counter.started('group', type, job % 1_000);
    counter.ended('group', type, 'succeeded', job % 60_000);
  }
  return ((systemClock.monotonic() - from) / jobs) * 1_000;
}
