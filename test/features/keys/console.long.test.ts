import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { openPage, startBrowser, usualView } from '../../harness/console/browser.ts';
import { fill } from '../../harness/console/desk.ts';
import { faultsOf } from '../../harness/console/page-faults.ts';
import { type ConsoleCluster, startEmptyCluster } from '../../harness/console/clusters.ts';

const group = { node_group: 'demo' };
const sleeping = { ...group, type: 'sleep', payload: '1h' };
const nightly = { ...group, task_id: 'nightly' };

let browser: Browser;
let cluster: ConsoleCluster;

const idOf = async (task: string): Promise<string> =>
  (await cluster.client.get({ ...group, task_id: task })).instance_id;
const keyOf = async (key: string): Promise<object | undefined> =>
  (await cluster.client.limits.listKeys({ ...group, limit_key: key })).keys[0];
const rowOf = (page: Page, name: string): Locator =>
  page.locator('[data-row]').filter({ has: page.getByText(name, { exact: true }) });

/** Confirms the open dialog, and waits until it has closed. */
async function confirm(page: Page): Promise<void> {
  await page.locator('dialog [type=submit]').click();
  await page.locator('dialog').waitFor({ state: 'detached' });
}

beforeAll(async () => {
  [browser, cluster] = await Promise.all([startBrowser(), startEmptyCluster()]);
  const { client } = cluster;
  await client.limits.setGroup({ ...group, key_max_running: 1 });
  await client.limits.setKey({ ...group, limit_key: 'c-17', paused: true, starts_per_second: 0.5 });
  for (const number of [1, 2, 3, 4]) await client.submit({ ...sleeping, task_id: `acme-${number}`, limit_key: 'acme' });
  await client.submit({ ...sleeping, task_id: 'invoice', limit_key: 'c-17', start_within: 7_200_000 });
  await client.submit({
    ...sleeping,
    ...nightly,
    cron_expression: '0 3 1 1 *',
    limit_key: 'acme',
    start_within: 120_000,
  });
  await client.limits.setKey({ node_group: 'mail', limit_key: 'only-in-mail', max_running: 3 });
  for (let number = 0; number < 25; number++)
    await client.submit({ node_group: 'mail', task_id: `mail-${number}`, limit_key: `tenant-${number}` });
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

it.each([
  ['en', 1440, ['4 held by keys', '0.5 a second (own)'], ['Its key is paused', 'Keyc-17', 'Start within2 h']],
  ['en', 390, ['4 held by keys', '0.5 a second (own)'], ['Its key is paused']],
  ['zh-CN', 1440, ['4 个因键受限', '每秒 0.5 个（单独设置）'], ['所属键已暂停', '键c-17', '开始期限2 小时']],
  ['zh-CN', 390, ['4 个因键受限'], ['所属键已暂停']],
] as const)('shows keys and the job that one holds in %s at %i px', async (language, width, ofGroups, ofRun) => {
  const tab = await openPage(browser, { ...usualView, language, width });
  for (const [name, path, texts] of [
    ['keys', 'groups', ofGroups],
    ['held-by-key', `runs/${await idOf('invoice')}`, ofRun],
  ] as const) {
    await tab.page.goto(cluster.url + path);
    for (const text of texts) await tab.page.getByText(text).first().waitFor();
    expect(await faultsOf(tab)).toEqual([]);
    await tab.page.screenshot({ path: join(packageRoot, `dist/pictures/${name}-${language}-${width}.png`) });
  }
  await tab.context.close();
});

it('lists the keys that hold most first, says that there are more, and finds one by its name', async () => {
  const { page } = await openPage(browser);
  await page.goto(`${cluster.url}groups`);
  await rowOf(page, 'acme').waitFor();
  const first = page.locator('.group-keys [data-row]').first().getByRole('cell');
  expect((await first.allTextContents()).slice(0, 5)).toEqual(['acme', '1', '0', '3', '1 at the same time']);
  expect(await page.getByText('has more keys').count()).toBe(0);
  await page.locator('#keys select').selectOption('mail');
  await page.getByText('has more keys').waitFor();
  await page.getByLabel('Only this key').fill('tenant-9');
  await page.keyboard.press('Enter');
  await rowOf(page, 'tenant-9').waitFor();
  expect(await page.locator('.group-keys [data-row]').count()).toBe(1);
});

it('pauses and resumes a key, and sets and removes its own limits', async () => {
  const tab = await openPage(browser);
  const { page } = tab;
  await page.goto(`${cluster.url}groups?key=new`);
  const row = rowOf(page, 'new');
  await row.getByRole('button', { name: 'Pause' }).click();
  await confirm(page);
  await row.getByRole('button', { name: 'Limits' }).click();
  await page.locator('[name=max_running]').fill('7');
  await page.locator('[name=in_order]').selectOption('false');
  expect(await faultsOf(tab)).toEqual([]);
  await confirm(page);
  expect(await keyOf('new')).toMatchObject({ own_limits: { max_running: 7, in_order: false, paused: true } });
  await row.getByText('7 at the same time (own) · in any order (own)').waitFor();

  await row.getByRole('button', { name: 'Limits' }).click();
  await page.locator('[name=max_running]').fill('');
  await page.locator('[name=in_order]').selectOption('');
  await confirm(page);
  await row.getByRole('button', { name: 'Resume' }).click();
  await confirm(page);
  expect(await keyOf('new')).toMatchObject({ own_limits: null });

  await page.goto(`${cluster.url}audit`);
  await page.getByText('set the limits of key new of group demo').first().waitFor();
});

it('sends only the limits that were changed', async () => {
  const tab = await openPage(browser);
  const { page } = tab;
  await page.goto(`${cluster.url}groups`);
  const save = async (change: () => Promise<void>): Promise<unknown> => {
    await page.locator('.groups [data-row]', { hasText: 'mail' }).getByRole('button', { name: 'Limits' }).click();
    await change();
    expect(await faultsOf(tab)).toEqual([]);
    const [request] = await Promise.all([page.waitForRequest(/SetGroupLimits/), confirm(page)]);
    return (request.postDataJSON() as { limits: unknown }).limits;
  };
  expect(await save(() => page.locator('[name=backlog]').fill('500'))).toEqual({ backlog: 500 });
  const sent = await save(async () => {
    await page.locator('[name=key_starts_per_second]').fill('2.5');
    await page.locator('[name=key_in_order]').check();
  });
  expect(sent).toEqual({ key_starts_per_second: 2.5, key_in_order: true });
  const { keys } = await cluster.client.limits.listKeys({ node_group: 'mail', limit_key: 'tenant-1' });
  expect(keys[0]?.limits).toMatchObject({ starts_per_second: 2.5, in_order: true });
});

it('runs a waiting job now, or says why it still waits', async () => {
  const { page } = await openPage(browser);
  await page.goto(`${cluster.url}runs/${await idOf('invoice')}`);
  await page.getByRole('button', { name: 'Run now' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Run now' }).click();
  await page.getByText('It still waits: Its key is paused.').waitFor();
  await page.reload();
  await page.getByText('Its key is paused').waitFor();
  expect(await page.locator('main').innerText()).not.toMatch(/2,?147,?483,?648/);
  expect(await page.locator('.causes a').getAttribute('href')).toBe('groups?keys=demo&key=c-17');

  await page.goto(`${cluster.url}runs/${await idOf('acme-4')}`);
  await page.getByText('Its key has reached its limit').waitFor();
  await page.getByRole('button', { name: 'Run now' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Run now' }).click();
  await page.getByText('The run was moved ahead.').waitFor();
  await eventually(
    async () => (await cluster.client.get({ ...group, task_id: 'acme-4' })).state === 'INSTANCE_STATE_EXECUTING',
  );
  await page.getByRole('button', { name: 'Run now' }).waitFor({ state: 'detached' });

  await page.goto(`${cluster.url}audit`);
  await page.getByRole('link', { name: 'moved job acme-4 of group demo ahead' }).waitFor();
});

it('shows the key and start_within of a schedule, and keeps them through an edit', async () => {
  const { page } = await openPage(browser);
  await page.goto(`${cluster.url}schedules/demo/nightly/edit`);
  await fill(page, { max_retry_times: '5' });
  await page.locator('main [type=submit]').click();
  await page.getByRole('link', { name: 'Definition' }).click();
  for (const text of ['Retries5', 'Keyacme', 'Start within2 min']) await page.getByText(text).waitFor();
  const { job } = await cluster.client.schedules.get(nightly);
  expect(job).toMatchObject({ limit_key: 'acme', start_within: 120_000, max_retry_times: 5 });
});

it('lists the runs of a key, and cancels only these', async () => {
  const tab = await openPage(browser);
  const { page } = tab;
  await page.goto(`${cluster.url}runs?group=mail`);
  await rowOf(page, 'mail-20').waitFor();
  await page.locator('input[name=key]').fill('tenant-2');
  await page.keyboard.press('Enter');
  await rowOf(page, 'mail-20').waitFor({ state: 'detached' });
  await rowOf(page, 'mail-2').waitFor();
  expect(await faultsOf(tab)).toEqual([]);
  await page.getByRole('button', { name: 'Cancel all that fit' }).click();
  await confirm(page);
  const { instances } = await cluster.client.list({ node_group: 'mail', states: ['CANCELLED'] });
  expect(instances.map(({ job }) => job?.task_id)).toEqual(['mail-2']);
});
