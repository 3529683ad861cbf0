import type { Browser } from 'playwright-core';
import { JobClient } from '../../../services/job-client/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { every } from '../../../shared/time/every.ts';
import { openPage } from '../../harness/console/browser.ts';
import { eventually } from '../../kit/eventually.ts';
import { storeParent } from '../frame/disk.ts';
import { median } from '../frame/statistics.ts';
import { LightWorker } from '../ours/light-worker.ts';
import { startTrackers } from '../ours/servers.ts';
import type { Options } from '../options.ts';
import { timeOf } from './page-times.ts';
import { post, startConsole } from './start-console.ts';

const workers = 1_000;
const jobsPerSecond = 200;
const logLines = 100_000;
const linesPerSecond = 1_000;
/** Time in which a page gets its first data and compiles its code. */
const settleMs = 5_000;

/** The browser's cost of keeping a page open. */
export interface LiveCost {
  kbPerS: number;
  elements: number;
  /** Growth of the heap after a collection. */
  grownMiB: number;
  /** Frames a second in which the page has changed. */
  changesPerS: number;
}

/** Costs of pages that change all the time. */
export interface LivePages {
  nodes: LiveCost;
  log: LiveCost;
  /** Time until the end of a long log is visible. */
  logMs: number;
  /** Age of the last visible line of a growing log. */
  behindMs: number;
}

interface Stage {
  browser: Browser;
  url: string;
  tracker: string;
  client: JobClient;
  watchMs: number;
}

/** Watches a growing log, then the list of very many busy workers. */
export async function livePages(browser: Browser, { store, minutes }: Options): Promise<LivePages> {
  const { addresses, stop } = await startTrackers({ parent: storeParent(), store, trackers: 1 });
  const client = new JobClient({ trackers: addresses });
  const site = await startConsole(storeParent(), addresses);
  try {
    const stage = { browser, url: site.url, tracker: addresses[0] ?? '', client, watchMs: minutes * 60_000 };
    return { ...(await growingLog(stage)), nodes: await busyWorkers(stage) };
  } finally {
    await client.close();
    await site.stop();
    await stop();
  }
}

async function growingLog(stage: Stage): Promise<Omit<LivePages, 'nodes'>> {
  const worker = new LightWorker(stage.tracker, 'import', 1, () => new Promise(() => undefined));
  await worker.online();
  const { instance_id: id } = await stage.client.submit({ task_id: 'import', node_group: 'import' });
  let logged = 0;
  const log = (count: number): void => {
    worker.log(id, 1, logged + 1, count);
    logged += count;
  };
  for (let frame = 0; frame < 100; frame++) log(logLines / 100);
  await eventually(async () =>
    (await post(stage.url, 'AdminService/ListLogs', { instance_id: id, last: 1 })).includes(`row ${logLines} `),
  );
  const took: number[] = [];
  while (took.length < 5)
    took.push(await timeOf(stage.browser, stage.url, { path: `runs/${id}`, selector: '.line' }, false));
  const from = systemClock.monotonic();
  const timer = every(systemClock, 100, () =>
    log(logLines - logged + Math.floor(((systemClock.monotonic() - from) / 1_000) * linesPerSecond)),
  );
  let behindMs = 0;
  const cost = await watch(stage, `runs/${id}`, (text) => {
    const last = Number([...text.matchAll(/row (\d+)/g)].at(-1)?.[1]);
    behindMs = ((logged - last) / linesPerSecond) * 1_000;
  });
  timer.cancel();
  worker.close();
  return { log: cost, logMs: median(took), behindMs };
}

async function busyWorkers(stage: Stage): Promise<LiveCost> {
  const all: LightWorker[] = [];
  let jobs = 0;
  while (all.length < workers) {
    const worker = new LightWorker(
      stage.tracker,
      'busy',
      4,
      () => systemClock.sleep(2_000),
      [],
      `worker-${all.length}`,
    );
    all.push(worker);
    await worker.online();
  }
  const timer = every(systemClock, 1_000, () => {
    void stage.client.submitMany(
      Array.from({ length: jobsPerSecond }, () => ({ task_id: `job-${jobs++}`, node_group: 'busy' })),
    );
  });
  const cost = await watch(stage, 'nodes');
  timer.cancel();
  for (const worker of all) worker.close();
  return cost;
}

const countChanges = `{
  let frame;
  window.changes = 0;
  new MutationObserver(() => (frame ??= requestAnimationFrame(() => { changes++; frame = undefined; })))
    .observe(document, { childList: true, characterData: true, attributes: true, subtree: true });
}`;

/** @param atEnd gets the text of the page */
async function watch(
  { browser, url, watchMs }: Stage,
  path: string,
  atEnd?: (text: string) => void,
): Promise<LiveCost> {
  const { page, context } = await openPage(browser);
  const session = await context.newCDPSession(page);
  const heapMiB = async (): Promise<number> => {
    await session.send('HeapProfiler.collectGarbage');
    return (await session.send('Runtime.getHeapUsage')).usedSize / 2 ** 20;
  };
  await session.send('Network.enable');
  await page.goto(url + path);
  await systemClock.sleep(settleMs);
  const before = await heapMiB();
  let bytes = 0;
  session.on('Network.dataReceived', ({ encodedDataLength }) => (bytes += encodedDataLength));
  await page.evaluate(countChanges);
  await systemClock.sleep(watchMs);
  const [text, changes, elements] = await page.evaluate<[string, number, number]>(
    `[document.querySelector('main').textContent, changes, document.querySelectorAll('*').length]`,
  );
  atEnd?.(text);
  const cost = {
    kbPerS: bytes / watchMs,
    elements,
    changesPerS: (changes / watchMs) * 1_000,
    grownMiB: (await heapMiB()) - before,
  };
  await context.close();
  return cost;
}
