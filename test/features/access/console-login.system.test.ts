import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { type RunningStandalone, startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { lts } from '../../kit/lts.ts';
import { openPage, startBrowser, type WatchedPage } from '../../harness/console/browser.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-login-'));
const access = join(folder, 'access');
const password = 'correct horse';
let suite: RunningStandalone;
let browser: Browser;

beforeAll(async () => {
  await lts(['access', 'init', '--dir', access]);
  const make = ['token', 'create', '--authority', join(access, 'authority')];
  await lts([...make, '--name', 'reader', '--role', 'read', '--out', join(access, 'reader')]);
  const free = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: '127.0.0.1:0' };
  const flags = { ...free, dataDir: join(folder, 'data'), access };
  suite = await startStandalone(loadSettings(standaloneSettings, { flags, env: {} }).values, { log: silentLogger });
  browser = await startBrowser();
});

afterAll(async () => {
  await browser.close();
  await suite.drain();
  rmSync(folder, { recursive: true, force: true });
});

const tokenOf = (name: string): string => readFileSync(join(access, name, 'token'), 'utf8').trim();

it('the console takes a token, lets each person do what it allows, and offers to make the first person', async () => {
  const { page, context, complaints } = await openPage(browser);
  const logIn = async (token: string): Promise<void> => {
    await page.getByRole('button', { name: 'Log in with a token' }).click();
    await page.getByLabel('Token').fill(token);
    await page.getByRole('button', { name: 'Log in', exact: true }).click();
  };
  await page.goto(`${suite.consoleUrl}groups`);
  await logIn('nonsense');
  await page.getByRole('alert').getByText('token').waitFor();
  await page.getByRole('button', { name: 'Log in with a password' }).click();
  await logIn(tokenOf('reader'));
  await page.getByRole('heading', { name: 'Groups' }).waitFor();
  const hold = page.getByRole('button', { name: 'Pause' }).first();
  expect(await hold.getAttribute('aria-disabled')).toBe('true');
  expect(await hold.getAttribute('title')).toContain('operate');
  const [cookie] = await context.cookies();
  expect(cookie).toMatchObject({ name: '__Host-lts', httpOnly: true, secure: true, sameSite: 'Strict' });

  await page.getByLabel('Settings').click();
  await page.getByRole('button', { name: 'Log out reader' }).click();
  await logIn(tokenOf('admin'));
  const dialog = page.getByRole('dialog', { name: 'Make the first person?' });
  await dialog.getByLabel('Name').fill('anna');
  await dialog.getByLabel('Password').fill(password);
  await dialog.getByRole('button', { name: 'Make the person' }).click();
  await page.getByText('anna can log in now.').waitFor();
  expect(await hold.getAttribute('aria-disabled')).toBe('false');
  // Being asked to log in is an answer with the status 401, which browsers report.
  expect(complaints.filter((text) => !text.includes('401'))).toEqual([]);
});

it('people log in with a password, make others, and end their sessions', async () => {
  const [anna, ben] = [await openPage(browser), await openPage(browser)];
  const logIn = async ({ page }: WatchedPage, name: string, given = password): Promise<void> => {
    await page.getByLabel('Name').fill(name);
    await page.getByLabel('Password').fill(given);
    await page.getByRole('button', { name: 'Log in', exact: true }).click();
  };
  await anna.page.goto(`${suite.consoleUrl}settings`);
  await logIn(anna, 'anna', 'wrong horse');
  await anna.page.getByText('the name or the password is wrong').waitFor();
  await logIn(anna, 'anna');
  await anna.page.getByRole('button', { name: 'New person' }).click();
  const dialog = anna.page.getByRole('dialog');
  await dialog.getByLabel('Name').fill('ben');
  await dialog.getByLabel('Password').fill(password);
  await dialog.getByRole('button', { name: 'Make the person' }).click();
  await anna.page.getByRole('table', { name: 'People' }).getByText('Viewer').waitFor();

  await ben.page.goto(`${suite.consoleUrl}settings`);
  await logIn(ben, 'ben');
  await ben.page.getByText('Administrators see and change who can log in.').waitFor();
  expect(await ben.page.getByRole('button', { name: 'Everybody' }).getAttribute('aria-disabled')).toBe('true');
  // A page shows only one's own sessions, although another page asks for the same.
  await ben.page.getByRole('cell', { name: 'this one' }).waitFor();
  expect(await ben.page.getByRole('table', { name: 'Sessions' }).getByText('anna').count()).toBe(0);

  await ben.page.getByRole('button', { name: 'Change password' }).click();
  await ben.page.getByRole('dialog').locator('input[type=password]').first().fill(password);

  await anna.page.getByRole('button', { name: 'Everybody' }).click();
  const session = anna.page.getByRole('table', { name: 'Sessions' }).getByRole('row').filter({ hasText: 'ben' });
  await session.getByRole('button', { name: 'End' }).click();
  await dialog.getByRole('button', { name: 'End' }).click();
  await anna.page.getByText('The session has ended.').waitFor();
  await session.waitFor({ state: 'detached' });
  await ben.page.getByRole('button', { name: 'Log in', exact: true }).waitFor();

  // The next user of that tab gets no dialog of the one before.
  await logIn(ben, 'anna');
  await ben.page.getByRole('button', { name: 'New person' }).waitFor({ state: 'attached' });
  expect(await ben.page.locator('dialog[open]').count()).toBe(0);
  await ben.page.goto(`${suite.consoleUrl}alerts`);
  await ben.page.getByRole('region', { name: 'Channels' }).getByRole('button', { name: 'Add…' }).click();
  await ben.page.getByLabel('Name').fill('private');
  await ben.page.getByLabel('Format').selectOption('slack');
  await ben.page.getByLabel('Address').fill('https://chat.example/hooks/secret');
  await ben.page.context().clearCookies();
  await ben.page.getByRole('button', { name: 'Save' }).click();
  await ben.page.getByRole('button', { name: 'Log in', exact: true }).waitFor();
  await logIn(ben, 'ben');
  await ben.page.getByRole('region', { name: 'Channels' }).waitFor({ state: 'attached' });
  expect(await ben.page.locator('dialog[open]').count()).toBe(0);
  const complaints = [...anna.complaints, ...ben.complaints];
  expect(complaints.filter((text) => !/401|403/.test(text))).toEqual([]);
});

it('programs send their token, and nobody gets data without one', async () => {
  const call = (headers: Record<string, string>): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const ca = readFileSync(join(access, 'admin/ca.crt'));
      const watch = encodeURIComponent(JSON.stringify([['AdminService/ListQueues', {}]]));
      const options = { ca, headers, servername: 'server.lts.internal' };
      get(`${suite.consoleUrl}events?watch=${watch}`, options, (response) => {
        response.destroy();
        resolve(response.statusCode);
      }).once('error', reject);
    });
  expect(await call({})).toBe(401);
  expect(await call({ authorization: 'Bearer a.b.c' })).toBe(401);
  expect(await call({ authorization: `Bearer ${tokenOf('reader')}` })).toBe(200);
});
