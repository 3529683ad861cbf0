import { readFileSync } from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { post } from '../../bench/console/start-console.ts';
import { LightWorker } from '../../bench/ours/light-worker.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { type ConsoleCluster, startEmptyCluster } from '../../harness/console/clusters.ts';

let cluster: ConsoleCluster;
let browser: Browser;
let page: Page;

beforeAll(async () => {
  // The workers live in this process, which can be silent for long while the machine is busy.
  // A coordinator would be a further node in their groups.
  [cluster, browser] = await Promise.all([
    startEmptyCluster({ pingInterval: '10m', coordinate: 'none' }),
    startBrowser(),
  ]);
  ({ page } = await openPage(browser));
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

/** A worker whose job never ends. */
async function workerOf(group: string): Promise<LightWorker> {
  const worker = new LightWorker(cluster.suite.trackerAddress, group, 1, () => new Promise(() => undefined));
  onTestFinished(() => worker.close());
  await worker.online();
  return worker;
}

const stored = (id: string, row: number): Promise<unknown> =>
  eventually(async () =>
    (await post(cluster.url, 'AdminService/ListLogs', { instance_id: id, last: 1 })).includes(`row ${row} `),
  );
const rowsIn = (text: string): number[] => [...text.matchAll(/row (\d+) /g)].map(([, number]) => Number(number));
const shownRows = async (): Promise<number[]> => rowsIn((await page.locator('.lines').textContent()) ?? '');
const upTo = (last: number, count: number): number[] => Array.from({ length: count }, (_, i) => last - count + i + 1);

it('a long log opens at its end, keeps few lines while it grows, and is saved as a whole', async () => {
  const worker = await workerOf('import');
  const { instance_id: id } = await cluster.client.submit({ task_id: 'import', node_group: 'import' });
  worker.log(id, 1, 1, 8_000);
  await stored(id, 8_000);
  await page.goto(`${cluster.url}runs/${id}`);
  expect(await shownRows()).toEqual(upTo(8_000, 1_000));

  worker.log(id, 1, 8_001, 3_500);
  await eventually(async () => (await shownRows()).includes(11_500));
  expect(await shownRows()).toEqual(upTo(11_500, 2_500));

  const saved = page.waitForEvent('download');
  await page.locator('.log button', { hasText: 'Download' }).click();
  expect(rowsIn(readFileSync(await (await saved).path(), 'utf8'))).toEqual(upTo(11_500, 11_500));

  await page.locator('.log [data-search]').fill('000 is');
  await page.getByText('11 matches in the whole log').waitFor();
  expect(await shownRows()).toEqual(upTo(11, 11).map((thousands) => thousands * 1_000));
  worker.log(id, 1, 11_501, 4_000);
  await page.getByText('15 matches in the whole log').waitFor();
  expect(await shownRows()).toEqual(upTo(15, 15).map((thousands) => thousands * 1_000));

  await page.locator('.log [data-search]').fill('');
  await page.getByText('Load earlier lines').dblclick();
  await eventually(async () => (await shownRows()).includes(9_000));
  const rows = await shownRows();
  expect(rows).toEqual(upTo(15_500, rows.length));
});

it('a page that follows a log releases the event streams that it has closed', async () => {
  const { page: own, context } = await openPage(browser);
  onTestFinished(() => context.close());
  await own.addInitScript(`window.streams = [];
    window.EventSource = class extends EventSource {
      constructor(address) { super(address); streams.push(new WeakRef(this)); }
    };`);
  const worker = await workerOf('follow');
  const { instance_id: id } = await cluster.client.submit({ task_id: 'follow', node_group: 'follow' });
  await own.goto(`${cluster.url}runs/${id}`);
  for (let last = 1_000; (await own.evaluate<number>('streams.length')) < 6; last += 1_000) {
    worker.log(id, 1, last - 999, 1_000);
    await own.locator('.lines', { hasText: `row ${last} ` }).waitFor();
  }
  const kept = async (): Promise<number> => {
    await own.requestGC();
    return own.evaluate<number>('streams.filter((stream) => stream.deref()).length');
  };
  await expect.poll(kept, { timeout: 60_000 }).toBe(1);
});

it('a log with wrapped lines shows its end while it grows, and keeps its place when earlier lines are loaded', async () => {
  const worker = await workerOf('wordy');
  const { instance_id: id } = await cluster.client.submit({ task_id: 'wordy', node_group: 'wordy' });
  const inSight = (row: number): Promise<unknown> =>
    eventually(
      () =>
        page.evaluate<boolean>(`{
      const line = [...document.querySelectorAll('.line')].find((each) => each.textContent.includes('row ${row} '));
      const [inner, outer] = [line, line?.closest('.lines')].map((each) => each?.getBoundingClientRect());
      line !== undefined && inner.top < outer.bottom && inner.bottom > outer.top;
    }`),
      { what: `row ${row} is in sight` },
    );
  const words = 'word '.repeat(80);
  worker.log(id, 1, 1, 1_200, words);
  await stored(id, 1_200);
  await page.goto(`${cluster.url}runs/${id}`);
  await page.locator('.lines').scrollIntoViewIfNeeded();
  await inSight(1_200);
  worker.log(id, 1, 1_201, 300, words);
  await inSight(1_500);
  await page.getByText('Load earlier lines').click();
  await eventually(async () => (await shownRows()).includes(1));
  await inSight(201);
  expect(await shownRows()).toEqual(upTo(1_500, 1_500));
});

it('the end of the log of an attempt is found among the lines of others, also after a failed call', async () => {
  const worker = await workerOf('twice');
  const { instance_id: id } = await cluster.client.submit({ task_id: 'twice', node_group: 'twice' });
  worker.log(id, 1, 1, 1_100);
  worker.log(id, 2, 1_101, 5);
  await stored(id, 1_105);
  const { out } = await lts(['job', 'logs', id, '--attempt', '1', '--last', '3', '--target', cluster.suite.address]);
  expect(rowsIn(out)).toEqual(upTo(1_100, 3));

  await page.route('**/ListLogs', (route) => route.abort(), { times: 1 });
  await page.goto(`${cluster.url}runs/${id}?attempt=2`);
  expect(await shownRows()).toEqual(upTo(1_105, 5));
  expect(await page.getByText('Load earlier lines').or(page.locator('.log .failure')).count()).toBe(0);
});

it('of very many workers the first are shown, any is found, and only their changes are sent', async () => {
  await Promise.all(upTo(210, 210).map((number) => workerOf(`crowd-${number}`)));
  const session = await page.context().newCDPSession(page);
  const events: { call: string; data: string }[] = [];
  session.on('Network.eventSourceMessageReceived', ({ requestId, eventName, data }) =>
    events.push({ call: `${requestId} ${eventName}`, data }),
  );
  await session.send('Network.enable');
  await page.goto(`${cluster.url}nodes?text=crowd`);
  await page.getByText('and 10 more').click();
  await eventually(async () => (await page.locator('[data-row]').count()) === 210);
  await page.locator('[data-search]').fill(' CROWD-207 online');
  await cluster.client.submit({ task_id: 'job', node_group: 'crowd-207' });
  await page.locator('[data-row]', { hasText: 'crowd-207' }).getByText('1 / 1').waitFor();
  expect(await page.locator('[data-row]').allTextContents()).toEqual([expect.stringContaining('crowd-207')]);
  // The page has further calls. Only that of the nodes names all workers.
  const whole = events.findLast(({ data }) => new Set(data.match(/crowd-\d+/g)).size === 210);
  const sizes = events.filter(({ call }) => call === whole?.call).map(({ data }) => data.length);
  expect(Math.min(...sizes)).toBeLessThan((whole?.data.length ?? 0) / 4);
});
