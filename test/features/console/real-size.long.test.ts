/** The console finds single runs, keys and log lines among very many. On PostgreSQL it shows a cluster. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { DoNotRetry, TaskTracker } from '../../../services/task-tracker/index.ts';
import { type Console, post, startConsole } from '../../bench/console/start-console.ts';
import { storeParent } from '../../bench/frame/disk.ts';
import { grownPostgres, grownSqlite, history, indexAll } from '../../bench/growth/history.ts';
import { startTrackers, type StorePlace, type Trackers } from '../../bench/ours/servers.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { button, confirm } from '../../harness/console/desk.ts';
import { eventually } from '../../kit/eventually.ts';

const [runs, keys] = [2_000_000, 100_000];

/** One run of each hundred has failed, the first of them with the number 3. */
async function fill(place: StorePlace): Promise<void> {
  const shape = { failed: runs / 100 };
  const connect = await ('url' in place ? grownPostgres(place.url, runs, shape) : grownSqlite(place.file, runs, shape));
  const store = connect();
  await store.open();
  await indexAll(store, runs);
  await store.close();
}

describe.each(['sqlite', 'postgres'] as const)('on %s', (store) => {
  let trackers: Trackers;
  let site: Console;
  let client: JobClient;
  let browser: Browser;
  let page: Page;
  const open = (path: string): Promise<unknown> => page.goto(site.url + path);
  const shows = (text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();

  beforeAll(async () => {
    const parent = storeParent();
    const members = store === 'sqlite' ? { trackers: 1 } : ({ trackers: 2, registry: 'postgres' } as const);
    trackers = await startTrackers({
      parent,
      store,
      ...members,
      args: ['--cluster', 'bench', '--partitions', '1'],
      fill,
    });
    site = await startConsole(parent, trackers.addresses);
    client = new JobClient({
      trackers: trackers.addresses,
      dataDir: `${trackers.folder}/client`,
      submitTimeout: 120_000,
    });
    browser = await startBrowser();
    ({ page } = await openPage(browser));
  }, 900_000);

  afterAll(async () => {
    await browser.close();
    await client.close();
    await site.stop();
    await trackers.stop();
  });

  it('Home gives a lower bound of many open failures, and finds the only one behind 19,999 dismissed ones', async () => {
    await open('');
    await page.locator('.cards a', { hasText: /Open failures\s*300\+/ }).waitFor();
    const [oldest] = (await client.list({ task_id: `${history.task}3` })).instances;
    for (let group = 1; group <= history.groups; group++) {
      const request = { node_group: `group-${group}`, ended_from: (oldest?.ended_at ?? 0) + 1 };
      let token: string | undefined = '';
      while (token !== undefined) {
        const answer = await post(site.url, 'JobService/DismissFailures', { ...request, page_token: token });
        token = (JSON.parse(answer) as { next_page_token?: string }).next_page_token;
      }
    }
    await open('');
    await page.locator('.cards a', { hasText: /Open failures\s*1\s*[^\d+,]/ }).waitFor();
    expect(await page.locator('.failures li a.main').getAttribute('href')).toContain(oldest?.instance_id);
  });

  it('the search and Runs put an old task before the recent ones whose ids begin with its id', async () => {
    const task = `${history.task}19`;
    const [run] = (await client.list({ task_id: task })).instances;
    await open('');
    await page.getByRole('button', { name: /Ctrl K/ }).click();
    await page.getByRole('combobox').fill(task);
    await page
      .getByRole('option', { name: /order-1999/ })
      .first()
      .waitFor();
    await page.keyboard.press('Enter');
    await page.waitForURL(`**/runs/${run?.instance_id}`);

    await open(`runs?text=${task}`);
    await shows('Runs with exactly this task id come first');
    expect((await page.locator('.runs .cell.task a').allInnerTexts()).slice(0, 2)).toEqual([task, 'order-1999999']);
  });

  it('Groups lists the key that floods a group, and Runs says what holds its jobs', async () => {
    const job = (task_id: string, limit_key: string) => ({ node_group: 'tenants', task_id, limit_key });
    await client.submitMany(Array.from({ length: keys }, (_, at) => job(`t${at}`, `k${at}`)));
    await client.submitMany(Array.from({ length: 1_500 }, (_, at) => job(`z${at}`, 'zeta-corp')));
    await open('groups');
    const first = page.locator('.group-keys [data-row]').first();
    await button(first, 'Pause').click();
    await page.getByLabel('Duration').fill('soon');
    await confirm(page, 'Pause zeta-corp?', 'Pause');
    await shows('soon is no duration');
    await page.getByLabel('Duration').fill('95m');
    await confirm(page, 'Pause zeta-corp?', 'Pause');
    await first.getByText('Paused until').waitFor();
    expect((await first.getByRole('cell').allInnerTexts()).slice(0, 4)).toEqual(['zeta-corp', '0', '0', '1,500']);
    await page.locator('.groups [data-row]', { hasText: 'tenants' }).getByText('No worker is connected').waitFor();

    await first.getByRole('link', { name: 'zeta-corp' }).click();
    await page
      .locator('.runs [data-row]', { hasText: 'zeta-corp' })
      .first()
      .getByText('Its key is paused · Until')
      .waitFor();
  });

  it('a run shows its failed parts among hundreds, and a retry by text runs the matches page by page', async () => {
    const billed: string[] = [];
    let isDown = true;
    const worker = new TaskTracker({
      trackers: trackers.addresses,
      nodeGroup: 'bills',
      dataDir: `${trackers.folder}/bills`,
      runners: ({ job, shard }) => {
        if (job.taskId.startsWith('bill') && isDown)
          throw new DoNotRetry(job.taskId.endsWith('7') ? 'declined' : 'bank is down');
        if (job.taskId.startsWith('bill')) billed.push(job.taskId);
        else if (shard?.index === 3) throw new DoNotRetry('shard three has no file');
      },
    });
    await worker.start();
    onTestFinished(() => worker.drain(0));
    const { instance_id: id } = await client.submit({ node_group: 'bills', task_id: 'all', sharding: { count: 300 } });
    await open(`runs/${id}`);
    await page.locator('.runs [data-row]').first().getByText('shard three has no file').waitFor();

    const tasks = Array.from({ length: 50 }, (_, at) => `bill-${at}`);
    await client.submitMany(tasks.map((task_id) => ({ node_group: 'bills', task_id })));
    await eventually(
      async () =>
        (await client.list({ text: 'bill-', node_group: 'bills', states: ['INSTANCE_STATE_FAILED'] })).instances
          .length === 50,
    );
    isDown = false;
    let starts = 0;
    page.on(
      'request',
      (sent) => void (starts += Number(sent.url().endsWith('RetryJobs') && !sent.postData()?.includes('dry_run'))),
    );
    await open('runs?state=failed&group=bills&text=bank');
    await button(page, 'Run all failed ones again…').click();
    await confirm(page, 'bill-1', 'Run again');
    await shows('45 jobs start again');
    await eventually(() => billed.length >= 45);
    expect(billed.toSorted()).toEqual(tasks.filter((task) => !task.endsWith('7')).toSorted());
    // A store may end a page early.
    expect(starts).toBeLessThan(5);
  });

  it('the filter of a log finds an early line, and shows the lines around it', async () => {
    const worker = new TaskTracker({
      trackers: trackers.addresses,
      nodeGroup: 'import',
      dataDir: `${trackers.folder}/import`,
      runners: async ({ log }) => {
        for (let row = 1; row <= 9_000; row++) {
          if (row === 70) log.error(`row ${row} has no IBAN`);
          else log.info(`row ${row} is read`);
          if (row % 100 === 0) await new Promise(setImmediate);
        }
      },
    });
    await worker.start();
    onTestFinished(() => worker.drain(0));
    const { instance_id: id } = await client.run({ node_group: 'import', task_id: 'import' });
    await eventually(async () =>
      (await post(site.url, 'AdminService/ListLogs', { instance_id: id, last: 1 })).includes('row 9000'),
    );
    await open(`runs/${id}?level=ERROR`);
    await shows('1 match in the whole log');
    await open(`runs/${id}`);
    await page.locator('.log [data-search]').fill('iban');
    await shows('1 match in the whole log');
    await button(page, 'In context').click();
    await page.locator('.chosen-line', { hasText: 'row 70 has no IBAN' }).waitFor();
    await page.locator('.log [data-search]').fill('');
    expect((await page.locator('.lines .text').allTextContents()).slice(68, 71)).toEqual([
      'row 69 is read',
      'row 70 has no IBAN',
      'row 71 is read',
    ]);
    await button(page, 'To the end of the log').click();
    await shows('row 9000 is read');
  });
});
