import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClientMetadata } from 'oidc-provider';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type RunningStandalone, startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { type IdentityProvider, startIdentityProvider } from '../../kit/identity-provider.ts';
import { editKeyFiles } from '../../kit/key-file.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { sized } from '../../kit/sized.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-provider-login-'));
const access = join(folder, 'access');
const secret = 'a+b/c=d~ %41$';
/** They make an ID token of 10 kB, and a session that needs two cookies. */
const teams = Array.from({ length: 200 }, (_, at) => `cn=team-${at},ou=groups,dc=example`);
const accounts = {
  u1: { preferred_username: 'anna@example.com', groups: ['on-call', ...teams] },
  u2: { preferred_username: 'ben', groups: ['sales'] },
  u3: { preferred_username: 'admin' },
};
let providers: IdentityProvider[];
let suite: RunningStandalone;
let browser: Browser;
let home: string;

beforeAll(async () => {
  const consoleListen = `127.0.0.1:${await lastingPort()}`;
  home = `https://${consoleListen}/lts/`;
  const clientFor = (name: string): ClientMetadata => ({
    client_id: 'console',
    redirect_uris: [`${home}session/callback/${name}`],
  });
  providers = [
    await startIdentityProvider([{ ...clientFor('staff'), client_secret: secret }], accounts),
    await startIdentityProvider([{ ...clientFor('guests'), token_endpoint_auth_method: 'none' }], accounts),
  ];
  await lts(['access', 'init', '--dir', access]);
  const groups = Object.fromEntries(teams.map((team, at) => [team, `operate:team-${at}`]));
  const shared = {
    clientId: 'console',
    scopes: ['profile', 'groups'],
    nameClaim: 'preferred_username',
    roleMap: { groups: { ...groups, 'on-call': 'read' }, sub: { u3: 'read' } },
  };
  editKeyFiles(access, {
    providers: [
      { ...shared, name: 'staff', issuer: providers[0]?.issuer, clientSecretFile: 'staff.secret' },
      { ...shared, name: 'guests', issuer: providers[1]?.issuer },
    ],
  });
  writeFileSync(join(access, 'gateway/staff.secret'), `${secret}\n`);
  const free = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0' };
  const flags = { ...free, consoleListen, basePath: '/lts/', dataDir: join(folder, 'data'), access };
  suite = await startStandalone(loadSettings(standaloneSettings, { flags, env: {} }).values, { log: silentLogger });
  browser = await startBrowser();
});

afterAll(async () => {
  await browser.close();
  await suite.drain();
  for (const provider of providers) await provider.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function begin(page: Page, path: string, provider = 'staff'): Promise<void> {
  await page.goto(home + path);
  await page.getByRole('link', { name: `Log in with ${provider}` }).click();
  await page.getByLabel('User').waitFor();
}

async function finish(page: Page, user: string): Promise<void> {
  await page.getByLabel('User').fill(user);
  await page.getByRole('button', { name: 'Continue' }).click();
}

it('a person of many groups logs in through a provider in two tabs, with the mapped roles, and logs out', async () => {
  const { page, context, complaints } = await openPage(browser);
  const second = await context.newPage();
  await begin(page, 'groups?text=demo');
  await begin(second, 'settings');
  const pending = (await context.cookies(home)).map(({ sameSite, httpOnly, secure }) => [sameSite, httpOnly, secure]);
  expect(pending).toEqual([1, 2].map(() => ['Lax', true, true]));

  await finish(page, 'u1');
  await page.waitForURL(`${home}groups?text=demo`);
  await page.goto(`${home}groups`);
  expect(await page.getByRole('button', { name: 'Pause' }).first().getAttribute('aria-disabled')).toBe('true');
  await finish(second, 'u1');
  await second.getByRole('cell', { name: 'this one' }).waitFor();
  expect(await second.getByRole('table', { name: 'Sessions' }).getByText('staff/anna@example.com').count()).toBe(2);
  expect(await second.getByRole('button', { name: 'Change password' }).getAttribute('title')).toContain('with staff');
  const cookies = (await context.cookies(home)).map(({ name, sameSite }) => `${name} ${sameSite}`);
  expect(cookies.toSorted()).toEqual(['__Secure-lts Strict', '__Secure-lts-1 Strict']);

  await page.getByLabel('Settings').click();
  await page.getByRole('button', { name: 'Log out staff/anna@example.com' }).click();
  await page.getByRole('link', { name: 'Log in with staff' }).waitFor();
  expect(await context.cookies(home)).toEqual([]);
  const audit = await lts([
    'audit',
    'list',
    '--target',
    suite.address,
    '--access',
    join(access, 'admin'),
    '-o',
    'json',
  ]);
  const rows = JSON.parse(audit.out) as { method: string; caller: string }[];
  expect(rows.map(({ method, caller }) => `${method} ${caller}`)).toEqual(
    ['EndSession', 'LogIn', 'LogIn'].map((method) => `${method} staff/anna@example.com`),
  );
  expect(audit.out).not.toContain('eyJ');
  expect(complaints.filter((text) => !/40[14]/.test(text))).toEqual([]);
});

it.runIf(sized(0, 1))(
  'a client without a secret works, roles can follow sub, and the way back stays in the console',
  async () => {
    const { page } = await openPage(browser);
    await page.goto(`${home}session/start?provider=guests&next=${encodeURIComponent(`${providers[0]?.issuer}/jwks`)}`);
    await finish(page, 'u3');
    await page.getByLabel('Settings').click();
    await page.getByRole('button', { name: 'Log out guests/admin' }).waitFor();
    expect(page.url()).toBe(home);
  },
);

it.runIf(sized(0, 1))('the login page says why a login has failed', async () => {
  const { page, context } = await openPage(browser);
  const says = (text: string): Promise<void> => page.getByRole('alert').getByText(text).waitFor();
  await begin(page, '');
  await finish(page, 'mallory');
  await says('access_denied: mallory is not assigned');
  await begin(page, '');
  await finish(page, 'u2');
  await says('staff/ben may not log in: its token has no role: the claim groups gives none');

  await context.clearCookies();
  await begin(page, '');
  // As in a browser that was lured to the end of the login of somebody else.
  await context.clearCookies({ domain: '127.0.0.1' });
  await finish(page, 'u1');
  await says('begun in another browser');

  // As if one provider had passed the browser on to the other, to get hold of its code.
  const started = await context.request.get(`${home}session/start?provider=guests`, { maxRedirects: 0 });
  const state = new URL(started.headers()['location'] ?? '').searchParams.get('state');
  await page.goto(`${home}session/callback/staff?code=c&state=${state}`);
  await says('begun in another browser');

  await context.clearCookies();
  writeFileSync(join(access, 'gateway/staff.secret'), 'expired');
  await begin(page, '');
  await finish(page, 'u1');
  await says('invalid_client');
  expect(await context.cookies(home)).toEqual([]);
});
