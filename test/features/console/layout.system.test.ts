/** The grid with its panel and tabs, the waterfall of a durable run, labels in place of sentences, and sorted lists. */
import type { Locator } from 'playwright-core';
import { beforeAll, expect, it } from 'vitest';
import { durable, type Runner } from '../../../services/task-tracker/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { post } from '../../bench/console/start-console.ts';
import { button, confirm, focused } from '../../harness/console/desk.ts';
import { desk, open, page, shows, suite, useDeskPage, yearly } from '../../harness/console/desk-page.ts';
import { faultsOf } from '../../harness/console/page-faults.ts';
import { eventually } from '../../kit/eventually.ts';

useDeskPage();

const boxOf = async (place: Locator): Promise<{ x: number; y: number; width: number; height: number }> =>
  (await place.boundingBox()) ?? { x: NaN, y: NaN, width: NaN, height: NaN };
const faults = (): Promise<unknown[]> => faultsOf({ page, context: page.context(), complaints: [] });
const rowNames = (): Promise<string[]> => page.locator('[data-row] a.main').allTextContents();
const startsWithRows = (...names: string[]): Promise<unknown> =>
  eventually(async () => (await rowNames()).slice(0, names.length).join() === names.join());

beforeAll(async () => {
  const runners: Record<string, Runner> = {
    export: ({ log }) => log.info('exported 7 rows'),
    load: ({ log }) => {
      log.info('opening the table');
      throw new Error('table is locked');
    },
    order: durable(async ({ step, waitFor }) => {
      await step('charge', () => 'ch_1');
      return (await waitFor('packing', ['packed']))?.value;
    }),
  };
  await suite.startWorker('etl', { nodeGroup: 'etl', runners });
  const steps = [
    { name: 'export', job: { type: 'export' } },
    { name: 'load', job: { type: 'load' }, after: 'export' },
  ];
  const schedule = { node_group: 'etl', cron_expression: '@never', time_zone: 'UTC' };
  await suite.submit('invoices', { ...schedule, data_period: { unit: 'MONTH' }, workflow: { steps } });
  await suite.lts(...'schedule trigger --group etl --task-id invoices --period 2025-01..2025-02'.split(' '));
  await eventually(
    async () => (await suite.client.list({ task_id: 'invoices', states: ['FAILED'] })).instances.length === 2,
  );
});

it('the grid fills the page, tells states apart without colour, and opens the log of a step beside it', async () => {
  await open('schedules/etl/invoices');
  const [good, bad] = [/^export, 2025-01: Succeeded/, /^load, 2025-01: Failed/].map((name) =>
    page.getByRole('link', { name }),
  ) as [Locator, Locator];
  await bad.waitFor();
  const { width } = await boxOf(page.getByRole('table', { name: 'Periods' }));
  expect(width).toBeGreaterThan(0.95 * (await boxOf(page.locator('.page-head'))).width);
  expect(await good.locator('svg').innerHTML()).not.toBe(await bad.locator('svg').innerHTML());
  const [light = 0, dark = 0] = await page.evaluate<number[]>(
    `['export', 'load'].map((step) => getComputedStyle(document.querySelector('a[title^="' + step + ',"]'))
      .backgroundColor.match(/\\d+/g).reduce((sum, part) => sum + Number(part), 0))`,
  );
  expect(light).toBeGreaterThan(2 * dark);

  await page.getByRole('link', { name: /^2025-01: / }).press('ArrowDown');
  await page.keyboard.press('Enter');
  const panel = page.getByRole('complementary', { name: 'Log' });
  await panel.getByText('exported 7 rows').waitFor();
  await bad.click();
  await panel.getByText('opening the table').waitFor();
  await page.reload();
  await panel.getByLabel('Find').fill('opening');
  await panel.getByText('opening the table').waitFor();
  expect(await faults()).toEqual([]);
  await page.keyboard.press('Escape');
  await panel.waitFor({ state: 'detached' });
  expect(await focused(page)).toMatch(/^load, 2025-01/);
  expect(page.url()).toBe(`${desk.url}schedules/etl/invoices`);
});

it('a durable run opens with its steps on one axis, and the waiting row sends the signal', async () => {
  const id = await suite.submit('order-17', { node_group: 'etl', type: 'order' });
  await open(`runs/${id}`);
  const rows = page.getByRole('list', { name: 'Steps' }).getByRole('listitem');
  const send = button(rows.filter({ hasText: 'packing' }), 'Send the signal packed…');
  await Promise.all([send.waitFor(), shows('Went to sleep')]);
  expect((await page.locator('main h2').allTextContents()).slice(0, 2)).toEqual(['Steps', '1 attempt']);
  expect(await page.locator('.axis').count()).toBe(1);
  expect(await rows.locator('> span > .icon').count()).toBe(2);
  expect(await page.locator('main .primary').allTextContents()).toEqual(['Send the signal packed…']);
  expect(await faults()).toEqual([]);
  await send.click();
  await page.getByRole('dialog').getByRole('textbox').fill('box 3');
  await confirm(page, 'packed', 'Send');
  expect((await suite.ended(id)).message).toBe('box 3');
});

