import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { parse } from 'yaml';
import { Suite } from '../one-process/suite.ts';
import { type EchoServers, startEchoServers } from '../../kit/echo-servers.ts';
import { startBrowser } from './browser.ts';

/** Values for inputs, by their names: a text or a choice, a tick, or the rows of a list or map. */
export type Typed = Readonly<Record<string, string | boolean | readonly (string | readonly [string, string])[]>>;

export type Exported = Record<string, unknown>;

/** A cluster whose group `shop` runs all kinds of jobs, servers for its calls, and a browser. */
export class Desk {
  readonly suite = new Suite();
  browser!: Browser;
  echo!: EchoServers;

  async start(): Promise<void> {
    const { suite } = this;
    [this.browser, this.echo] = await Promise.all([
      startBrowser(),
      startEchoServers(),
      suite.start('sqlite', { hasConsole: true }),
    ]);
    const save = (name: string, text: string): string => {
      writeFileSync(join(suite.folder, name), text, { mode: 0o600 });
      return join(suite.folder, name);
    };
    save('pay.txt', 'a-secret-of-the-shop');
    await suite.startWorker('shop-1', {
      nodeGroup: 'shop',
      tags: ['ssd'],
      resources: { gpu: 2 },
      allow: { programs: ['sh'], targets: ['127.0.0.1'] },
      secrets: save('secrets.yaml', 'pay: { file: pay.txt, targets: [127.0.0.1], programs: [sh] }'),
    });
    await suite.lts('apply', save('calendar.yaml', 'calendars: [{ name: work, rules: [{ days: [SAT-SUN] }] }]'));
  }

  async stop(): Promise<void> {
    await this.browser.close();
    await this.suite.stop();
    this.echo.stop();
  }

  get url(): string {
    return this.suite.consoleUrl;
  }

  /** Returns a schedule as `lts export` prints it. */
  async exported(task: string): Promise<Exported | undefined> {
    const { jobs } = parse(await this.suite.exported()) as { jobs: Exported[] };
    return jobs.find((job) => job['task_id'] === task);
  }
}

export function button(page: Page | Locator, name: string): Locator {
  return page.getByRole('button', { name, exact: true });
}

/** Chooses an entry of a menu. By default that is the first menu of actions in `place`. */
export async function choose(place: Page | Locator, entry: string, menu = 'More actions'): Promise<void> {
  await place.getByRole('button', { name: menu }).first().click();
  await place.getByRole('menuitem', { name: entry }).click();
}

/** Presses a button of the dialog that has this text. */
export function confirm(page: Page, text: string | RegExp, name: string): Promise<void> {
  return button(page.getByRole('dialog').filter({ hasText: text }), name).click();
}

/** Returns the place of an input, after opening its section. */
export async function placeOf(page: Page, name: string): Promise<Locator> {
  const place = page.locator(`[data-path="${name}"]`);
  await place.waitFor({ state: 'attached' });
  const closed = page.locator('details:not([open])', { has: place });
  if ((await closed.count()) > 0) await closed.locator('summary').click();
  return place;
}

/** Fills inputs in the given order. `base` is put before their names. */
export async function fill(page: Page, typed: Typed, base = ''): Promise<void> {
  for (const [name, value] of Object.entries(typed)) {
    const place = await placeOf(page, base + name);
    const kind = /field-(\w+)/.exec((await place.getAttribute('class')) ?? '')?.[1];
    if (typeof value === 'boolean') await place.locator('input').setChecked(value);
    else if (typeof value !== 'string') await fillRows(place, value, kind === 'weekdays');
    else if (kind === 'mode') await place.locator(`[value=${value}]`).check();
    else if (kind === 'choice' || kind === 'step') await place.locator('select').selectOption({ label: value });
    else if (kind === 'code') await replaceCode(place, value);
    else await place.locator('input, textarea').fill(value);
  }
}

async function replaceCode(place: Locator, text: string): Promise<void> {
  const editor = place.locator('.cm-content');
  await editor.press('Control+a');
  await editor.page().keyboard.insertText(text);
}

async function fillRows(
  place: Locator,
  rows: readonly (string | readonly string[])[],
  areDays: boolean,
): Promise<void> {
  const removers = place.locator('.rows > div > button');
  while ((await removers.count()) > 0) await removers.first().click();
  for (const row of rows) {
    if (areDays) {
      await place.getByLabel(row as string).check();
      continue;
    }
    await place.locator('.rows > button').click();
    const cells = place.locator('.rows > div').last().locator('input, textarea');
    for (const [column, text] of [row].flat().entries()) await cells.nth(column).fill(text);
  }
}

/** Returns the name or label of what has the focus. */
export function focused(page: Page): Promise<string> {
  return page.evaluate(`((e) => e.name || e.ariaLabel || e.textContent)(
    document.activeElement.shadowRoot?.activeElement ?? document.activeElement)`);
}
