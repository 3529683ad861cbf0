import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { JobClient, type NewJob } from '../../../services/job-client/index.ts';
import { type RunningStandalone, startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { durable, Outcome, type Runners, TaskTracker } from '../../../services/task-tracker/index.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { openPage, startBrowser, usualView, type View, type WatchedPage } from '../../harness/console/browser.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-console-approvals-'));
const access = join(folder, 'access');
const pictures = join(packageRoot, 'dist/pictures');
let suite: RunningStandalone;
let browser: Browser;
let client: JobClient;
let worker: TaskTracker;

const question =
  'Pay out 4,018 € to <b>Norte</b>?\nThe invoice is https://example.com/invoices/2026/12/8806-credit-note-for-norte.pdf';
const wait = { approval: true, text: question, timeout: 172_800_000 };
const workflow: NewJob['workflow'] = {
  steps: [
    { name: 'ok', job: { wait } },
    { name: 'pay', job: { type: 'echo' }, after: 'ok' },
  ],
};
const runners: Runners = {
  echo: () => 'paid',
  order: durable(({ step, waitFor }) =>
    step('charge', () => ({ id: '<b>ch_1</b>' })).then(() => waitFor('packing', ['packed', 'withdrawn'], '3d')),
  ),
  import: async ({ save }) => {
    await save({ page: 7 });
    return Outcome.sleep('1h');
  },
};

beforeAll(async () => {
  mkdirSync(pictures, { recursive: true });
  await createAccess(access, { ada: 'operate', viewer: 'read', runner: 'work' });
  const free = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: '127.0.0.1:0' };
  const flags = { ...free, dataDir: join(folder, 'data'), access };
  suite = await startStandalone(loadSettings(standaloneSettings, { flags, env: {} }).values, { log: silentLogger });
  client = new JobClient({ gateway: suite.address, access: join(access, 'admin'), submitTimeout: 60_000 });
  const own = { access: join(access, 'runner'), dataDir: join(folder, 'worker') };
  worker = new TaskTracker({ trackers: [suite.trackerAddress], nodeGroup: 'shop', runners, ...own });
  [browser] = await Promise.all([startBrowser(), worker.start()]);
});

afterAll(async () => {
  await Promise.all([browser.close(), client.close(), worker.drain(0)]);
  await suite.drain();
  rmSync(folder, { recursive: true, force: true });
});

async function logIn(page: Page, person: string): Promise<void> {
  await page.getByRole('button', { name: /token|令牌/ }).click();
  await page.getByLabel(/Token|令牌/).fill(readFileSync(join(access, person, 'token'), 'utf8').trim());
  await page.locator('button[type=submit]').click();
  await page.getByRole('navigation').first().waitFor();
}

async function openAs(person: string, path: string, view = usualView): Promise<WatchedPage> {
  const tab = await openPage(browser, view);
  const { page } = tab;
  await page.goto(`${suite.consoleUrl}${path}`);
  await logIn(page, person);
  // The first call was refused for want of a session.
  tab.complaints.length = 0;
  return tab;
}

/** Leaves a picture of the page, which must fit the width of the window. */
async function picture(page: Page, name: string, { width, language }: View): Promise<void> {
  await page.screenshot({ path: join(pictures, `approval-${name}-${width}-${language}.png`) });
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width);
}

const submit = async (task: string, job: Partial<NewJob>): Promise<string> =>
  (await client.submit({ task_id: task, node_group: 'shop', ...job })).instance_id;

it('approves on the page of the workflow, which then says who did', async () => {
  const view = { ...usualView, width: 1440 };
  const id = await submit('payout', { workflow });
  const viewer = await openAs('viewer', `runs/${id}`);
  await viewer.page.getByRole('region', { name: 'ok' }).getByText('operate').waitFor();
  expect(await viewer.page.getByRole('button', { name: /Approve|Reject/ }).count()).toBe(0);
  const { page, complaints } = await openAs('ada', `runs/${id}`, view);
  await page.getByText('to <b>Norte</b>?').waitFor();
  await page.getByText('Deadline:').waitFor();
  await picture(page, 'workflow', view);
  await page.getByRole('button', { name: 'Approve' }).click();
  await page.getByLabel('Comment').fill('as agreed');
  await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
  for (const text of ['Approved by ada', 'as agreed']) await viewer.page.getByText(text).waitFor();
  await page.getByRole('button', { name: 'Run again', exact: true }).waitFor();
  await picture(page, 'approved', view);
  expect([await page.getByRole('button', { name: 'Reject' }).count(), complaints]).toEqual([0, []]);
});

