/** Calendars, data periods and dialects in the pages that show and change schedules. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { NewJob } from '../../../services/job-client/index.ts';
import { post } from '../../bench/console/start-console.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { type ConsoleCluster, startEmptyCluster } from '../../harness/console/clusters.ts';

let browser: Browser;
let cluster: ConsoleCluster;
let page: Page;

beforeAll(async () => {
  [browser, cluster] = await Promise.all([startBrowser(), startEmptyCluster()]);
  ({ page } = await openPage(browser));
  const rules = [{ days: ['SAT-SUN'] }, { days: ['2026-10-10'], hours: '09:00-12:00', open: true, note: 'make-up' }];
  await post(cluster.url, 'CatalogService/PutCatalogEntry', { name: 'work', value: { calendar: { rules } } });
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

const nameOf = (task: string): { task_id: string; node_group: string } => ({ task_id: task, node_group: 'hr' });
const daily = { cron_expression: '0 9 * * *', time_zone: 'Asia/Shanghai' };
const jobOf = async (task: string): Promise<unknown> => (await cluster.client.schedules.get(nameOf(task))).job;

async function open(task: string, fields: Partial<NewJob>, path = ''): Promise<void> {
  await cluster.client.submit({ ...nameOf(task), ...daily, ...fields, replace_on_exist: true });
  await page.goto(`${cluster.url}schedules/hr/${task}${path}`);
}

it('shows a month with its closed days, hours and notes', async () => {
  await page.goto(`${cluster.url}calendars?name=work&month=2026-09`);
  await page.getByRole('link', { name: 'Later' }).click();
  await page.locator('.month li', { hasText: '09:00-12:00make-up' }).waitFor();
  const closed = await page.locator('.month .closed strong').allTextContents();
  expect(closed.map((text) => Number.parseInt(text))).toEqual([3, 4, 11, 17, 18, 24, 25, 31]);
});

it('previews an expression in its stored dialect', async () => {
  await open('node', { cron_expression: '0 0 9 ? * 1', cron_dialect: 'NODE' }, '/edit');
  expect(await page.locator('.preview li').first().textContent()).toMatch(/^Mon/);
});

it('keeps the zone of a period when an interval replaces the expression', async () => {
  await open('bill', { data_period: { unit: 'DAY' } }, '/edit');
  await page.getByText('At an interval').click();
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved.').waitFor();
  expect(await jobOf('bill')).toMatchObject({ repeat_interval: 600_000, time_zone: 'Asia/Shanghai' });
});

it('restores the calendar, the period and the steps of an earlier version', async () => {
  const first: Partial<NewJob> = {
    data_period: { unit: 'MONTH', offset: 0 },
    workflow: { steps: [{ name: 'a', job: { type: 'old' } }] },
  };
  await cluster.client.submit({ ...nameOf('pay'), ...daily, ...first });
  const workflow = { steps: [{ name: 'a', job: { type: 'new' } }] };
  await open('pay', { calendar: { name: 'work', shift: 'NEXT' }, data_period: { unit: 'MONTH' }, workflow });
  await page.getByRole('link', { name: 'Versions' }).click();
  await page.getByRole('button', { name: 'Back to this…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Back to this' }).click();
  await page.getByText('Saved.').waitFor();
  expect(await jobOf('pay')).toMatchObject({ calendar: null, data_period: { offset: 0 }, workflow: first.workflow });
});
