/** Periods in the command and the console: the grid, the dialog, Home, dismissing and skipping. */
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { type Ended, lts } from '../../kit/lts.ts';
import { sized } from '../../kit/sized.ts';
import { openPage, usualView } from '../../harness/console/browser.ts';
import { choose } from '../../harness/console/desk.ts';
import { desk, nameOf, open, page, shows, suite, useDeskPage, yearly } from '../../harness/console/desk-page.ts';
import { faultsOf } from '../../harness/console/page-faults.ts';

useDeskPage();

const monthly = {
  node_group: 'shop',
  cron_expression: '0 3 1 * *',
  data_period: { unit: 'MONTH' },
  time_zone: 'UTC',
  suspended: true,
} as const;
const stepsWith = (job: object) => ({
  steps: [
    { name: 'charge', job: { type: 'nothing' } },
    { name: 'send', job, after: ['charge'] },
  ],
});
const command = (line: string, task: string): Promise<Ended> =>
  lts([...line.split(' '), '--group', 'shop', '--task-id', task, '--target', suite.address]);
const monthsAgo = (count: number, now = new Date()): string =>
  new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - count)).toISOString().slice(0, 7);
const [first, second, third, fourth] = [6, 5, 4, 3].map((count) => monthsAgo(count));
const succeeded = async (task: string): Promise<string[]> =>
  (await suite.client.list({ ...nameOf(task), states: ['SUCCEEDED'], page_size: 100 })).instances
    .map(({ period }) => period)
    .toSorted();

it('failed months lead from Home to the grid, where they are repaired or dismissed', async () => {
  await suite.submit('bill', { ...monthly, workflow: stepsWith({ wait: { signal: 'never', timeout: 1 } }) });
  await command(`schedule trigger --period ${first}..${third} --wait`, 'bill');
  await suite.client.schedules.update({ ...nameOf('bill'), workflow: stepsWith({ type: 'nothing' }) });
  await open('');
  const line = page
    .getByRole('listitem')
    .filter({ hasText: new RegExp(`bill.*Periods ${first}..${third} did not succeed`) });
  await line.waitFor();
  expect(await page.locator('.needs').innerText()).not.toMatch(/[\da-f]{8}-|[{}]|lts |--/);
  expect((await line.boundingBox())?.height).toBeLessThan(45);
  await line.getByRole('link', { name: 'Repair' }).click();
  await page.getByRole('img', { name: `${fourth}: Missing` }).waitFor();
  for (const width of [390, 1440]) {
    const tab = await openPage(desk.browser, { ...usualView, width });
    onTestFinished(() => tab.page.context().close());
    await tab.page.goto(page.url());
    await tab.page.getByRole('table', { name: 'Periods' }).waitFor();
    expect(await faultsOf(tab)).toEqual([]);
  }
  await page.getByRole('button', { name: `Repair ${first}` }).click();
  await shows('1 step: charge');
  await page.getByRole('dialog').getByRole('button', { name: 'Run again' }).click();
  await page.getByRole('list', { name: 'Open periods' }).getByText(`${second}..${third}`).waitFor();
  await shows('Repaired');
  expect((await command(`schedule dismiss --period ${second}`, 'bill')).out).toContain('1 period dismissed');
  await page.getByRole('button', { name: 'Dismiss' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Dismiss' }).click();
  await page.getByRole('list', { name: 'Open periods' }).waitFor({ state: 'detached' });
  expect(await succeeded('bill')).toEqual([first]);
  await page.getByRole('link', { name: `send, ${second}: Failed` }).click();
  await page.getByRole('complementary', { name: 'Log' }).getByRole('link', { name: 'Open the run' }).click();
  await shows('Part of');
  await open('failures');
  for (const text of ['1 repaired', '2 dismissed']) await shows(text);
});

it.each([
  ['own', monthly.cron_expression],
  ['follower', '@never'],
])('the dialog shows each period with its state, and runs those that it names: %s', async (task, cron) => {
  await suite.submit(task, { ...monthly, cron_expression: cron, type: 'nothing' });
  await command(`schedule trigger --period ${second} --wait`, task);
  await open(`schedules/shop/${task}`);
  await choose(page, 'Run a period');
  await page.locator('.period-list').waitFor();
  await page.locator('[name=from]').fill(`${first}`);
  await page.locator('[name=to]').fill(`${third}`);
  await page.locator('.period-list').getByText(`${third}`).waitFor();
  expect(await page.locator('.period-list li').allTextContents()).toEqual([
    `${first} Missing will run`,
    `${second} Done is left out`,
    `${third} Missing will run`,
  ]);
  await page.getByRole('button', { name: 'Run them' }).click();
  await eventually(async () => (await succeeded(task)).length === 3);
  expect(await succeeded(task)).toEqual([first, second, third]);
  expect((await command('job list', task)).out).toContain(` ${first} `);
});

it('the grid loads 60 runs with all their steps without a call for any run', async () => {
  const steps = Array.from({ length: sized(3, 50) }, (_, at) => ({ name: `s${at}`, job: { type: 'nothing' } }));
  await suite.submit('wide', { ...yearly, rely_on_prev_cycle: false, workflow: { steps } });
  await Promise.all(Array.from({ length: 61 }, () => suite.client.schedules.trigger(nameOf('wide'))));
  await eventually(async () => (await succeeded('wide')).length === 61);
  const sent: string[] = [];
  page.on('request', (request) => sent.push(request.url() + request.postData()));
  await open('schedules/shop/wide');
  await page.locator('.run-grid').waitFor();
  expect(await page.locator('.run-grid a').count()).toBe(60 * (steps.length + 1));
  expect(sent.filter((each) => /parent|instance_id/.test(each))).toEqual([]);
});

it('the command skips the next time, and the console takes that back', async () => {
  await suite.submit('tonight', { ...yearly, type: 'nothing' });
  expect((await command('schedule skip', 'tonight')).out).toMatch(/next fires .* skipped/);
  await open('schedules/shop/tonight?tab=times');
  await page.getByRole('button', { name: 'Do not skip' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Do not skip' }).click();
  await eventually(async () => (await suite.client.schedules.get(nameOf('tonight'))).skipped_time === 0);
});
