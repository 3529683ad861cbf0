import type { Browser } from 'playwright-core';
import { startBrowser } from '../../console/browser.js';
import { type LiveCost, livePages } from '../console/live-pages.js';
import { writeNumbers } from '../console/numbers-of-days.js';
import { homeEvents, openPages } from '../console/open-pages.js';
import { type PageTime, pageTimes, slowestListMs } from '../console/page-times.js';
import { startConsole } from '../console/start-console.js';
import type { Contender } from '../contender.js';
import { lts } from '../contenders/lts.js';
import { storeParent } from '../frame/disk.js';
import { processorMs } from '../frame/processor.js';
import { median } from '../frame/statistics.js';
import { grownPostgres, grownSqlite, noteAll } from '../growth/history.js';
import type { Options } from '../options.js';
import { startTrackers, type StorePlace, type Trackers } from '../ours/servers.js';
import { type Report, table } from '../report.js';
import { decimals, ratio, whole } from './numbers.js';
import { alternate } from './rounds.js';
import { throughput } from './throughput.js';

const openPagesCount = 50;
/** One of this many runs has failed. */
const failedOneOf = 100;
const mostLoadJobs = 300_000;

/** Measures how soon the pages of the console have their data, and what open pages cost a tracker under full load. */
export async function consoleCosts(options: Options): Promise<Report> {
  const browser = await startBrowser();
  try {
    const { pages, listMs } = await timesWithHistory(browser, options);
    const live = await livePages(browser, options);
    const cost = await costOfPages(browser, options);
    return {
      text: [
        `console: ${options.store}; ${whole(options.jobs)} ended runs, one of ${failedOneOf} failed; medians`,
        table(
          ['page', 'ms until its data are visible', 'with a quarter of the processor, 1.6 Mbit/s and 150 ms'],
          pages.map(({ name, ms, slowMs }) => [name, whole(ms), whole(slowMs)]),
        ),
        `A page of 100 runs arrives after ${whole(listMs)} ms at most.`,
        `The end of a log of 100,000 lines is visible after ${whole(live.logMs)} ms, a new line after ${whole(live.behindMs)} ms.`,
        table(
          [`open for ${options.minutes} min`, 'KB/s', 'changes/s', 'elements', 'growth of the heap, MiB'],
          [liveRow('1,000 busy workers', live.nodes), liveRow('a log with 1,000 lines/s', live.log)],
        ),
        table(
          ['home page open in', 'processor µs a job in the tracker', 'ratio', 'submit to start p99 ms'],
          [
            ['no browser', decimals(cost.without), '', whole(cost.p99Ms[0] ?? 0)],
            [
              `${openPagesCount} browsers`,
              decimals(cost.beside),
              ratio(cost.beside, cost.without),
              whole(cost.p99Ms[1] ?? 0),
            ],
          ],
        ),
      ].join('\n'),
      json: {
        scenario: 'console',
        store: options.store,
        runs: options.jobs,
        page_ms: Object.fromEntries(pages.map(({ name, ms }) => [name, Math.round(ms)])),
        slow_page_ms: Object.fromEntries(pages.map(({ name, slowMs }) => [name, Math.round(slowMs)])),
        list_ms: Math.round(listMs),
        log_ms: Math.round(live.logMs),
        nodes_kb_per_s: live.nodes.kbPerS,
        open_pages: openPagesCount,
        processor_ratio: Math.round((cost.beside / cost.without) * 1_000) / 1_000,
      },
      fault: undefined,
    };
  } finally {
    await browser.close();
  }
}

function liveRow(name: string, { kbPerS, changesPerS, elements, grownMiB }: LiveCost): string[] {
  return [name, decimals(kbPerS), decimals(changesPerS), whole(elements), decimals(grownMiB)];
}

async function timesWithHistory(
  browser: Browser,
  { store, jobs }: Options,
): Promise<{ pages: PageTime[]; listMs: number }> {
  const parent = storeParent();
  const trackers = await startTrackers({
    ...{ parent, store, trackers: 1, args: ['--cluster', 'bench', '--partitions', '1'] },
    fill: (place) => fill(place, jobs),
  });
  try {
    const site = await startConsole(parent, trackers.addresses);
    try {
      return { pages: await pageTimes(browser, site.url, jobs), listMs: await slowestListMs(site.url) };
    } finally {
      await site.stop();
    }
  } finally {
    await trackers.stop();
  }
}

async function fill(place: StorePlace, runs: number): Promise<void> {
  const shape = { failed: Math.floor(runs / failedOneOf) };
  const connect = await ('url' in place ? grownPostgres(place.url, runs, shape) : grownSqlite(place.file, runs, shape));
  const store = connect();
  await store.open();
  await noteAll(store, runs);
  const numbers = await writeNumbers(store);
  await store.close();
  process.stderr.write(`${whole(runs)} runs and ${whole(numbers)} rows of numbers are there\n`);
}

/** Processor time a job in the tracker, in microseconds. */
interface Cost {
  without: number;
  beside: number;
}

async function costOfPages(browser: Browser, options: Options): Promise<Cost & { p99Ms: number[] }> {
  const parent = storeParent();
  const work = { ...options, jobs: Math.min(mostLoadJobs, options.jobs) };
  const took = { without: [] as number[], beside: [] as number[] };
  const measured = (name: keyof Cost, beside: (trackers: Trackers) => Promise<() => Promise<void>>): Contender => {
    let pid = 0;
    const contender = lts({
      ...{ ...work, parent },
      beside: (trackers) => {
        pid = trackers.servers[0]?.pid ?? 0;
        return beside(trackers);
      },
    });
    return {
      name: name === 'without' ? 'no open page' : `${openPagesCount} open pages`,
      fastestInFlight: contender.fastestInFlight,
      start: () => contender.start(),
      stop: () => contender.stop(),
      run: async (given) => {
        const before = processorMs(pid);
        const result = await contender.run(given);
        took[name].push(((processorMs(pid) - before) / (given.jobs + given.warmUp)) * 1_000);
        return result;
      },
    };
  };
  const withPages = async ({ addresses }: Trackers): Promise<() => Promise<void>> => {
    const site = await startConsole(parent, addresses);
    const close = await openPages(site.url + (await homeEvents(browser, site.url)), openPagesCount);
    return async () => {
      process.stderr.write(`the open pages have read ${whole(close() / 1_000)} KB\n`);
      await site.stop();
    };
  };
  const standings = await alternate(
    [measured('without', async () => async () => undefined), measured('beside', withPages)],
    (contender) => throughput.work(work, contender),
    options.rounds,
    (round, name, { jobsPerSecond }) => {
      const latest = name.startsWith('no') ? took.without : took.beside;
      process.stderr.write(
        `round ${round}, ${name}: ${whole(jobsPerSecond)} jobs/s, ${decimals(latest.at(-1) ?? 0)} µs a job\n`,
      );
    },
  );
  return {
    without: median(took.without),
    beside: median(took.beside),
    p99Ms: standings.map(({ submitToStartMs }) => submitToStartMs.p99),
  };
}
