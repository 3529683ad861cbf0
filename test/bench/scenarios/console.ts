import type { Browser } from 'playwright-core';
import { startBrowser } from '../../harness/console/browser.ts';
import { type LiveCost, livePages } from '../console/live-pages.ts';
import { writeNumbers } from '../console/numbers-of-days.ts';
import { type PageTime, pageTimes, slowestListMs, textStepMs } from '../console/page-times.ts';
import { startConsole } from '../console/start-console.ts';
import { costOfCounting, costOfPages, meanRatio, openPagesCount } from '../console/tracker-cost.ts';
import { storeParent } from '../frame/disk.ts';
import { median } from '../frame/statistics.ts';
import { grownPostgres, grownSqlite, indexAll } from '../growth/history.ts';
import type { Options } from '../options.ts';
import { startTrackers, type StorePlace } from '../ours/servers.ts';
import { type Report, table } from '../report.ts';
import { decimals, whole } from './numbers.ts';

/** One of this many runs has failed. */
const failedOneOf = 100;

/** Measures how soon the pages of the console have their data, and what open pages cost a tracker under full load. */
export async function consoleCosts(options: Options): Promise<Report> {
  const browser = await startBrowser();
  try {
    const { pages, listMs, textMs, payloadMs } = await timesWithHistory(browser, options);
    const live = await livePages(browser, options);
    const costs = await costOfPages(browser, options);
    const processor = meanRatio(costs, 'opening', 'processorUsPerJob');
    const usPerJob = median(costs.map(({ without }) => without.processorUsPerJob));
    const countingUs = costOfCounting();
    return {
      text: [
        `console: ${options.store}; ${whole(options.jobs)} ended runs, one of ${failedOneOf} failed; medians`,
        table(
          ['page', 'ms until its data are visible', 'with a quarter of the processor, 1.6 Mbit/s and 150 ms'],
          pages.map(({ name, ms, slowMs }) => [name, whole(ms), whole(slowMs)]),
        ),
        `A page of 100 runs arrives after ${whole(listMs)} ms at most.`,
        `A step of a search by text takes ${whole(textMs)} ms, with payloads ${whole(payloadMs)} ms.`,
        `The end of a log of 100,000 lines is visible after ${whole(live.logMs)} ms, a new line after ${whole(live.behindMs)} ms.`,
        table(
          [`open for ${options.minutes} min`, 'KB/s', 'changes/s', 'elements', 'growth of the heap, MiB'],
          [liveRow('1,000 busy workers', live.nodes), liveRow('a log with 1,000 lines/s', live.log)],
        ),
        table(
          [`home page open in ${openPagesCount} browsers, against none`, 'ratio', 'with 95 % confidence from', 'to'],
          [
            ratioRow('processor time a job, while they open', processor),
            ratioRow('processor time a job, afterwards', meanRatio(costs, 'open', 'processorUsPerJob')),
            ratioRow('submit p99, while they open', meanRatio(costs, 'opening', 'submitP99Ms')),
            ratioRow('submit p99, afterwards', meanRatio(costs, 'open', 'submitP99Ms')),
          ],
        ),
        `Counting takes ${decimals(countingUs)} of the ${decimals(usPerJob)} µs of a job.`,
      ].join('\n'),
      json: {
        scenario: 'console',
        store: options.store,
        runs: options.jobs,
        page_ms: Object.fromEntries(pages.map(({ name, ms }) => [name, Math.round(ms)])),
        slow_page_ms: Object.fromEntries(pages.map(({ name, slowMs }) => [name, Math.round(slowMs)])),
        list_ms: Math.round(listMs),
        text_step_ms: Math.round(textMs),
        payload_step_ms: Math.round(payloadMs),
        log_ms: Math.round(live.logMs),
        nodes_kb_per_s: live.nodes.kbPerS,
        open_pages: openPagesCount,
        processor_ratio: Math.round(processor[0] * 1_000) / 1_000,
        counting_us: Math.round(countingUs * 100) / 100,
      },
      fault: undefined,
    };
  } finally {
    await browser.close();
  }
}

function ratioRow(name: string, ratios: readonly number[]): string[] {
  return [name, ...ratios.map((each) => each.toFixed(3))];
}

function liveRow(name: string, { kbPerS, changesPerS, elements, grownMiB }: LiveCost): string[] {
  return [name, decimals(kbPerS), decimals(changesPerS), whole(elements), decimals(grownMiB)];
}

async function timesWithHistory(
  browser: Browser,
  { store, jobs }: Options,
): Promise<{ pages: PageTime[]; listMs: number; textMs: number; payloadMs: number }> {
  const parent = storeParent();
  const trackers = await startTrackers({
    ...{ parent, store, trackers: 1, args: ['--cluster', 'bench', '--partitions', '1'] },
    fill: (place) => fill(place, jobs),
  });
  try {
    const site = await startConsole(parent, trackers.addresses);
    try {
      return {
        pages: await pageTimes(browser, site.url, jobs),
        listMs: await slowestListMs(site.url),
        textMs: await textStepMs(site.url, false),
        payloadMs: await textStepMs(site.url, true),
      };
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
  await indexAll(store, runs);
  const numbers = await writeNumbers(store);
  await store.close();
  process.stderr.write(`${whole(runs)} runs and ${whole(numbers)} rows of numbers are there\n`);
}
