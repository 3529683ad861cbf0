import type { Browser } from 'playwright-core';
import { systemClock } from '../../../shared/time/clock.ts';
import { openPage } from '../../harness/console/browser.ts';
import { median } from '../frame/statistics.ts';
import { history } from '../growth/history.ts';
import { whole } from '../scenarios/numbers.ts';
import { post } from './start-console.ts';

const times = 5;

/** How a phone in a train sees the console. */
const slow = {
  processorShare: 4,
  network: { offline: false, latency: 150, downloadThroughput: 200_000, uploadThroughput: 94_000 },
};

/** A page, and what it shows as soon as its data are there. */
interface Shown {
  name: string;
  path: string;
  selector: string;
}

const row = '[data-row]';

/** The pages that have to find something in a long history. */
function pagesOf(runs: number): Shown[] {
  return [
    { name: 'Home', path: '', selector: '.columns' },
    { name: 'Runs: newest', path: 'runs', selector: row },
    { name: 'Runs: failed', path: 'runs?state=failed', selector: row },
    { name: 'Runs: of a rare type', path: 'runs?type=rare', selector: row },
    { name: 'Runs: of a worker', path: 'runs?worker=worker-7', selector: row },
    { name: 'Runs: one task', path: `runs?task=${history.task}${Math.floor(runs / 3)}`, selector: row },
    { name: 'Types', path: 'types', selector: row },
    { name: 'Failures', path: 'failures', selector: '.cause-list li' },
    { name: 'One type', path: 'types/group-1/=type-4', selector: row },
  ];
}

/** Time from the address to the data, in milliseconds. */
export interface PageTime {
  name: string;
  ms: number;
  /** The same with a slow processor and network. */
  slowMs: number;
}

/** Opens each page as if for the first time, in turn. */
export async function pageTimes(browser: Browser, url: string, runs: number): Promise<PageTime[]> {
  const found: PageTime[] = [];
  for (const shown of pagesOf(runs)) {
    const took: [number[], number[]] = [[], []];
    for (let time = 0; time < times; time++)
      for (const [at, isSlow] of [false, true].entries()) took[at]?.push(await timeOf(browser, url, shown, isSlow));
    const time = { name: shown.name, ms: median(took[0]), slowMs: median(took[1]) };
    process.stderr.write(`${time.name}: ${whole(time.ms)} ms, ${whole(time.slowMs)} ms on a slow device\n`);
    found.push(time);
  }
  return found;
}

/** Time in which a page of 100 runs arrives as JSON, with the slowest of several filters. */
export async function slowestListMs(url: string): Promise<number> {
  const filters = [
    {},
    { states: ['INSTANCE_STATE_FAILED'] },
    { type: 'rare' },
    { task_tracker: 'worker-7' },
    { node_group: 'group-1' },
  ];
  const medians: number[] = [];
  for (const filter of filters) {
    const took: number[] = [];
    while (took.length < times) {
      const from = systemClock.monotonic();
      await post(url, 'AdminService/ListInstances', { ...filter, page_size: 100 });
      took.push(systemClock.monotonic() - from);
    }
    medians.push(median(took));
  }
  return Math.max(...medians);
}

/** Time of one step of a search for a text that no run contains. */
export async function textStepMs(url: string, inPayloads: boolean): Promise<number> {
  const took: number[] = [];
  let token = '';
  while (took.length < 2 * times) {
    const from = systemClock.monotonic();
    const request = { text: 'nowhere', in_payloads: inPayloads, page_size: 1_000, page_token: token };
    const page = JSON.parse(await post(url, 'AdminService/ListInstances', request)) as { next_page_token?: string };
    took.push(systemClock.monotonic() - from);
    token = page.next_page_token ?? '';
  }
  return median(took);
}

/**
 * A script that logs the time from the start of the navigation until the first frame with the element is drawn. Waiting
 * from outside would add the pauses between the polls of Playwright, and the time to load its script into the page.
 */
const stopwatch = (selector: string): string => `new MutationObserver((_, observer) => {
  if (document.querySelector(${JSON.stringify(selector)}) === null) return;
  observer.disconnect();
  requestAnimationFrame(() => scheduler.postTask(() => console.debug(performance.now()), { priority: 'user-blocking' }));
}).observe(document, { childList: true, subtree: true });`;

/** Opens a page in a new tab, and returns after how many milliseconds it shows its data. */
export async function timeOf(
  browser: Browser,
  url: string,
  { path, selector }: Omit<Shown, 'name'>,
  isSlow: boolean,
): Promise<number> {
  const { page, context } = await openPage(browser);
  if (isSlow) {
    const session = await context.newCDPSession(page);
    await session.send('Emulation.setCPUThrottlingRate', { rate: slow.processorShare });
    await session.send('Network.enable');
    await session.send('Network.emulateNetworkConditions', slow.network);
  }
  await page.addInitScript(stopwatch(selector));
  const reported = page.waitForEvent('console', (message) => message.type() === 'debug');
  await page.goto(url + path, { waitUntil: 'commit' });
  const took = Number((await reported).text());
  await context.close();
  return took;
}
