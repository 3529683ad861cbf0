/** Pages offer what can work, say what applies, and keep the user's input after a mistake. */
import { expect, it } from 'vitest';
import { DoNotRetry } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { post } from '../../bench/console/start-console.ts';
import { openPage, usualView } from '../../harness/console/browser.ts';
import { button, choose, confirm, fill } from '../../harness/console/desk.ts';
import { desk, nameOf, open, page, shows, suite, useDeskPage, yearly } from '../../harness/console/desk-page.ts';
import { eventually } from '../../kit/eventually.ts';

useDeskPage();

const call = (method: string, request: object): Promise<unknown> => post(desk.url, method, request).then(JSON.parse);

it('a deleted schedule is found in its list, and returns with its versions and without its failure', async () => {
  const name = nameOf('ledger');
  await suite.submit('ledger', { ...yearly, script: { program: 'sh', text: 'exit 1' } });
  await call('ScheduleService/UpdateSchedule', { ...name, job: { priority: 7 } });
  const run = (await call('ScheduleService/TriggerSchedule', name)) as { instance_id: string };
  await suite.ended(run.instance_id);
  await call('ScheduleService/DeleteSchedule', name);
  expect(await suite.lts('schedule', 'list', '--state', 'DELETED')).toMatch(/ledger.*DELETED/);

  await open('schedules');
  await page.getByRole('link', { name: 'Deleted' }).click();
  await page.getByRole('link', { name: 'ledger' }).click();
  await page.getByRole('link', { name: 'Versions' }).click();
  await page.locator('.versions li').nth(1).waitFor();
  await button(page, 'Restore').click();
  await confirm(page, 'Restore ledger?', 'Restore');
  await page.locator('.versions li').nth(2).waitFor();
  await button(page, 'Resume').click();
  await confirm(page, 'Resume ledger?', 'Resume');
  await page.locator('h1').getByText('Active').waitFor();
  await shows('Times in UTC');
});

it('the next 24 hours have a daily schedule that has just fired, and no skipped time', async () => {
  const cronAt = (at: Date): string => `${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *`;
  const daily = { node_group: 'day', ext_params: {} };
  await suite.submit('fired', { ...daily, cron_expression: cronAt(new Date(Date.now() - 1_000)) });
  await suite.submit('skipped', { ...daily, cron_expression: cronAt(new Date(Date.now() + 3_600_000)) });
  await call('ScheduleService/SkipNextTime', { node_group: 'day', task_id: 'skipped' });
  await open('schedules?view=day&group=day');
  await page.locator('.load-chart').waitFor();
  expect(await page.locator('main a.main').allInnerTexts()).toEqual(['fired']);
});

it('"Run them" waits for a choice in which something runs', async () => {
  await suite.submit('close', { ...yearly, cron_expression: '0 3 1 * *', data_period: { unit: 'MONTH' } });
  await call('ScheduleService/BackfillSchedule', { ...nameOf('close'), period: '2020-01' });
  await open('schedules/shop/close');
  await choose(page, 'Run a period…');
  await page.getByLabel('Period', { exact: false }).first().waitFor();
  const from = page.getByRole('dialog').locator('[name=from]');
  await from.fill('2999-01');
  await page
    .getByRole('dialog')
    .getByText(/is left out|future|not due/i)
    .first()
    .waitFor();
  expect(await button(page, 'Run them').isDisabled()).toBe(true);
  await from.fill('2020-02');
  await button(page, 'Run them').click();
  await shows('Runs started: 1.');
});

it('a step that waits for a signal has the button that sends it', async () => {
  const steps = [{ name: 'packed', job: { wait: { signal: 'ready', timeout: 3_600_000 } } }];
  const id = await suite.submit('parcel', { node_group: 'shop', workflow: { steps } });
  await open(`runs/${id}`);
  await page.getByRole('region', { name: 'packed' }).getByRole('button', { name: /ready/ }).click();
  await confirm(page, 'ready', 'Send');
  expect((await suite.ended(id)).state).toBe('INSTANCE_STATE_SUCCEEDED');
});

