import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'csv-parse/sync';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { startNoticeReceiver } from '../../kit/channels/notice-receiver.ts';
import { eventually } from '../../kit/eventually.ts';
import { sized } from '../../kit/sized.ts';
import { openPage, startBrowser, type WatchedPage } from '../../harness/console/browser.ts';
import { choose } from '../../harness/console/desk.ts';
import { type ConsoleCluster, startSampleCluster } from '../../harness/console/clusters.ts';

/** Maximum compressed size of a page's first load. */
const maxFirstLoadBytes = 60 * 1024;

let cluster: ConsoleCluster;
let browser: Browser;
let tab: WatchedPage;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([startSampleCluster(), startBrowser()]);
  tab = await openPage(browser);
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

/** Waits until the page contains all these texts. */
async function shows(...texts: string[]): Promise<void> {
  for (const text of texts) await tab.page.getByText(text).first().waitFor();
}

const idOf = async (group: string, task: string): Promise<string> =>
  (await cluster.client.get({ node_group: group, task_id: task })).instance_id;

describe('the console', () => {
  it('says on its first page what is wrong, why, and what has failed', async () => {
    await tab.page.goto(cluster.url);
    await shows(
      'No worker can run the next job of group billing; 1 ready',
      'no worker of group billing is connected',
      'sales-report',
      'cannot read table',
    );
    // As a text, because the types of browsers are not known here.
    const loaded = await tab.page.evaluate<number>(
      `performance.getEntriesByType('resource').filter(({ name }) => name.includes('/assets/'))
        .reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0)`,
    );
    expect(loaded).toBeGreaterThan(10_000);
    expect(loaded).toBeLessThan(maxFirstLoadBytes);
  });

  it('shows the run that absorbed a duplicate at the address of that duplicate', async () => {
    const job = { task_id: 'clicked-twice', node_group: 'shop', delay: '1h' };
    const first = await cluster.client.submit(job);
    await tab.page.goto(`${cluster.url}runs/${(await cluster.client.submit(job)).instance_id}`);
    await shows('clicked-twice');
    expect(await tab.page.locator('body').textContent()).toContain(first.instance_id);
    await cluster.client.cancel(first);
  });

  it.each([
    ['runs', /^runs-/],
    ['failures', /^failures-/],
    ['types', /^types-/],
  ])('names the scripts of the list %s in its document, so that they load at once', async (path, script) => {
    const document = await (await fetch(cluster.url + path)).text();
    const preloaded = Array.from(document.matchAll(/"modulepreload" href="\.\/assets\/([^"]+)/g), ([, name]) => name);
    expect(preloaded).toContainEqual(expect.stringMatching(script));
  });

  it.each([
    ['runs?state=failed&group=shop', ['credit-note/8808', 'has no field']],
    ['runs?task=nothing-like-this', ['Nothing fits the filter', 'Everything that is stored was searched.']],
    ['schedules', ['sales-report', 'every day at 06:30']],
    // Tomorrow, because the next 24 hours lack a daily schedule in the quarter of an hour in which it has fired.
    ['schedules?view=day&day=1', ['fires of all schedules', 'nightly-crm-sync']],
    ['schedules/reports/sales-report?tab=versions', ['Next times', 'Run now', 'Versions', 'As it was made']],
    ['schedules/reports/sales-report/edit', ['every day at 06:30', 'Next times']],
    ['schedules/warehouse/restock?tab=definition', ['find-missing', 'worth > 10000', 'any end']],
    ['failures', ['cannot read table', 'Earliest failure shown']],
    ['types', ['invoice/render', 'mail/send']],
    ['types/reports/=report%2Fsales?range=24h', ['Why runs failed', 'Last runs']],
    ['groups', ['warehouse', 'No worker is connected']],
    ['nodes', ['reports-1', 'JobTrackers']],
    ['audit?target=sales-report', ['ran schedule sales-report of group reports by hand', 'scheduled time', 'Before']],
    ['new?when=cron', ['every day at 03:00', 'Next times']],
    ['settings', ['Nobody has to log in here', 'lts access init']],
  ])('has the page %s', async (path, texts) => {
    await tab.page.goto(cluster.url + path);
    await shows(...texts);
    expect(await tab.page.title()).toContain('· LTS');
  });

  it.runIf(sized(false, true))('silences a problem, ends the silence, and makes a channel and tests it', async () => {
    const { page } = tab;
    const receiver = await startNoticeReceiver('webhook');
    onTestFinished(() => receiver.stop());
    const confirm = (name: string): Promise<void> => page.getByRole('dialog').getByRole('button', { name }).click();
    await page.goto(`${cluster.url}alerts`);
    // In the first seconds of the cluster, the same group has the problem BACKLOG_OLD instead.
    const problem = page.getByRole('listitem').filter({ hasText: 'No worker can run the next job of group billing' });
    await problem.getByRole('button', { name: 'Silence' }).click();
    await page.getByLabel('Reason').fill('moving <b>house');
    await confirm('Silence');
    await problem.getByText('silenced until').waitFor();
    await choose(page.getByRole('row', { name: /NO_WORKER billing .* moving <b>house/ }), 'End now');
    await confirm('End now');
    await problem.getByRole('button', { name: 'Silence' }).waitFor();

    await page.getByRole('region', { name: 'Channels' }).getByRole('button', { name: 'Add' }).click();
    await page.getByLabel('Name').fill('ops');
    await page.getByLabel('Format').selectOption('webhook');
    await page.getByLabel('Address').fill(receiver.url);
    await page.getByLabel('Send the built-in problems').uncheck();
    await confirm('Save');
    await page.getByRole('row', { name: /^ops/ }).getByRole('button', { name: 'Send a test' }).click();
    await shows('The test notice was delivered to ops.', `${new URL(receiver.url).origin}/(hidden)`);
    expect(receiver.accepted.map(({ json }) => String(json.status))).toEqual(['firing', 'resolved']);
  });

  it('shows why a run waits, and how the shards of another one ended', async () => {
    await tab.page.goto(`${cluster.url}runs/${await idOf('billing', 'year-end-closing')}`);
    await shows('No worker is connected', '"accounts": "all"');
    await tab.page.getByText('4bf92f3577b34da6a3ce929d0e0e4736', { exact: true }).waitFor();
    await tab.page.goto(`${cluster.url}runs/${await idOf('warehouse', 'count-again')}`);
    await shows('0 · Lisbon', 'scanner 4 does not answer', 'Run again');
    expect(await tab.page.getByText('Failed for good').count()).toBe(1);
  });

  it('is enough, with the keyboard alone, to find out why a report failed and to run it again', async () => {
    const { page } = tab;
    await page.goto(cluster.url);
    await shows('Open failures');
    await page.keyboard.press('Control+k');
    await page.keyboard.type('sales-rep');
    await page.getByRole('option', { name: /sales-report.* schedule · reports/ }).waitFor();
    await page.keyboard.press('Enter');
    await page.waitForURL(/schedules.*sales-report/);
    await shows('Last runs', 'cannot read table');
    await page.keyboard.press('j');
    await page.keyboard.press('Enter');
    await shows('connect ECONNREFUSED 10.0.4.12:5432', 'reading orders of yesterday');
    const focused = (): Promise<string> =>
      page.evaluate(`document.activeElement.matches('button') ? document.activeElement.textContent : ''`);
    while (!(await focused()).includes('Run again')) await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await shows('Only what failed');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await shows('The job starts again.');
    await page.getByRole('link', { name: 'Open the run' }).first().press('Enter');
    const newest = await eventually(async () => page.url().endsWith(await idOf('reports', 'sales-report')));
    expect(newest).toBe(true);
  });

  it('shows which step of a workflow failed, and goes on when somebody has done its work', async () => {
    const { page } = tab;
    const before = await idOf('warehouse', 'restock-by-hand');
    await page.goto(`${cluster.url}runs/${before}`);
    await shows('supplier Norte answered 503');
    const steps = page.getByRole('list', { name: 'Steps' }).getByRole('listitem');
    expect(await steps.filter({ hasText: 'Does not run' }).allTextContents()).toEqual([
      expect.stringMatching(/^ask-manager.*after find-missing \(worth > 10000\)/),
      expect.stringMatching(/^update-stock.*after order/),
    ]);
    await steps.getByRole('button', { name: /update-stock/ }).click();
    await page.getByRole('dialog', { name: 'update-stock' }).getByText('cleanup').waitFor();
    await page.keyboard.press('Escape');
    await choose(page, 'Mark as succeeded and go on', 'Repair the step');
    const question = page.getByRole('dialog', { name: 'Mark order as succeeded?' });
    await question.getByText('These 2 steps run').waitFor();
    await question.getByText('kept 3 steps').waitFor();
    expect(await question.locator('.names li').allTextContents()).toEqual(['update-stock', 'remove-drafts']);
    await question.getByRole('button', { name: 'Mark as succeeded' }).click();
    await shows('The job starts again.');
    await page.getByRole('link', { name: 'Open the run' }).last().click();
    await steps.filter({ hasText: /order.*Counts as succeeded/ }).waitFor();
    await steps.filter({ hasText: /update-stock.*Succeeded/ }).waitFor();
    expect(await idOf('warehouse', 'restock-by-hand')).not.toBe(before);
    await steps.getByRole('link', { name: /find-missing/ }).click();
    await shows('Part of');
  });

  it.runIf(sized(false, true))('decides about a failed step while its workflow waits for that', async () => {
    const { page } = tab;
    const steps = [
      { name: 'order', job: { type: 'supplier/order' } },
      { name: 'unpack', job: { type: 'cleanup' }, after: [{ step: 'order' }] },
    ];
    const workflow = { steps, on_failure: 'FAILURE_ACTION_HOLD' } as const;
    await cluster.client.submit({ task_id: 'asks', node_group: 'warehouse', workflow });
    await page.goto(`${cluster.url}runs/${await idOf('warehouse', 'asks')}`);
    await shows('The workflow waits until somebody decides');
    await page.getByRole('button', { name: 'Hold' }).click();
    await shows('On hold: no further step begins');
    await choose(page, 'Mark as succeeded and go on', 'Repair the step');
    const question = page.getByRole('dialog', { name: 'Mark order as succeeded?' });
    await question.getByText('unpack').waitFor();
    await question.getByRole('button', { name: 'Mark as succeeded' }).click();
    await page
      .getByRole('listitem')
      .filter({ hasText: /order.*Counts as succeeded/ })
      .waitFor();
    await page.getByRole('button', { name: 'Release' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Release' }).click();
    await shows('removed 12 files');
    expect(await idOf('warehouse', 'asks')).toBe(new URL(page.url()).pathname.split('/').at(-1));
  });

  it('makes a workflow from nothing, and shows a circle before it is submitted', async () => {
    const { page } = tab;
    await page.goto(`${cluster.url}new`);
    await page.locator('[name=task_id]').fill('clean-all');
    await page.locator('[name=node_group]').fill('shop');
    await page.getByText('A workflow').click();
    for (const name of ['first', 'second']) {
      await page.getByRole('button', { name: 'Add a step' }).click();
      await page.locator('.step-form [name$=name]').fill(name);
      await page.locator('.step-form [name$=".type"]').fill('cleanup');
    }
    await page.getByRole('button', { name: /^first/ }).click();
    await page.getByText('Order and conditions').click();
    await page.getByLabel('Add a step before it').selectOption('second');
    await shows('These steps wait for each other: first → second → first');
    await page.getByRole('button', { name: 'Does not wait for second' }).click();
    await page.getByRole('button', { name: 'Submit' }).click();
    await page
      .getByRole('link', { name: /second.*Succeeded/ })
      .first()
      .waitFor();
    const { job } = await cluster.client.get({ node_group: 'shop', task_id: 'clean-all' });
    expect(job?.workflow?.steps).toMatchObject([{ name: 'first' }, { name: 'second', after: [{ step: 'first' }] }]);
  });

  it.runIf(sized(false, true))('changes a step of a schedule, and nothing that the form does not show', async () => {
    const { page } = tab;
    const stepsOf = async (): Promise<unknown[]> => {
      const which = { node_group: 'warehouse', task_id: 'restock' };
      const response = await page.request.post(`${cluster.url}lts.v1.ScheduleService/GetSchedule`, { data: which });
      const { schedule } = (await response.json()) as { schedule: { job: { workflow: { steps: unknown[] } } } };
      return schedule.job.workflow.steps;
    };
    const before = await stepsOf();
    await page.goto(`${cluster.url}schedules/warehouse/restock/edit`);
    await page.getByRole('button', { name: /^update-stock/ }).click();
    await page.locator('.step-form [name$=".type"]').fill('stock/count');
    await page.getByRole('button', { name: 'Save' }).click();
    await shows('Saved.');
    await page.getByRole('link', { name: 'Definition' }).click();
    await shows('stock/count');
    const changed = { name: 'update-stock', job: { type: 'stock/count' }, after: [{ step: 'order' }] };
    expect(await stepsOf()).toEqual(before.toSpliced(5, 1, changed));
  });

  it('saves what fits a filter as a file for spreadsheets', async () => {
    await tab.page.goto(`${cluster.url}runs?state=failed&group=reports`);
    await shows('cannot read table');
    const coming = tab.page.waitForEvent('download');
    await choose(tab.page, 'Save as CSV');
    const file = await coming;
    expect(file.suggestedFilename()).toBe('runs.csv');
    const rows = parse(readFileSync(await file.path(), 'utf8'), { bom: true, columns: true }) as object[];
    const where = { node_group: 'reports', task_tracker: 'reports-1', time_zone: 'UTC' };
    const failed = { ...where, state: 'FAILED', message: expect.stringContaining('cannot read table') };
    expect(rows).toContainEqual(expect.objectContaining({ ...failed, task_id: 'sales-report' }));
  });

  it('makes a schedule from nothing', async () => {
    const { page } = tab;
    await page.goto(`${cluster.url}new`);
    await page.locator('[name=task_id]').fill('heartbeat');
    await page.locator('[name=node_group]').fill('shop');
    await page.getByText('Title and description').click();
    await page.locator('[name=title]').fill('心跳 <b>');
    await page.locator('[name=description]').fill('Owner: on call');
    await page.locator('[name=type]').fill('cleanup');
    await page.getByText('By a cron expression').click();
    await page.getByRole('button', { name: 'every 5 minutes' }).click();
    await page.getByRole('button', { name: 'Submit' }).click();
    await shows('The schedule is accepted.', 'Next times', '*/5 * * * *', '心跳 <b>', 'Owner: on call');
    await choose(page, 'Suspend');
    await page.getByRole('dialog').getByRole('button', { name: 'Suspend' }).click();
    await shows('heartbeat is suspended.');
    await page.getByRole('button', { name: 'Resume' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Resume' }).click();
    await shows('heartbeat fires again.');
    await choose(page, 'Run a period');
    const yesterday = new Date(systemClock.now() - 86_400_000).toISOString().slice(0, 10);
    await page.locator('[name=from]').fill(`${yesterday}T09:00`);
    await page.locator('[name=to]').fill(`${yesterday}T10:00`);
    await shows('12 would run');
    await page.getByRole('button', { name: 'Run them' }).click();
    await shows('12 times run now.');
    await expect.poll(() => page.getByRole('dialog').count(), { timeout: 180_000 }).toBe(0);
    await page.goto(`${cluster.url}schedules`);
    await shows('心跳 <b>');
  });

  it.runIf(sized(false, true))(
    'runs failed jobs of a cause again, and shows everyone with the address what became of them',
    async () => {
      const { page } = tab;
      await page.goto(`${cluster.url}failures?group=shop&type=credit-note/render`);
      await page.getByRole('button', { name: 'Run again…' }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Run again' }).click();
      await shows('template "credit-note" has no field', 'Failed again');
      const failed = page.getByRole('link', { name: /^Failed again [1-9]/ });
      await failed.click();
      await page.locator('[data-row]', { hasText: 'credit-note/' }).first().waitFor();
      await page.waitForURL(/done=1/);
      const rows = await page.locator('[data-row]').count();
      expect(await failed.textContent()).toBe(`Failed again ${rows}`);
      await shows(`${rows} of ${rows} have ended`);

      const other = await openPage(browser);
      await other.page.goto(page.url());
      await other.page.getByText(`${rows} of ${rows} have ended`).waitFor();
      expect(await other.page.locator('[data-row]').count()).toBe(rows);
      await other.context.close();
      await page.getByRole('link', { name: 'The failed runs' }).click();
      await shows('Any cause', 'Cause: Error: template "credit-note"');
    },
  );

  it('cancels what waits and what is ready in one go', async () => {
    const { page } = tab;
    const job = { node_group: 'billing', type: 'dunning' };
    await cluster.client.submitMany([
      { ...job, task_id: 'now' },
      { ...job, task_id: 'later', trigger_time: systemClock.now() + 3_600_000 },
    ]);
    await page.goto(`${cluster.url}runs?group=billing&type=dunning`);
    await page.getByRole('button', { name: 'Cancel all that fit the filter' }).click();
    await page.getByRole('checkbox', { name: 'Waiting 1' }).click();
    await page.getByRole('button', { name: 'Cancel the run' }).waitFor();
    await page.getByRole('checkbox', { name: 'Waiting 1' }).click();
    await page.getByRole('checkbox', { name: 'Run no handler that cleans up' }).check();
    const sent = page.waitForRequest((request) => request.url().endsWith('/CancelJobs'));
    await page.getByRole('button', { name: 'Cancel 2 runs' }).click();
    expect((await sent).postDataJSON()).toMatchObject({ skip_handlers: true });
    await shows('2 runs cancelled.');
    const { instances } = await cluster.client.list({ node_group: 'billing', type: 'dunning' });
    expect(instances.map(({ state }) => state)).toEqual(['INSTANCE_STATE_CANCELLED', 'INSTANCE_STATE_CANCELLED']);
  });

  it('cancels everything that fits a filter, after it has said what that is', async () => {
    const { page } = tab;
    await page.goto(`${cluster.url}runs?state=waiting&group=mail&type=mail/remind`);
    await page.getByRole('button', { name: 'Cancel all that fit the filter' }).click();
    await page.getByRole('dialog').getByText('reminder/441').waitFor();
    await page.getByRole('button', { name: 'Cancel the run' }).click();
    await shows('1 run cancelled.', 'Nothing fits the filter');
    expect(await page.evaluate('document.activeElement.textContent')).toBe('Cancel all that fit the filter…');
    expect(await cluster.client.get({ node_group: 'mail', task_id: 'reminder/441' })).toMatchObject({
      state: 'INSTANCE_STATE_CANCELLED',
    });
  });

  it('needs neither Temporal nor getOrInsert, which not all browsers have', () => {
    const scripts = globSync(join(packageRoot, 'dist/services/console/web/assets/*.js'));
    expect(scripts).not.toEqual([]);
    expect(scripts.filter((path) => /\bTemporal\b|\.getOrInsert/.test(readFileSync(path, 'utf8')))).toEqual([]);
  });

  it('has caused no error and no complaint of the browser', () => {
    expect(tab.complaints).toEqual([]);
  });
});
