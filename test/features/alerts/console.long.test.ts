import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { post } from '../../bench/console/start-console.ts';
import { LightWorker } from '../../bench/ours/light-worker.ts';
import { startNoticeReceiver } from '../../kit/channels/notice-receiver.ts';
import { lts } from '../../kit/lts.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { type ConsoleCluster, startEmptyCluster, startSampleCluster } from '../../harness/console/clusters.ts';
import { choose, fill } from '../../harness/console/desk.ts';
import { pollUntilEnd } from '../../harness/one-process/poller.ts';

let browser: Browser;
let cluster: ConsoleCluster;

beforeAll(async () => {
  [browser, cluster] = await Promise.all([startBrowser(), startSampleCluster()]);
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

async function open(url: string): Promise<Page> {
  const { page, context } = await openPage(browser);
  onTestFinished(() => context.close());
  await page.goto(url);
  return page;
}

const put = (name: string, value: object): Promise<string> =>
  post(cluster.url, 'CatalogService/PutCatalogEntry', { name, value });
const valueOf = async (kind: string, name: string): Promise<unknown> =>
  JSON.parse(await post(cluster.url, 'CatalogService/GetCatalogEntry', { kind, name })).entry.value[kind];
const rowOf = (page: Page, text: string): Locator => page.locator('[data-row]', { hasText: text });
const confirm = (page: Page, name: string): Promise<void> =>
  page.getByRole('dialog').getByRole('button', { name }).click();

it('links each problem to the runs that it is about', async () => {
  await put('late', { alert: { on: ['RUNS_LONG', 'STARTS_LATE'], after: 1_000 } });
  await put('daily', {
    alert: { on: ['NOT_SUCCEEDED'], after: 1_000, node_groups: ['reports'], task_id: 'sales-report' },
  });
  await cluster.client.submit({ task_id: 'april-closing', node_group: 'billing', type: 'closing' });
  const page = await open(`${cluster.url}alerts`);
  const linked = {
    'No worker can run the next job of group billing; 2 ready': ['april-closing', 'year-end-closing'],
    '2 runs of type closing in group billing did not start': ['april-closing', 'year-end-closing'],
    'No run of task sales-report': ['sales-report Sales by region'],
  };
  for (const [headline, tasks] of Object.entries(linked)) {
    await page.getByRole('link', { name: headline }).click();
    await page.locator('.runs [data-row]').first().waitFor();
    const names = await page.locator('[data-row] a.main').allTextContents();
    expect([...new Set(names.map((name) => name.trim()))].toSorted()).toEqual(tasks);
    await page.goBack();
  }
  await page.getByRole('link', { name: '1 run of type sync/crm in group reports did not end' }).click();
  await page.getByRole('heading', { name: 'crm-sync-by-hand' }).waitFor();
});

it('adds, changes and deletes entries on the plain page of a kind', async () => {
  const page = await open(`${cluster.url}catalog`);
  await page.getByRole('link', { name: 'Rules' }).click();
  await page.getByRole('button', { name: 'Add' }).click();
  for (const kind of ['RUNS_LONG', 'FAILED']) await page.getByRole('checkbox', { name: kind }).check();
  const fields = { 'entry-name': 'slow', node_groups: 'etl-*', after: '90', min_count: '3' };
  for (const [name, text] of Object.entries(fields)) await page.locator(`[name=${name}]`).fill(text);
  await confirm(page, 'Save');
  await page.getByText('After: "90" is not a duration').waitFor();
  await page.locator('[name=after]').fill('90m');
  await confirm(page, 'Save');
  await page.getByRole('dialog', { name: 'Is this what' }).getByRole('button', { name: 'Save' }).click();
  await rowOf(page, 'slow').getByText('1 h 30 min').waitFor();
  const rule = { on: ['RUNS_LONG', 'FAILED'], node_groups: ['etl-*'], after: '5400000', min_count: 3 };
  expect(await valueOf('alert', 'slow')).toEqual(rule);

  await rowOf(page, 'slow').getByRole('button', { name: 'Edit' }).click();
  await put('slow', { alert: { ...rule, min_count: 4 } });
  await page.locator('[name=type]').fill('load');
  await confirm(page, 'Save');
  await page.getByRole('dialog').getByRole('alert').waitFor();
  expect(await valueOf('alert', 'slow')).toEqual({ ...rule, min_count: 4 });
  await confirm(page, 'Back');
  await confirm(page, 'Discard and leave');
  await rowOf(page, 'slow').getByText('4', { exact: true }).waitFor();
  await choose(rowOf(page, 'slow'), 'Delete');
  await confirm(page, 'Delete');
  await rowOf(page, 'slow').waitFor({ state: 'detached' });
  await expect(valueOf('alert', 'slow')).rejects.toThrow('NOT_FOUND');
});

it('keeps the seconds of a time that an edit does not touch', async () => {
  const silence = { node_group: 'none', until: String(systemClock.now() + 3_600_000), reason: 'move' };
  await put('move', { silence });
  const page = await open(`${cluster.url}catalog/silence`);
  await rowOf(page, 'move').getByRole('button', { name: 'Edit' }).click();
  await page.locator('[name=reason]').fill('new rack');
  await confirm(page, 'Save');
  await rowOf(page, 'new rack').waitFor();
  expect(await valueOf('silence', 'move')).toEqual({ ...silence, reason: 'new rack' });
});

it('lists what was sent and what was refused, and keeps the hidden address of an edited channel', async () => {
  const receivers = { takes: await startNoticeReceiver('webhook'), refuses: await startNoticeReceiver('webhook') };
  receivers.refuses.fault = () => [404, 'no such hook'];
  for (const [name, receiver] of Object.entries(receivers)) {
    onTestFinished(() => receiver.stop());
    await put(name, { channel: { format: 'webhook', url: receiver.url } });
  }
  const page = await open(`${cluster.url}alerts`);
  const channels = page.getByRole('region', { name: 'Channels' });
  const [takes, refuses] = [
    channels.getByRole('row', { name: 'takes' }),
    channels.getByRole('row', { name: 'refuses' }),
  ];
  await takes.getByRole('button', { name: 'Edit' }).click();
  await page.locator('[name=language]').selectOption('zh-CN');
  await confirm(page, 'Save');
  await takes.getByText('zh-CN').waitFor();
  await takes.getByRole('button', { name: 'Send a test' }).click();
  await page.getByText('The test notice was delivered to takes.').waitFor();
  await refuses.getByRole('button', { name: 'Send a test' }).click();
  await page.getByText(/was not delivered to refuses.*404/).waitFor();
  // A test that is delivered fires and is resolved.
  expect([receivers.takes.accepted.length, receivers.refuses.requests.length]).toEqual([2, 1]);

  await put('told', { alert: { on: ['RUNS_LONG'], node_groups: ['reports'], after: 1_000, to: ['takes', 'refuses'] } });
  const notices = page.getByRole('region', { name: 'Notices' });
  await notices.getByRole('row', { name: /^Sent.*takes.*sync\/crm/ }).waitFor();
  await notices.getByRole('row', { name: /^Not sent.*refuses.*sync\/crm.*404/ }).waitFor();
  await choose(takes, 'Delete');
  await confirm(page, 'Delete');
  expect(await page.getByRole('dialog').getByRole('alert').textContent()).toContain('told');
});

it('offers only the buttons that the roles allow', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-alert-roles-'));
  const access = join(folder, 'access');
  await lts(['access', 'init', '--dir', access]);
  const free = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: '127.0.0.1:0' };
  const flags = { ...free, dataDir: join(folder, 'data'), access };
  const suite = await startStandalone(loadSettings(standaloneSettings, { flags, env: {} }).values, {
    log: silentLogger,
  });
  onTestFinished(async () => {
    await suite.drain();
    rmSync(folder, { recursive: true, force: true });
  });
  const admin = ['--target', suite.address, '--access', join(access, 'admin')];
  const receiver = await startNoticeReceiver('webhook');
  onTestFinished(() => receiver.stop());
  await lts(['alert', 'setup', 'ops', '--format', 'webhook', '--url', receiver.url, ...admin]);
  for (const group of ['shop', 'mail']) await lts(['alert', 'silence', '--group', group, '--for', '1h', ...admin]);
  const buttonsWith = async (...roles: string[]): Promise<string[]> => {
    const make = ['token', 'create', '--authority', join(access, 'authority'), '--name', 'anna'];
    const { out: token } = await lts([...make, ...roles.flatMap((role) => ['--role', role])]);
    const page = await open(`${suite.consoleUrl}alerts`);
    await page.getByRole('button', { name: 'Log in with a token' }).click();
    await page.getByLabel('Token').fill(token.trim());
    await page.getByRole('button', { name: 'Log in', exact: true }).click();
    await page.locator('main:has(.entries):not(:has(.loading))').waitFor();
    expect(await page.locator('main .failure').allTextContents()).toEqual([]);
    const names: string[] = [];
    for (const each of await page.locator('main section button:not([role])').all()) {
      const isMenu = (await each.getAttribute('aria-haspopup')) === 'menu';
      if (isMenu) await each.click();
      names.push(...(await (isMenu ? page.getByRole('menuitem') : each).allTextContents()));
      await page.keyboard.press('Escape');
    }
    return names;
  };
  const [rule, silence] = [
    ['Edit', 'Delete'],
    ['Edit', 'End now'],
  ];
  expect(await buttonsWith('read')).toEqual([]);
  expect(await buttonsWith('operate:shop')).toEqual(['Add…', 'Add…', ...silence]);
  expect(await buttonsWith('read', 'operate:shop')).toEqual(['Add…', 'Add…', ...silence]);
  const operator = ['Add…', ...rule, ...rule, 'Add…', ...silence, ...silence];
  expect(await buttonsWith('operate')).toEqual(operator);
  expect(await buttonsWith('administer')).toEqual(['Add…', 'Send a test', 'Edit', 'Delete', ...operator]);
});

