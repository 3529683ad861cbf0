import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { button, choose, confirm } from '../../harness/console/desk.ts';
import { type RunningStandalone, startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { lts } from '../../kit/lts.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-console-roles-'));
const access = join(folder, 'access');
const password = 'correct horse';
let suite: RunningStandalone;
let browser: Browser;
let workers: TaskTracker[];

beforeAll(async () => {
  await createAccess(access, { olga: 'operate:shop', runner: 'work' });
  const free = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: '127.0.0.1:0' };
  const flags = { ...free, dataDir: join(folder, 'data'), access };
  suite = await startStandalone(loadSettings(standaloneSettings, { flags, env: {} }).values, { log: silentLogger });
  const common = { trackers: [suite.trackerAddress], runners: () => undefined, access: join(access, 'runner') };
  workers = ['shop', 'bank'].map(
    (nodeGroup) =>
      new TaskTracker({ ...common, nodeGroup, nodeId: `${nodeGroup}-1`, dataDir: join(folder, nodeGroup) }),
  );
  browser = await startBrowser();
  await Promise.all(workers.map((worker) => worker.start().then(() => worker.connected)));
});

afterAll(async () => {
  await Promise.all([browser.close(), ...workers.map((worker) => worker.drain(0))]);
  await suite.drain();
  rmSync(folder, { recursive: true, force: true });
});

async function command(person: string, ...words: string[]): Promise<string> {
  const { out, err } = await lts([...words, '--target', suite.address, '--access', join(access, person)]);
  return out + err;
}

async function openAs(person: string, path: string): Promise<Page> {
  const { page } = await openPage(browser);
  await page.goto(`${suite.consoleUrl}${path}`);
  await button(page, 'Log in with a token').click();
  await page.getByLabel('Token').fill(readFileSync(join(access, person, 'token'), 'utf8').trim());
  await button(page, 'Log in').click();
  await page.getByRole('navigation').first().waitFor();
  return page;
}

it('the operator of a group drains its workers and no other node, and gets no link to Changes', async () => {
  const page = await openAs('olga', 'nodes');
  await button(page.getByRole('row', { name: /shop-1/ }), 'Drain').click();
  await confirm(page, 'shop-1', 'Drain');
  await page.getByText('shop-1 is drained.').waitFor();
  expect(await command('admin', 'node', 'list')).toMatch(/shop-1.*DRAINED/);
  const ofTracker = button(page.getByRole('table', { name: 'JobTrackers' }), 'Drain');
  expect(await ofTracker.getAttribute('title')).toContain('operate in all groups');
  expect(await command('olga', 'node', 'drain', 'bank-1')).toMatch(/known are shop-1$/m);
  expect(await command('olga', 'node', 'undrain', 'shop-1')).toContain('gets work again');
  expect(await command('admin', 'node', 'list')).not.toContain('DRAINED');

  expect(await page.getByRole('link', { name: 'Changes' }).count()).toBe(0);
  await page.goto(`${suite.consoleUrl}audit`);
  await page.getByText('It needs the role administer.').waitFor();
});

it('a logout that does not reach the console says so', async () => {
  const page = await openAs('olga', '');
  await page.getByLabel('Settings').click();
  await page.context().setOffline(true);
  await button(page, 'Log out olga').click();
  expect(await page.locator('.notice').innerText()).toBe('You are still logged in: the console does not answer');
});

it('people get no name twice and no group unasked, and the last administrator is warned', async () => {
  const page = await openAs('admin', 'settings');
  const dialog = page.getByRole('dialog');
  const make = async (name: string, roles?: string): Promise<void> => {
    await dialog.locator('[name=name]').fill(name);
    await dialog.getByLabel('Password').fill(password);
    if (roles !== undefined) {
      await dialog.getByRole('radio', { name: 'Exact roles' }).check();
      await dialog.locator('[name=roles]').fill(roles);
    }
    await button(dialog, 'Make the person').click();
  };
  await make('root');
  await page.getByText('root can log in now.').waitFor();
  await button(page, 'New person…').click();
  await make('Root');
  await dialog.getByText('there is a person root already').waitFor();
  await make('ben', 'inspect:shop submit:shop');
  await button(page.getByRole('table', { name: 'People' }).getByRole('row', { name: /ben/ }), 'Change…').click();
  await dialog.getByRole('radio', { name: 'Viewer' }).check();
  await button(dialog, 'Save').click();
  await page.getByText('ben is changed').waitFor();
  expect(await command('admin', 'user', 'list')).toMatch(/ben\s+read:shop/);

  const { page: own } = await openPage(browser);
  await own.goto(`${suite.consoleUrl}settings`);
  await own.getByLabel('Name').fill(' root ');
  await own.getByLabel('Password').fill(password);
  expect(await own.locator('main').innerText()).not.toMatch(/Nobody has|session is over/);
  await button(own, 'Log in').click();
  await choose(own, 'Delete', 'More actions for root');
  expect(await own.getByRole('dialog').innerText()).toMatch(/your own account.*last administrator/s);
  await confirm(own, 'root', 'Delete');
  await own.getByText('Your session is over').waitFor();
});
