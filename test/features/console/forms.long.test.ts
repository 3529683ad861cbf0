/** Plain variables, times in forms, and the forms of calendars, channels and rules. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systemClock } from '../../../shared/time/clock.ts';
import { post } from '../../bench/console/start-console.ts';
import { desk, nameOf, open, page, shows, suite, useDeskPage, yearly } from '../../harness/console/desk-page.ts';
import { button, choose, confirm, fill } from '../../harness/console/desk.ts';

useDeskPage();

const valueOf = async (kind: string, name: string): Promise<unknown> =>
  JSON.parse(await post(desk.url, 'CatalogService/GetCatalogEntry', { kind, name })).entry.value[kind];
const add = (list: string): Promise<void> => button(page.getByRole('region', { name: list }), 'Add…').click();
const problemAt = (path: string): Promise<string | null> =>
  page.locator(`[data-path="${path}"]`).getByRole('alert').textContent();

it('makes a variable plain only with its value, and then changes and tries the script without it', async () => {
  await suite.submit('report', { ...yearly, script: { program: 'sh', text: 'true', environment: { REGION: 'eu' } } });
  await open('schedules/shop/report/edit');
  await page.getByLabel('Variables 1 Plain').check();
  await button(page, 'Save').click();
  expect(await problemAt('script.environment')).toContain('give the value again');
  await page.getByLabel('Variables 1 Value').fill('eu');
  await button(page, 'Save').click();
  await page.getByRole('link', { name: 'Definition' }).click();
  await shows('REGION = eu');
  await choose(page, 'Edit');
  await fill(page, { 'script.text': 'echo "in $REGION"' });
  await button(page, 'Run once').click();
  await confirm(page, 'Runs the work once', 'Run once');
  await confirm(page, 'in eu', 'Close');
  await button(page, 'Save').click();
  await page.waitForURL('**/report');
  expect(await desk.exported('report')).toMatchObject({
    script: { text: 'echo "in $REGION"', environment: { REGION: 'eu' }, plain_variables: ['REGION'] },
  });
  const file = join(suite.folder, 'exported.yaml');
  writeFileSync(file, await suite.exported());
  expect(await suite.lts('apply', file)).toContain('entries are as the files say');
});

it('closes a day with a click, and names the affected schedules before it saves', async () => {
  await post(desk.url, 'CatalogService/PutCatalogEntry', {
    name: 'days',
    value: { calendar: { rules: [{ hours: '12:00-13:00' }] } },
  });
  await suite.submit('daily', {
    ...yearly,
    cron_expression: '0 3 * * *',
    time_zone: 'UTC',
    calendar: { name: 'days' },
  });
  const date = new Date(systemClock.now() + 3 * 86_400_000).toISOString().slice(0, 10);
  await open(`calendars?name=days&month=${date.slice(0, 7)}`);
  await shows('12:00-13:00 closed');
  await button(page, `Close ${date}`).click();
  const hours = page.getByRole('group', { name: 'Rule 2' }).getByLabel('Hours');
  await hours.fill('noon');
  await button(page, 'Save').click();
  expect(await problemAt('rules.1')).toContain('noon');
  await hours.clear();
  await button(page, 'Save').click();
  await shows('shop/daily');
  expect(await valueOf('calendar', 'days')).toEqual({ rules: [{ hours: '12:00-13:00' }] });
  await confirm(page, 'shop/daily', 'Save');
  await button(page, `Open ${date}`).waitFor();
});

it('keeps the draft of a rule, and warns of one without a channel', async () => {
  await open('alerts');
  await shows('lts alert setup');
  let puts = 0;
  page.on('request', (request) => request.url().endsWith('PutCatalogEntry') && puts++);
  await add('Rules');
  await page.getByLabel('Name').fill('quiet');
  await page.keyboard.press('Enter');
  for (const leave of [() => page.mouse.click(5, 5), () => page.keyboard.press('Escape')]) {
    await leave();
    await confirm(page, 'Leave without saving?', 'Back');
    await page.getByText('Leave without saving?').waitFor({ state: 'detached' });
  }
  expect(puts).toBe(0);
  await button(page, 'Save').click();
  await confirm(page, 'This rule has no channel', 'Save');
  await shows('No rule has a channel, so no notice is sent.');
  await add('Rules');
  await page.getByLabel('Name').fill('quiet');
  await button(page, 'Save').click();
  expect(await problemAt('entry-name')).toContain('The name quiet is taken');
});

it('shows the fields of a format, and gives a new channel its rules', async () => {
  await open('alerts');
  await add('Channels');
  await page.getByLabel('Name').fill('ops');
  await page.getByLabel('Format').selectOption('mail');
  await page.getByLabel('Mail to').fill('ops@example.com');
  await page.getByLabel('Format').selectOption('slack');
  await page.getByLabel('Address').fill('nowhere');
  expect(await page.getByLabel(/Mail to|Signing key/).count()).toBe(0);
  await button(page, 'Save').click();
  expect(await problemAt('url')).toContain('no address');
  await page.getByLabel('Address').fill(`http://${desk.echo.web}/200`);
  await button(page, 'Save').click();
  await shows('Saved.');
  expect([await valueOf('alert', 'all'), await valueOf('alert', 'failed')]).toEqual([
    { to: ['ops'] },
    { on: ['FAILED'], to: ['ops'] },
  ]);
});

it('saves the headers and the template of a webhook, and keeps them hidden over an edit', async () => {
  await open('alerts');
  await add('Channels');
  await page.getByLabel('Name').fill('pager');
  await page.getByLabel('Format').selectOption('alertmanager');
  await page.getByLabel('Address').fill(`http://${desk.echo.web}/200`);
  await fill(page, { headers: [['X-Key', 'k']], body_template: '{"text":"{{title}}"}', 'first-rules': false });
  await button(page, 'Save').click();
  const row = page.getByRole('row', { name: /^pager/ });
  await button(row, 'Edit').click();
  await page.getByRole('dialog').getByLabel('Language').selectOption('zh-CN');
  await button(page, 'Save').click();
  await row.getByText('zh-CN').waitFor();
  expect(await valueOf('channel', 'pager')).toMatchObject({
    headers: { 'X-Key': '(hidden)' },
    body_template: '(hidden)',
  });
});

it('previews H with the times that the schedule gets, and words its calendar', async () => {
  await suite.submit('spread', {
    ...yearly,
    cron_expression: 'H H * * *',
    time_zone: 'UTC',
    calendar: { name: 'work', open_day: -1 },
  });
  const { next_fire_time: next } = await suite.client.schedules.get(nameOf('spread'));
  const time = new Date(next).toISOString().slice(11, 16);
  await open('schedules/shop/spread/edit');
  expect(await page.locator('.preview li').first().textContent()).toContain(time);
  await shows(`every day at ${time}, only on the last open day of the month`);
});

it('reads bounds in the zone of the schedule, and marks times of another zone', async () => {
  await suite.submit('east', { ...yearly, time_zone: 'Asia/Shanghai' });
  await open('schedules/shop/east/edit');
  await fill(page, { start_time: '2090-01-01T00:00' });
  await button(page, 'Save').click();
  await shows('Saved.');
  expect(await desk.exported('east')).toMatchObject({ start_time: Date.parse('2090-01-01T00:00+08:00') });
  await open('schedules?text=east');
  expect(await page.locator('[data-row] .next').textContent()).toContain('20:00 WEST');
});