it('the page of a type has its rules, limits, handlers and pause, and a run links to its handler', async () => {
  const wire = jobType({ type: 'wire', node_group: 'bank', execution_timeout: '30s', limits: { max_running: 4 } });
  const ran: string[] = [];
  const runner = wire.runner(() => {
    ran.push('wire');
    throw new DoNotRetry('closed');
  });
  await suite.startWorker('bank-1', { nodeGroup: 'bank', runners: { ...runner, ...wire.onFailure(() => undefined) } });
  await open('types/bank/%3Dwire');
  const facts = async (): Promise<string> => (await page.locator('.facts').first().innerText()).replaceAll(/\s+/g, ' ');
  await shows('wire.failed');
  expect(await facts()).toBe('Jobs that run at the same time 4 Time limit 30 s Failure handler wire.failed');

  await choose(page, 'Limits…');
  const limit = page.getByLabel('Jobs that run at the same time');
  await limit.fill('2.5');
  await button(page, 'Save').click();
  await shows('give a whole number');
  await limit.fill('2');
  await button(page, 'Save').click();
  await shows('2 (set by an operator)');

  await button(page, 'Pause').click();
  await page.getByRole('dialog').getByRole('button', { name: 'Pause' }).click();
  await page.locator('h1').getByText('Paused').waitFor();
  const id = await suite.submit('rent', { node_group: 'bank', type: 'wire' });
  expect([await suite.lts('job', 'explain', id), ran]).toEqual([expect.stringContaining('paused'), []]);
  await button(page, 'Resume').click();
  await confirm(page, 'Resume wire?', 'Resume');
  await eventually(() => ran.length === 1);

  await open(`runs/${id}`);
  await page.locator('.facts div', { hasText: 'Handler' }).getByRole('link').click();
  await page.locator('.facts div', { hasText: 'Handles' }).getByRole('link').click();
  expect(page.url()).toContain(id);
});

it('a wrong duration stays in its filter, beside the list', async () => {
  await open('runs');
  const took = page.getByLabel('Took at least');
  await took.fill('5 minutes');
  await took.press('Enter');
  await shows('"5 minutes" is not a duration');
  expect([await took.inputValue(), new URL(page.url()).search]).toEqual(['5 minutes', '']);
});

it('the form of a schedule names a taken task id, and says that a calendar adds no day', async () => {
  await suite.submit('taken', yearly);
  await open('new?when=cron&group=shop&task=taken');
  await fill(page, { cron_expression: '0 9 * * MON-FRI', 'calendar.name': 'work' });
  await shows('make-up Saturday');
  await page.locator('main [type=submit]').click();
  await shows('has a schedule or a live job with this task id');
  await fill(page, { task_id: 'free', 'calendar.name': 'nowhere' });
  await page.locator('main [type=submit]').click();
  await page.getByRole('alert').getByText('nowhere').first().waitFor();
  expect(await page.locator('main form').innerText()).not.toMatch(/lts [a-z]/);
});

it('the form of a calendar takes over what somebody else has saved meanwhile', async () => {
  const put = (calendar: object): Promise<unknown> =>
    call('CatalogService/PutCatalogEntry', { name: 'bank', value: { calendar } });
  await put({ rules: [{ days: ['SUN'] }] });
  await open('calendars');
  await page.getByRole('row', { name: /bank/ }).getByRole('button', { name: 'Edit' }).click();
  await page.getByRole('dialog').locator('[data-path=valid_until] input').fill('2040-12-31');
  await put({ rules: [{ days: ['SAT'] }] });
  await button(page, 'Save').click();
  await shows('The form now has their changes too');
  await button(page, 'Save').click();
  await shows('Saved.');
  expect(await call('CatalogService/GetCatalogEntry', { kind: 'calendar', name: 'bank' })).toMatchObject({
    entry: { value: { calendar: { rules: [{ days: ['SAT'] }], valid_until: '2040-12-31' } } },
  });
});

it('a Chinese page has the errors of the console in Chinese', async () => {
  await suite.submit('offline', yearly);
  const { page: tab, context } = await openPage(desk.browser, { ...usualView, language: 'zh-CN' });
  await tab.goto(`${desk.url}schedules/shop/offline`);
  await tab.route('**/lts.v1.*/*', (route) => route.abort());
  await button(tab, '立即运行').click();
  expect(await tab.locator('.notice').innerText()).toMatch(/^[^a-z]+$/i);
  await context.close();
});
