import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { post } from '../../bench/console/start-console.ts';
import { type NoticeReceiverFixture, startNoticeReceiver } from '../../kit/channels/notice-receiver.ts';
import { eventually } from '../../kit/eventually.ts';
import { listPages, openPage, startBrowser } from '../../harness/console/browser.ts';
import { faultsOf } from '../../harness/console/page-faults.ts';
import { type ConsoleCluster, startEmptyCluster, startSampleCluster } from '../../harness/console/clusters.ts';

/** Where a picture of each page in each view is kept. */
const pictures = join(packageRoot, 'dist/pictures');

/** Texts of users that would break a page which takes them for anything but text. */
const hostile = '<img src=x onerror=alert(1)>"\'&${1}{{2}}\u202Eevil\u0007 ';

let browser: Browser;
let cluster: ConsoleCluster;
let empty: ConsoleCluster;
let receiver: NoticeReceiverFixture;
let paths: string[];

beforeAll(async () => {
  [browser, cluster, empty] = await Promise.all([startBrowser(), startSampleCluster(), startEmptyCluster()]);
  const { client } = cluster;
  const odd = await client.run({
    task_id: 'odd',
    node_group: 'shop',
    type: 'echo',
    payload: hostile + 'x'.repeat(64 * 1024),
    ext_params: { [hostile.slice(0, 60)]: hostile },
  });
  receiver = await startNoticeReceiver('webhook');
  const entries = {
    ops: { channel: { format: 'webhook', url: receiver.url } },
    chat: { channel: { format: 'slack', url: receiver.url, language: 'zh-CN' } },
    all: { alert: { to: ['ops', 'chat'] } },
    slow: {
      alert: {
        on: ['RUNS_LONG', 'FAILED'],
        node_groups: ['reports'],
        type: 'sync/crm',
        after: 5_000,
        min_count: 2,
        to: ['ops', 'chat'],
      },
    },
    daily: {
      alert: {
        on: ['NOT_SUCCEEDED'],
        node_groups: ['shop'],
        task_id: 'export',
        by: '0 6 * * *',
        time_zone: 'Europe/Lisbon',
        severity: 'warning',
      },
    },
    office: {
      calendar: {
        valid_until: '2099-12-31',
        rules: [
          { days: ['SAT-SUN'] },
          { hours: '18:00-09:00' },
          { days: ['2026-10-01..2026-10-07'], note: 'National Day 国庆节' },
          { days: ['2026-10-10'], hours: '09:00-12:00', open: true, note: hostile.slice(0, 40) + 'x'.repeat(100) },
        ],
      },
    },
    move: { silence: { node_group: 'billing', until: systemClock.now() + 7_200_000, reason: 'New machines' } },
  };
  for (const [name, value] of Object.entries(entries))
    await post(cluster.url, 'CatalogService/PutCatalogEntry', { name, value });
  await eventually(async () => (await post(cluster.url, 'AlertService/ListNotices', {})).includes('"error"'));
  const idOf = async (group: string, task: string): Promise<string> =>
    `runs/${(await client.get({ node_group: group, task_id: task })).instance_id}`;
  paths = [
    '',
    'runs',
    'runs?state=failed&last=24h&group=shop',
    `runs/${odd.instance_id}`,
    await idOf('warehouse', 'count-again'),
    await idOf('reports', 'crm-sync-by-hand'),
    await idOf('billing', 'year-end-closing'),
    await idOf('warehouse', 'restock-by-hand'),
    await idOf('shop', 'refund/5120'),
    await idOf('shop', 'publish-catalogue'),
    'schedules',
    'schedules/finance/collect-payments',
    'schedules/reports/sales-report',
    'schedules/warehouse/restock',
    'schedules/warehouse/restock/edit',
    'schedules?view=day',
    'schedules/reports/sales-report/edit',
    'calendars?name=office&month=2026-10',
    'failures',
    'audit',
    `again?group=shop,reports&from=1&before=${systemClock.now() + 3_600_000}&count=9&refused=BACKLOG_FULL:2`,
    'types',
    'types/reports/=report%2Fsales?range=24h',
    'groups',
    'nodes',
    'alerts',
    'catalog',
    'catalog/alert',
    'new?when=cron',
    'settings',
    'no/such/page',
  ];
});

afterAll(async () => {
  await browser.close();
  await Promise.all([cluster.stop(), empty.stop(), receiver.stop()]);
});

describe.each(['en', 'zh-CN'] as const)('in %s', (language) => {
  it.each([
    [1440, 'light'],
    [1440, 'dark'],
    [1024, 'light'],
    [1024, 'dark'],
    [390, 'light'],
    [390, 'dark'],
  ] as const)('all pages can be used by everyone, %i pixels wide and %s', async (width, theme) => {
    const tab = await openPage(browser, { width, theme, language });
    onTestFinished(() => tab.context.close());
    const faults: Record<string, unknown[]> = {};
    const checkPage = async (name: string, url: string): Promise<void> => {
      faults[name] = await faultsOf(tab, url);
      await tab.page.screenshot({
        path: join(pictures, `${language}-${width}-${theme}`, `${name.replaceAll(/\W+/g, '-')}.png`),
      });
    };
    for (const [i, path] of paths.entries()) await checkPage(`${i} ${/^\w*/.exec(path)?.[0]}`, cluster.url + path);
    for (const path of theme === 'light' ? listPages : []) await checkPage(`empty ${path}`, empty.url + path);
    expect(Object.fromEntries(Object.entries(faults).filter(([, list]) => list.length > 0))).toEqual({});
  });
});

it('texts of users stay texts', async () => {
  const { page, context } = await openPage(browser);
  onTestFinished(() => context.close());
  await page.goto(cluster.url + paths[3]);
  await page.getByText('<img src=x onerror=alert(1)>').first().waitFor();
  expect(await page.locator('main img').count()).toBe(0);
  expect(await page.locator('main').textContent()).toContain('\\u{202e}evil');
});

it('counts the failed runs in the picture of the home page without their parts', async () => {
  const { page, context } = await openPage(browser);
  onTestFinished(() => context.close());
  const states = ['INSTANCE_STATE_FAILED', 'INSTANCE_STATE_LOST'] as const;
  await page.goto(cluster.url);
  await eventually(async () => {
    const from = (Math.floor(systemClock.now() / 60_000) - 59) * 60_000;
    const { instances } = await cluster.client.list({ states: [...states], time_from: from, page_size: 1_000 });
    const chart = await page.locator('.chart .hint').textContent();
    return chart?.includes(`succeeded, ${instances.length} failed`);
  });
  expect(await page.locator('.history h2').textContent()).toContain('without parts of runs');
});
