import type { Browser } from 'playwright-core';
import { type CounterParts, RunCounter } from '../../../services/job-tracker/statistics/run-counter.js';
import { systemClock } from '../../../shared/time/clock.js';
import { storeParent } from '../frame/disk.js';
import type { Options } from '../options.js';
import { FullLoad, type LoadCost } from '../ours/full-load.js';
import { decimals } from '../scenarios/numbers.js';
import { homeEvents, openPages } from './open-pages.js';
import { startConsole } from './start-console.js';

export const openPagesCount = 50;
/** Twice the longest time between two looks of the home page. */
const turnMs = 20_000;

/** What open pages cost a tracker in one round. */
export interface PagesCost {
  /** Processor time a job without them, in microseconds. */
  usPerJob: number;
  processorRatio: number;
  submitP99Ratio: number;
}

interface Side {
  load: FullLoad;
  /** Address of the events of its home page. */
  events: string;
}

/**
 * Two trackers are under full load at the same time. In each round the pages are open on one, then on the other, so that
 * neither a change in the speed of the machine nor a difference between the two processes counts.
 */
export function costOfPages(browser: Browser, options: Options): Promise<PagesCost[]> {
  return withSide(browser, options, (first) =>
    withSide(browser, options, async (second) => {
      const costs: PagesCost[] = [];
      const ms = Math.min(turnMs, options.minutes * 60_000);
      await systemClock.sleep(ms);
      while (costs.length < options.rounds) {
        const [firstWith, secondWithout] = await turn(first, second, ms);
        const [secondWith, firstWithout] = await turn(second, first, ms);
        const ratioOf = (name: keyof LoadCost): number =>
          Math.sqrt((firstWith[name] * secondWith[name]) / (firstWithout[name] * secondWithout[name]));
        const usPerJob = (firstWithout.processorUsPerJob + secondWithout.processorUsPerJob) / 2;
        const [processorRatio, submitP99Ratio] = [ratioOf('processorUsPerJob'), ratioOf('submitP99Ms')];
        costs.push({ usPerJob, processorRatio, submitP99Ratio });
        process.stderr.write(
          `round ${costs.length}: ${processorRatio.toFixed(3)} times ${decimals(usPerJob)} µs a job\n`,
        );
      }
      return costs;
    }),
  );
}

function withSide<T>(browser: Browser, options: Options, work: (side: Side) => Promise<T>): Promise<T> {
  return FullLoad.during(options, [], async (load) => {
    const site = await startConsole(storeParent(), load.trackers.addresses);
    try {
      return await work({ load, events: site.url + (await homeEvents(browser, site.url)) });
    } finally {
      await site.stop();
    }
  });
}

async function turn(watched: Side, other: Side, ms: number): Promise<[LoadCost, LoadCost]> {
  const [close, ...costs] = await Promise.all([
    openPages(watched.events, openPagesCount),
    watched.load.measure(ms),
    other.load.measure(ms),
  ]);
  close();
  return costs;
}

/** Microseconds that it takes to count the submit, start and end of a job for the charts. */
export function costOfCounting(): number {
  const jobs = 1_000_000;
  // Only adding up and storing, once a second at most, use the parts.
  const counter = new RunCounter({} as CounterParts, '1');
  const from = systemClock.monotonic();
  for (let job = 0; job < jobs; job++) {
    const type = `type-${job % 20}`;
    counter.noted('group', type, 'submitted');
    counter.started('group', type, job % 1_000);
    counter.ended('group', type, 'succeeded', job % 60_000);
  }
  return ((systemClock.monotonic() - from) / jobs) * 1_000;
}