it('lists a worker that went without a Goodbye, and does not count it', async () => {
  const own = await startEmptyCluster({ lostAfter: '1s', shutdownGrace: '1s' });
  onTestFinished(() => own.stop());
  const [stays, goes] = ['stays', 'goes'].map(
    (id) => new LightWorker(own.suite.trackerAddress, 'etl', 3, async () => undefined, [], id),
  );
  onTestFinished(() => stays?.close());
  await Promise.all([stays?.online(), goes?.online()]);
  const page = await open(own.url);
  await page.getByText('Nothing is wrong now.').waitFor();
  // The worker of the group demo has 8 slots.
  await page.getByText('of 14 slots').waitFor();
  goes?.close();
  const problem = page.getByRole('link', { name: 'Group etl has lost 1 worker' });
  await problem.waitFor();
  await page.getByText('of 11 slots').waitFor();
  await problem.click();
  await page.getByRole('row', { name: /^Gone goes etl.*last seen \d\d:/ }).waitFor();
  expect(await page.getByRole('heading', { name: 'Workers' }).textContent()).toBe('Workers 1');
  expect(await rowOf(page, 'goes').getByRole('button').count()).toBe(0);
});

it('lists a shared coordinator, and does not count it', async () => {
  const own = await startEmptyCluster();
  onTestFinished(() => own.stop());
  pollUntilEnd(own.suite.trackerAddress, 'py');
  await own.client.run({
    task_id: 'flow',
    node_group: 'py',
    workflow: { steps: [{ name: 'a', job: { type: 'resize' } }] },
  });
  const page = await open(`${own.url}nodes?group=py`);
  await page.locator('.tag', { hasText: /^coordinator$/ }).waitFor();
  expect(await page.getByRole('heading', { name: 'Workers' }).textContent()).toBe('Workers 1');
});

it.each([
  ['.', '..'],
  ['..', '.'],
  ['shop', '...'],
])('opens and edits the schedule of group %s and task %s', async (group, task) => {
  await cluster.client.submit({ node_group: group, task_id: task, cron_expression: '0 3 1 1 *' });
  const page = await open(`${cluster.url}schedules?group=${group}`);
  await page.getByRole('link', { name: task, exact: true }).click();
  await page.reload();
  await choose(page, 'Edit');
  await fill(page, { title: `title of ${task}` });
  await page.getByRole('button', { name: 'Save' }).click();
  await page.locator('.about').getByText(`title of ${task}`).waitFor();
  expect(await page.title()).toBe(`${task} · LTS`);
});