it('settings and waits are labels with values, and defaults are hidden', async () => {
  const settings = {
    max_retry_times: 1,
    retry_policy: { delay: 3_000_000 },
    execution_timeout: 300_000,
    priority: 100,
  };
  await open(`runs/${await suite.submit('backoff', { node_group: 'etl', type: 'load', ...settings })}`);
  await Promise.all([shows('Waits for its retry'), shows('Job settings')]);
  expect(await page.locator('.causes').textContent()).toMatch(/^Waits for its retryUntil [^(]+ \(in \d+ min\)$/);
  expect(await page.locator('.job-view > :last-child :is(dt, dd)').allTextContents()).toEqual([
    'Retries',
    '1 (as submitted)',
    'Retry delay',
    '50 min (as submitted)',
    'Time limit',
    '5 min (as submitted)',
  ]);
  await suite.submit('plain', { ...yearly, type: 'nothing' });
  await open('schedules/shop/plain');
  await page.getByRole('link', { name: 'Definition' }).click();
  await shows('Defaults');
  expect(await page.locator('.job-view dt').count()).toBe(0);
});

it('a bulk dialog names the periods of its runs', async () => {
  await open('failures?group=etl');
  await page.getByRole('button', { name: 'Run all failed ones again' }).click();
  await page.locator('dialog .names').waitFor();
  const names = await page.locator('dialog .names li').allTextContents();
  expect(names.toSorted()).toEqual(['invoices 2025-01', 'invoices 2025-02']);
});

it('sorts all schedules and not only the first page, and keeps the order in the address', async () => {
  const tasks = Array.from({ length: 203 }, (_, at) => `task-${at + 1}`);
  // The last one by name fires first.
  const submit = (task: string): Promise<unknown> =>
    suite.client.submit({
      task_id: task,
      node_group: 'many',
      cron_expression: task === 'task-99' ? '* * * * *' : '0 3 29 2 *',
    });
  await Promise.all(tasks.map(submit));
  await suite.client.schedules.suspend({ node_group: 'many', task_id: 'task-98' });
  await open('schedules?group=many');
  await startsWithRows('task-1', 'task-10');
  expect(await rowNames()).not.toContain('task-99');
  await button(page, 'Next').click();
  await startsWithRows('task-99');
  await button(page, 'State').click();
  await startsWithRows('task-98');
  await button(page, 'Task').click();
  await startsWithRows('task-1', 'task-2');
  await button(page, 'Task').click();
  await page.reload();
  await startsWithRows('task-203', 'task-202');
  expect(await page.locator('[aria-sort=descending]').textContent()).toBe('Task');
  await page.getByRole('link', { name: 'Next page' }).click();
  await startsWithRows('task-3', 'task-2', 'task-1');
  await page.setViewportSize({ width: 390, height: 850 });
  await page.getByLabel('Sort by').selectOption({ label: 'Next, ascending' });
  await startsWithRows('task-99');
});

it('sorts all types by their duration, also the one that the first page lacks', async () => {
  const quick = Array.from({ length: 100 }, (_, at) => `quick-${at}`);
  const runners = Object.fromEntries(quick.map((type) => [type, () => 'done']));
  const slow: Runner = ({ job }) => systemClock.sleep(Number(job.extParams.ms));
  await suite.startWorker('kinds', { nodeGroup: 'kinds', runners: { ...runners, slow } });
  const began = systemClock.now();
  await Promise.all(quick.map((type) => suite.run(type, { node_group: 'kinds', type })));
  // However busy the machine is, no quick run has taken more than half of this.
  const ms = String(2 * (systemClock.now() - began));
  await suite.run('slow', { node_group: 'kinds', type: 'slow', ext_params: { ms } });
  await eventually(
    async () =>
      (await post(desk.url, 'StatisticsService/ListTypes', { node_group: 'kinds', page_size: 200 })).match(
        /"succeeded"/g,
      )?.length === 101,
  );
  await open('types?group=kinds');
  await shows('1 more types');
  expect(await rowNames()).not.toContain('slow');
  await button(page, 'Type').click();
  await button(page, 'Type').click();
  await startsWithRows('slow', 'quick-99');
  await button(page, 'Ran').click();
  await page.waitForURL(/sort=-ran/);
  await startsWithRows('slow');
});

it('pauses a group for a chosen time', async () => {
  await suite.client.submit({ task_id: 'later', node_group: 'resting', delay: '1d' });
  await open('groups');
  await button(page.getByRole('row').filter({ hasText: 'resting' }), 'Pause').click();
  await page.getByLabel('Duration').fill('4h');
  const before = systemClock.now();
  await confirm(page, 'Pause resting?', 'Pause');
  await shows('Paused until');
  const until = Number(/"paused_until":"?(\d+)/.exec(await post(desk.url, 'AdminService/ListQueues', {}))?.[1]);
  expect(until - 4 * 3_600_000).toBeGreaterThanOrEqual(before);
  expect(until - 4 * 3_600_000).toBeLessThanOrEqual(systemClock.now());
});
