import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { NewJob } from '../../../services/job-client/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { type ConsoleCluster, startEmptyCluster } from '../../harness/console/clusters.ts';

let cluster: ConsoleCluster;
let browser: Browser;
let page: Page;

const day = 86_400_000;
const later = (task: string, rest: Partial<NewJob> = {}): NewJob => ({
  task_id: task,
  node_group: 'shop',
  trigger_time: systemClock.now() + day,
  ...rest,
});
const schedule = (task: string, group: string, days = 2): NewJob =>
  later(task, {
    node_group: group,
    repeat_interval: day,
    repeat_count: -1,
    trigger_time: systemClock.now() + days * day,
  });

/** Submits more runs than one call of a search reads. */
async function flood(name: string): Promise<void> {
  for (let batch = 0; batch < 21; batch++)
    await cluster.client.submitMany(Array.from({ length: 1_000 }, (_, i) => later(`${name}-${batch}-${i}`)));
}

const link = (name: string): Promise<void> => page.getByRole('link', { name, exact: true }).first().waitFor();
const confirm = (): Promise<void> => page.locator('dialog [type=submit]').click();

/** The task ids that a command lists. */
async function listed(command: string): Promise<string[]> {
  const { out } = await lts([...command.split(' '), '-o', 'json', '--target', cluster.suite.address]);
  return (JSON.parse(out) as { job: NewJob }[]).map(({ job }) => job.task_id).toSorted();
}

