import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { systemClock } from '../../../shared/time/clock.ts';
import { post } from '../../bench/console/start-console.ts';
import { eventually } from '../../kit/eventually.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { fill } from '../../harness/console/desk.ts';
import { type ConsoleCluster, startSampleCluster } from '../../harness/console/clusters.ts';

let cluster: ConsoleCluster;
let browser: Browser;
let page: Page;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([startSampleCluster(), startBrowser()]);
  ({ page } = await openPage(browser));
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

const report = { node_group: 'reports', task_id: 'sales-report' };
const open = (path: string): Promise<unknown> => page.goto(cluster.url + path);
const submit = (): Promise<void> => page.locator('main [type=submit]').click();
const question = (): Promise<string | null> => page.locator('dialog').textContent();

it.each(['runs?state=failed&from=yesterday', 'runs?state=FAILED', 'failures?last=12h', 'schedules?state=late'])(
  'offers nothing for %s, whose filter it cannot read',
  async (path) => {
    await open(path);
    await page.getByText('not understood').waitFor();
    expect(await page.locator('main button').count()).toBe(0);
    await page.getByText('Show the page without it').click();
    await page.locator('[data-row]').first().waitFor();
  },
);

it('explains swapped times', async () => {
  await open('runs?from=2026-03-01T22:00&to=2026-03-01T06:00');
  expect(await page.getByRole('alert').textContent()).toContain('"To" must be later than "From"');
});

it('explains a start in the future', async () => {
  await open('failures?from=2999-03-01T22:00');
  expect(await page.getByRole('alert').textContent()).toContain('in the future');
});

it('keeps the end of a period while it is half typed, and drops it when it is emptied', async () => {
  await open('runs?from=2026-03-01T22:00&to=2026-03-02T06:00');
  const to = page.getByLabel('To', { exact: true });
  await to.press('Backspace');
  await page.locator('h1').click();
  expect(new URL(page.url()).searchParams.get('to')).toBe('2026-03-02T06:00');
  await eventually(async () => (await to.inputValue()) === '2026-03-02T06:00');
  await to.fill('2026-03-02T07:00');
  expect(new URL(page.url()).searchParams.get('to')).toBe('2026-03-02T07:00');
  await to.clear();
  expect(new URL(page.url()).searchParams.has('to')).toBe(false);
});

it.each(['failures?group=Shop', 'failures?type=Invoice', 'types?group=Shop'])(
  'does not report that all is well for the mistyped name in %s',
  async (path) => {
    await open(path);
    await page.getByText('Names must match exactly').waitFor();
    expect(await page.locator('.all-clear').count()).toBe(0);
  },
);

it('keeps a question open after a double click', async () => {
  await open('schedules');
  await page.getByRole('button', { name: 'More actions' }).first().click();
  await page.getByRole('menuitem', { name: 'Suspend' }).dblclick({ delay: 100 });
  expect(await question()).toContain('until it is resumed, but still starts as a follower');
});

it('runs a cause again only within the type and the time that the page shows', async () => {
  const tomorrow = new Date(systemClock.now() + 86_400_000).toISOString().slice(0, 16);
  await open(`failures?type=credit-note/render&from=2020-01-01T00:00&to=${tomorrow}`);
  const asked = page.waitForRequest('**/RetryJobs');
  await page.locator('.cause-list button').first().click();
  const { type, ended_before: before } = (await asked).postDataJSON() as { type: string; ended_before: number };
  expect(type).toBe('credit-note/render');
  expect(before).toBeGreaterThan(systemClock.now());
});

it('leads from a cause of parts to the parts, and to their run', async () => {
  await open('failures');
  await page.getByRole('link', { name: '3 articles have no price', exact: true }).click();
  await page.locator('[role=row]', { hasText: '3 articles' }).first().waitFor();
  await page.goBack();
  await page.locator('.cause-list li', { hasText: '3 articles' }).locator('a.button').click();
  expect(await page.locator('h1 .name').textContent()).toBe('publish-catalogue');
});

it('asks before it submits a job for a time that has passed', async () => {
  await open('new?task=tonight&group=shop');
  await page.getByText('Once, later').click();
  await page.locator('[name=trigger_time]').fill('2026-01-01T03:00');
  await submit();
  expect(await question()).toContain('runs at once');
  expect((await cluster.client.list({ task_id: 'tonight' })).instances).toEqual([]);
});

it('asks before it saves broken JSON, and saves a payload as it was typed', async () => {
  await open('schedules/reports/sales-report/edit');
  const payload = page.locator('[name=payload]');
  await payload.fill('{"price":10.0,}');
  // Escape would miss a dialog that is in the page before it is open.
  await page.evaluate(`new MutationObserver(() => (window.wasOpen ??= document.querySelector('dialog')?.open))
    .observe(document.body, { childList: true, subtree: true })`);
  await submit();
  expect(await question()).toContain('Not JSON');
  expect(await page.evaluate('wasOpen')).toBe(true);
  await page.keyboard.press('Escape');
  await payload.fill('{"price":10.0}');
  await submit();
  await page.getByText('Saved.').waitFor();
  expect((await cluster.client.schedules.get(report)).job?.payload.toString()).toBe('{"price":10.0}');
});

it('tells the later of two editors what has changed, and keeps both edits', async () => {
  await open('schedules/reports/sales-report/edit');
  await fill(page, { max_retry_times: '5' });
  await post(cluster.url, 'ScheduleService/UpdateSchedule', { ...report, job: { priority: 7 } });
  await page.getByText('changed this schedule meanwhile: priority.').waitFor();
  await submit();
  await page.locator('dialog [type=submit]').click();
  await page.getByText('Saved.').waitFor();
  expect((await cluster.client.schedules.get(report)).job).toMatchObject({ priority: 7, max_retry_times: 5 });
});

it('finds workers by their release, and shows the load of their hosts', async () => {
  await open('nodes?text=2.4.0');
  await page
    .getByText(/host load \d/)
    .first()
    .waitFor();
  expect(await page.getByText('release 2.4.0').count()).toBe(2);
});