it('leads from the home page to the run that waits, and rejects it, in Chinese on a phone', async () => {
  const view: View = { ...usualView, width: 390, language: 'zh-CN' };
  const id = await submit('refund', { workflow });
  const { page, complaints } = await openAs('ada', '', view);
  const link = page.getByRole('link', { name: '任务 refund 的步骤 ok 在等待审批' });
  await link.waitFor();
  await picture(page, 'home', view);
  await link.click();
  await page.getByText('截止时间').waitFor();
  await picture(page, 'run', view);
  await page.getByRole('button', { name: '驳回' }).click();
  await page.getByLabel('审批意见').fill('金额不对');
  await picture(page, 'dialog', view);
  await page.getByRole('dialog').getByRole('button', { name: '驳回' }).click();
  await page.getByText('已由 ada 驳回').waitFor();
  await page.goto(`${suite.consoleUrl}runs/${id}`);
  await page.getByText('金额不对').waitFor();
  await picture(page, 'rejected', view);
  expect(complaints).toEqual([]);
});

it('shows the sleep of a run, and its checkpoint and signals to who may see payloads', async () => {
  const view = { ...usualView, width: 1440 };
  const id = await submit('import', { type: 'import' });
  await client.signal({ instance_id: id }, 'file', 'orders.csv');
  const [{ page }, viewer] = [await openAs('ada', `runs/${id}`, view), await openAs('viewer', `runs/${id}`)];
  for (const text of ['Went to sleep', 'Waits for a time or a signal', '"page": 7', 'orders.csv'])
    await page.getByText(text).first().waitFor();
  await picture(page, 'sleeper', view);
  await viewer.page.getByText('Went to sleep').first().waitFor();
  expect(await viewer.page.getByText(/Checkpoint|orders\.csv/).count()).toBe(0);
});

it.each([1440, 390])('lists the steps of a durable run and what it waits for, %i wide', async (width) => {
  const view = { ...usualView, width };
  const { page, complaints } = await openAs('ada', `runs/${await submit(`order-${width}`, { type: 'order' })}`, view);
  for (const text of ['<b>ch_1</b>', 'Waits for a signal', 'Send the signal packed', 'Send the signal withdrawn'])
    await page.getByText(text).first().waitFor();
  await picture(page, 'durable', view);
  expect(complaints).toEqual([]);
});

it('keeps the wait of a step that is edited', async () => {
  await submit('yearly', { workflow, cron_expression: '0 0 1 6 *' });
  const { page } = await openAs('ada', 'schedules/shop/yearly/edit');
  await page.locator('.drawing').getByText('ok', { exact: true }).click();
  await page.locator('.step-form [name$=name]').fill('check');
  await page.locator('button[type=submit]').click();
  await page.waitForURL('**/schedules/shop/yearly');
  const { job } = await client.schedules.get({ node_group: 'shop', task_id: 'yearly' });
  expect(job?.workflow?.steps[0]).toMatchObject({ name: 'check', job: { wait } });
});

it('keeps a changed form through a new login, and offers no copy of a job to those who see only part of it', async () => {
  await submit('monthly', { payload: 'private', cron_expression: '0 0 1 6 *' });
  const { page, context } = await openAs('ada', 'schedules/shop/monthly/edit');
  await page.locator('[name=payload]').fill('half done');
  await context.clearCookies();
  // The next call ends the session. One of the page itself may come before this one.
  await page.evaluate(`document.querySelector('.form-foot button:last-child')?.click()`);
  await logIn(page, 'ada');
  expect(await page.inputValue('[name=payload]')).toBe('half done');

  const viewer = await openAs('viewer', 'schedules/shop/monthly?tab=definition');
  expect(await viewer.page.locator('.job-view').textContent()).not.toMatch(/private|Duplicate|YAML/);
  await viewer.page.getByRole('button', { name: 'More actions' }).click();
  expect(await viewer.page.getByRole('menu').textContent()).not.toContain('Duplicate');
  await viewer.page.goto(`${suite.consoleUrl}new?group=shop&schedule=monthly`);
  await viewer.page.locator('.failure', { hasText: 'inspect' }).waitFor();
  expect(await viewer.page.locator('form').count()).toBe(0);
});