beforeAll(async () => {
  [cluster, browser] = await Promise.all([startEmptyCluster({ pingInterval: '10m' }), startBrowser()]);
  ({ page } = await openPage(browser));
  await cluster.client.submitMany([
    later('acme/reminder'),
    later('invoice/7', { node_group: 'mail', payload: '{"customer":"ACME"}' }),
    later('early-bird'),
    schedule('sync/acme', 'shop', 1),
    schedule('acme/news', 'mail'),
    ...Array.from({ length: 1_100 }, (_, i) => schedule(`other-${i}`, 'shop')),
  ]);
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

it('keeps what a search has found, and what is being typed, while very many runs arrive', async () => {
  await page.goto(`${cluster.url}runs?text=BIRD`);
  await link('early-bird');
  const group = page.locator('input[name=group]');
  await group.pressSequentially('sho');
  await flood('other');
  await cluster.client.submit(later('late-bird', { node_group: 'new' }));
  await link('late-bird');
  await link('early-bird');
  await page.locator('option[value=new]').waitFor({ state: 'attached' });
  expect(await group.inputValue()).toBe('sho');
});

it('shows the schedule that fires next on the home page, wherever its name puts it', async () => {
  await page.goto(cluster.url);
  expect(await page.locator('.brief a').first().textContent()).toBe('sync/acme');
  expect(await listed('schedule list --next --limit 1')).toEqual(['sync/acme']);
  expect(await listed('schedule list --overdue')).toEqual([]);
});

it('stops everything of one customer, in groups that others share', async () => {
  await page.goto(cluster.url);
  await page.locator('.search-box').click();
  await page.locator('dialog input').fill('acme');
  await page.getByText('schedules that contain this').click();
  await link('sync/acme');
  await page.getByRole('button', { name: 'Suspend all' }).click();
  await page.getByText('Suspend 2 schedules?').waitFor();
  await confirm();
  await page.getByText('2 schedules suspended.').waitFor();
  expect(await listed('schedule list --state suspended')).toEqual(['acme/news', 'sync/acme']);

  await page.getByRole('link', { name: 'Runs of this search' }).click();
  await link('acme/reminder');
  await page.getByLabel('Also in payloads').check();
  await link('invoice/7');
  await page.getByRole('button', { name: 'Cancel all' }).click();
  await confirm();
  await page.getByText('2 runs cancelled.').waitFor();
  expect(await listed('job list --state cancelled')).toEqual(['acme/reminder', 'invoice/7']);
  await eventually(async () => (await page.locator('[data-row]', { hasText: 'Cancelled' }).count()) === 2);

  await page.getByRole('link', { name: 'Schedules of this search' }).click();
  await page.getByRole('button', { name: 'Resume all' }).click();
  await confirm();
  await page.getByText('2 schedules resumed.').waitFor();
  expect(await listed('schedule list --state active --text acme')).toEqual(['acme/news', 'sync/acme']);
});

it('runs again only the failed runs that contain a text, unless their task has run since', async () => {
  const run = (task: string, type: string): Promise<unknown> =>
    cluster.client.run({ task_id: task, node_group: 'demo', type });
  for (const task of ['zeta/1', 'zeta/2', 'eta/1']) await expect(run(task, 'fail')).rejects.toThrow('FAILED');
  await run('zeta/2', 'echo');
  await page.goto(`${cluster.url}runs?text=zeta&state=failed`);
  await page.locator('.page-head').getByRole('button', { name: 'again' }).click();
  await confirm();
  await page.getByRole('link', { name: 'Open' }).waitFor();
  expect(await listed('job list --group demo --type fail')).toEqual(['eta/1', 'zeta/1', 'zeta/1', 'zeta/2']);
});

it('names what contains a text elsewhere, and leaves it out on request', async () => {
  const tasks = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => `beta/${name}`);
  await cluster.client.submitMany([...tasks, 'notbeta/a'].map((task) => schedule(task, 'mail')));
  await cluster.client.submitMany([later('beta/once'), later('notbeta/once')]);
  const leaveOut = async (button: string, other: string): Promise<void> => {
    await page.getByRole('button', { name: button }).click();
    await page.locator('dialog').getByText(other).waitFor();
    await page.getByLabel('Also 1 whose task does not begin with "Beta/"').uncheck();
    await confirm();
  };
  await page.goto(`${cluster.url}schedules?text=Beta/`);
  await leaveOut('Suspend all', 'notbeta/a');
  await page.getByText('6 schedules suspended.').waitFor();
  expect(await listed('schedule list --state active --text beta/')).toEqual(['notbeta/a']);
  await page.getByRole('link', { name: 'Runs of this search' }).click();
  await leaveOut('Cancel all', 'notbeta/once');
  await page.getByText('1 run cancelled.').waitFor();
  expect(await listed('job list --state waiting --text beta/')).toEqual(['notbeta/once']);
});

it('cancels only the jobs that it has counted', async () => {
  const ping = (task: string): NewJob => later(task, { node_group: 'pings' });
  await cluster.client.submitMany([ping('a'), ping('b')]);
  await page.goto(`${cluster.url}runs?group=pings`);
  await page.getByRole('button', { name: 'Cancel all' }).click();
  await page.getByRole('button', { name: 'Cancel 2 runs' }).waitFor();
  await cluster.client.submit(ping('meanwhile'));
  await confirm();
  await page.getByText('2 runs cancelled.').waitFor();
  expect(await listed('job list --group pings --state waiting')).toEqual(['meanwhile']);
});

it('says that failed jobs have run since, and leads to their later failures', async () => {
  await page.goto(`${cluster.url}runs?task=zeta/2&state=failed`);
  await page.locator('.page-head').getByRole('button', { name: 'again' }).click();
  await page.getByText('may have failed again').waitFor();
  expect(await page.getByRole('link', { name: 'Later failures' }).getAttribute('href')).toMatch(/^failures/);
});

it('tells the user of the command where a text was not found', async () => {
  const { code, err } = await lts(['job', 'list', '--text', 'nowhere', '--target', cluster.suite.address]);
  expect([code, err]).toEqual([0, expect.stringContaining('--payloads looks further')]);
});

it('offers no change of more than 10,000 runs', async () => {
  await page.goto(`${cluster.url}runs?text=other`);
  await page.getByRole('button', { name: 'Cancel all' }).click();
  await page.getByText('More than 10,000 fit.').waitFor();
  expect(await page.locator('dialog').count()).toBe(0);
});
