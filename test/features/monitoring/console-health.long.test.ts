import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { openPage, startBrowser, usualView, type View } from '../../harness/console/browser.ts';
import { type ConsoleCluster, startSampleCluster } from '../../harness/console/clusters.ts';

let browser: Browser;
let cluster: ConsoleCluster;

beforeAll(async () => {
  [browser, cluster] = await Promise.all([startBrowser(), startSampleCluster()]);
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

async function open(path: string, view: Partial<View> = {}): Promise<Page> {
  const { page, context } = await openPage(browser, { ...usualView, ...view });
  onTestFinished(() => context.close());
  await page.goto(cluster.url + path);
  return page;
}

const runOf = async (group: string, task: string): Promise<string> =>
  `runs/${(await cluster.client.get({ node_group: group, task_id: task })).instance_id}`;
const rowOf = (page: Page, text: string | RegExp): Locator => page.locator('[data-row]', { hasText: text });

describe('workflows', () => {
  it('are never plain green with a failed step', async () => {
    const page = await open('runs?task=publish-catalogue&state=succeeded');
    await rowOf(page, '1 step failed, 2 did not run').first().getByRole('link').first().click();
    await page.getByRole('heading', { name: /Succeeded.*1 step failed, 2 did not run/ }).waitFor();
    await page.locator('.failed-step', { hasText: '3 articles have no price' }).waitFor();
    expect(await page.locator('h1 .state-succeeded').count()).toBe(0);
    await page.goto(`${cluster.url}schedules`);
    await rowOf(page, 'publish-catalogue').locator('.state-cell .state-partly').waitFor();
    expect(await rowOf(page, 'publish-catalogue').locator('.state-succeeded').count()).toBe(0);
  });

  it('are named as waiting for a person, in lists and on their page', async () => {
    const page = await open('');
    await rowOf(page, 'refund/5120').getByText('Needs a person').waitFor();
    await page.goto(`${cluster.url}runs?state=running`);
    await rowOf(page, /Needs a person.*refund\/5120/)
      .getByRole('link')
      .first()
      .click();
    await page.getByRole('heading', { name: /Needs a person.*refund/ }).waitFor();
    expect(await page.locator('h1').textContent()).not.toContain('Running');
  });

  it('have their steps on a timeline, and their logs in one place, also from other groups', async () => {
    const page = await open(await runOf('warehouse', 'restock-by-hand'));
    const steps = page.getByRole('list', { name: 'Timeline' }).getByRole('listitem');
    await steps.filter({ hasText: /ask-prices.*1 min 10 s/ }).waitFor();
    const [find, prices] = await Promise.all(
      ['find-missing', 'ask-prices'].map((name) => steps.filter({ hasText: name }).locator('.bar').boundingBox()),
    );
    expect(prices?.x).toBeCloseTo((find?.x ?? 0) + (find?.width ?? 0), -1);
    expect((prices?.width ?? 0) / (find?.width ?? 1)).toBeCloseTo(70 / 45, 1);
    const lines = page.getByRole('log').locator('.line');
    await lines.filter({ hasText: /write-suppliers.*250 2.0.0 Ok/ }).waitFor();
    expect(await lines.first().textContent()).toMatch(/find-missing.*below their minimum/);
    await page.getByRole('combobox', { name: 'Step' }).selectOption('order');
    await eventually(async () => (await lines.count()) === 1);
    expect(await lines.textContent()).toContain('sending the order to Norte');
  });

  it.each([1440, 1024])('fit five columns into %i pixels', async (width) => {
    const steps = ['a', 'b', 'c', 'd', 'e'].map((name, i, all) => ({
      name,
      job: { type: 'echo' },
      after: all
        .slice(0, i)
        .slice(-1)
        .map((step) => ({ step })),
    }));
    const { instance_id: id } = await cluster.client.run({ task_id: 'wide', node_group: 'shop', workflow: { steps } });
    const page = await open(`runs/${id}`, { width });
    await page.locator('.drawn li').first().waitFor();
    await eventually(() =>
      page.evaluate(
        `(({ scrollWidth, clientWidth }) => scrollWidth <= clientWidth)(document.querySelector('.drawing'))`,
      ),
    );
    const last = await page.locator('.drawn li').last().boundingBox();
    expect((last?.x ?? width) + (last?.width ?? 0)).toBeLessThan(width);
  });
});

describe('schedules', () => {
  it('are filtered by failing, and follow their runs without a reload', async () => {
    const mood = { node_group: 'demo', task_id: 'moody' };
    await cluster.client.submit({ ...mood, type: 'fail-for-good', cron_expression: '* * * * * ?' });
    const page = await open('schedules?state=failing');
    await rowOf(page, /Failing.*moody/).waitFor();
    expect(await page.locator('[data-row] a.main').allTextContents()).toEqual([
      'moody',
      'load-orders',
      'compare-prices',
      'sales-report',
      'publish-catalogue',
    ]);
    const list = await open('schedules?group=demo');
    await rowOf(list, /Failing.*moody/).waitFor();
    await cluster.client.schedules.update({ ...mood, type: 'echo' });
    await rowOf(list, /Active.*moody/)
      .locator('.state-cell .state-succeeded')
      .waitFor();
    await rowOf(page, 'moody').waitFor({ state: 'detached' });
    await cluster.client.schedules.delete(mood);
  });

  it('are not green while their runs cannot be read, and stay red when suspended', async () => {
    const job = { node_group: 'demo', cron_expression: '* * * * * ?' };
    const [good, bad] = [
      { ...job, task_id: 'unread' },
      { ...job, task_id: 'given-up' },
    ] as const;
    await cluster.client.submit({ ...good, type: 'echo' });
    await cluster.client.submit({ ...bad, type: 'fail-for-good' });
    const page = await open('schedules?group=demo');
    await rowOf(page, /Failing.*given-up/).waitFor();
    await cluster.client.schedules.suspend({ node_group: 'demo', task_id: bad.task_id });
    await rowOf(page, /Suspended.*given-up/)
      .locator('.state-cell .state-failed')
      .waitFor();
    await rowOf(page, 'unread').locator('.state-cell .state-succeeded').waitFor();
    await page.route(/ListInstances/, (route) => route.fulfill({ status: 500 }));
    await rowOf(page, 'unread').locator('.state-cell .state-waiting').waitFor();
    expect(await page.locator('.state-cell .state-succeeded').count()).toBe(0);
    for (const { task_id: task } of [good, bad])
      await cluster.client.schedules.delete({ node_group: 'demo', task_id: task });
  });

  it.each([1440, 1024, 390])('are all in words, and nothing is cut at %i pixels', async (width) => {
    const page = await open('schedules', { width });
    await page.getByText('at 09:00, only on Tuesday and Thursday').waitFor();
    await rowOf(page, 'compare-prices').scrollIntoViewIfNeeded();
    await rowOf(page, /Failing.*compare-prices/).waitFor();
    expect(await page.locator('.schedules .code').count()).toBe(0);
    const cut = `[...document.querySelectorAll('.schedules .cell')].filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => cell.textContent)`;
    expect(await page.evaluate(cut)).toEqual([]);
  });

  it('show what they follow, and what follows them', async () => {
    const page = await open('schedules/finance/collect-payments');
    await page.locator('.facts div', { hasText: 'Then starts' }).getByRole('link', { name: 'book-payments' }).click();
    await page
      .locator('.facts div', { hasText: 'Starts after' })
      .getByRole('link', { name: 'collect-payments' })
      .waitFor();
    expect(await page.getByText('Then starts').count()).toBe(0);
  });
});

it('lists the heaviest cause first, one line for each, with its schedule', async () => {
  const page = await open('failures');
  await rowOf(page, /the key has expired.*compare-prices/).waitFor();
  const counts = (await page.locator('.cause-list li:not(.repaired) .count').allTextContents()).map(Number);
  expect(counts).toEqual(counts.toSorted((a, b) => b - a));
  for (const cause of ['the key has expired', 'no such mailbox', 'scanner 4', 'supplier Norte'])
    expect([cause, await rowOf(page, cause).count()]).toEqual([cause, 1]);
  expect(await rowOf(page, /(shards|steps) failed/).count()).toBe(0);
});

it('has no English sentence of its own on Chinese pages', async () => {
  const page = await open('', { language: 'zh-CN' });
  await page.getByText('没有执行节点能执行分组 billing').waitFor();
  const runs = [runOf('billing', 'year-end-closing'), runOf('shop', 'refund/5120'), runOf('warehouse', 'count-again')];
  const texts: string[] = [];
  for (const path of [
    '',
    'alerts',
    'runs?state=running',
    'runs?group=warehouse',
    'groups',
    ...(await Promise.all(runs)),
  ]) {
    await page.goto(cluster.url + path);
    await page.locator('main :is([data-row], .problems, .causes, .wait)').first().waitFor();
    await eventually(async () => (await page.locator('.loading').count()) === 0);
    texts.push(await page.locator('main').innerText());
  }
  expect(texts.join('\n')).toContain('请为该分组启动一个执行节点');
  expect(texts.join('\n').match(/.*(no worker|\d+ of \d+ (steps|shards)|start one|have ended).*/gi)).toBeNull();
});

describe('the sample', () => {
  it.each([1440, 1024])('has readable steps in the editor at %i pixels', async (width) => {
    const page = await open('schedules/warehouse/restock/edit', { width });
    await page.locator(width === 1440 ? '.drawing' : '.graph .listed').waitFor();
    const name = page.locator('.step-name', { hasText: 'update-stock' });
    const [own, frame] = [await name.boundingBox(), await page.locator('.graph').boundingBox()];
    expect(own?.height).toBeGreaterThan(15);
    expect((own?.x ?? width) + (own?.width ?? 0)).toBeLessThan((frame?.x ?? 0) + (frame?.width ?? 0));
  });

  it('names the schedule of a failed step, and calls no schedule active before its runs are read', async () => {
    const page = await open('failures');
    await rowOf(page, /3 articles have no price.*publish-catalogue/).waitFor();
    await page.route(/ListInstances/, () => undefined);
    await page.goto(`${cluster.url}schedules`);
    expect(await rowOf(page, 'sales-report').locator('.state-cell').textContent()).toBe('Loading…');
  });

  it('names the workflow of an approval on its page and in its question', async () => {
    const page = await open('');
    await page.getByRole('link', { name: /waits for an approval/ }).click();
    await page.locator('.facts').getByRole('link', { name: 'refund/5120 (Damaged canoe)' }).waitFor();
    await page.getByRole('button', { name: 'Approve' }).click();
    expect(await page.locator('dialog h2').textContent()).toBe('Approve refund/5120 (Damaged canoe), step approve?');
  });

  it('says what its numbers and times mean', async () => {
    const page = await open('');
    expect(await rowOf(page, 'refund/5120').textContent()).toMatch(/Accepted \d+ min ago/);
    for (const text of [/\d+ of \d+ slots free/, /known for/, /waiting for the next attempt/])
      await page.getByText(text).first().waitFor();
  });

  it('has the buttons of schedules where they are expected', async () => {
    const page = await open('schedules/reports/sales-report');
    await page.getByRole('button', { name: 'More actions' }).click();
    expect(await page.getByRole('menu').textContent()).toMatch(/EditDuplicateDelete$/);
    await page.goto(`${cluster.url}calendars`);
    expect(await page.locator('.pages [aria-current]').textContent()).toBe('Schedules');
    const phone = await open('schedules', { width: 390 });
    await phone.getByRole('button', { name: 'Suspend all' }).waitFor();
    expect(await phone.locator('.choices a:visible').allTextContents()).toEqual([
      'List',
      'Through the day',
      'Calendars',
      'All',
    ]);
  });

  it('has a key, a rule and a notice', async () => {
    const page = await open('groups');
    await rowOf(page, 'supplier-norte').waitFor();
    await page.goto(`${cluster.url}alerts`);
    await rowOf(page, 'sample-on-call').waitFor();
    expect(await page.locator('.sent-notices [data-row]').first().textContent()).toMatch(/^Sent.*sample-chat/);
  });
});

describe('a phone', () => {
  const phone = { width: 390 };
  /** Taps a control that is large enough for a thumb. With `isLow`, it must be in the lower half of the screen. */
  async function tap(control: Locator, isLow = false): Promise<void> {
    await control.waitFor();
    const { y = 0, height = 0 } = (await control.boundingBox()) ?? {};
    expect(height).toBeGreaterThanOrEqual(40);
    if (isLow) expect(y).toBeGreaterThan(425);
    await control.click();
  }
  const tab = (page: Page, name: string): Locator => page.locator('.tabs').getByText(name).locator('..');

  it('finds a cause and runs its job again', async () => {
    const page = await open('', phone);
    await page.locator('.tabs .nav-count').waitFor();
    expect(await page.locator('.tabs a').allTextContents()).toEqual([
      'Home',
      'Runs',
      expect.stringMatching(/^Failures\d+$/),
      'Groups',
    ]);
    await tap(tab(page, 'Failures'), true);
    expect(await page.locator('[name=group]').isVisible()).toBe(false);
    await tap(page.getByRole('button', { name: 'Filters' }));
    await page.locator('[name=group]').fill('reports');
    await page.keyboard.press('Tab');
    await page.getByRole('link', { name: 'cannot read table' }).click();
    await rowOf(page, 'sales-report').first().locator('a.main').click();
    const line = await page.locator('.line .text', { hasText: 'ECONNREFUSED' }).boundingBox();
    expect(line?.width).toBeGreaterThan(320);
    await tap(page.getByRole('button', { name: 'Run again' }), true);
    await tap(page.getByRole('dialog').getByRole('button', { name: 'Run again' }), true);
    await page.getByText('The job starts again.').waitFor();
  });

  it('pauses a group, and approves a step', async () => {
    const page = await open('', phone);
    await tap(tab(page, 'Groups'), true);
    await tap(rowOf(page, 'finance').getByRole('button', { name: 'Pause' }));
    await tap(page.getByRole('dialog').getByRole('button', { name: 'Pause' }), true);
    await page.getByText('finance is paused.').waitFor();
    await tap(tab(page, 'Home'), true);
    await page.getByRole('link', { name: /waits for an approval/ }).click();
    await tap(page.getByRole('button', { name: 'Approve' }));
    await tap(page.getByRole('dialog').getByRole('button', { name: 'Approve' }), true);
    const refund = { node_group: 'shop', task_id: 'refund/5120' };
    await eventually(async () => (await cluster.client.get(refund)).state === 'INSTANCE_STATE_SUCCEEDED');
    await tap(tab(page, 'More'), true);
    await tap(page.getByRole('link', { name: 'Nodes' }), true);
    await page.getByText('finance-1').waitFor();
    expect(await page.locator('aside').isVisible()).toBe(false);
  });
});
