/** The command and the console say the same about a schedule, bring a deleted one back, and run samples. */
import { expect, it } from 'vitest';
import { open, page, shows, suite, useDeskPage } from '../../harness/console/desk-page.ts';
import { eventually } from '../../kit/eventually.ts';

useDeskPage();

const yearly = { node_group: 'books', cron_expression: '0 0 1 1 *', time_zone: 'UTC' };
const selector = (task: string): string[] => ['--task-id', task, '--group', 'books'];

it('marks a skipped time, and counts manual runs', async () => {
  await suite.submit('closing', yearly);
  const row = (): Promise<string> => suite.lts('schedule', 'list', '--group', 'books', '--text', 'closing');
  expect(await row()).not.toContain('skipped');
  await suite.lts('schedule', 'skip', ...selector('closing'));
  for (let count = 0; count < 2; count++) await suite.lts('schedule', 'trigger', ...selector('closing'));
  expect(await row()).toMatch(/\(skipped\) +\d{4}-\d\d-\d\d\S*( \S+)? +2\b/);
  const updated = await suite.lts('schedule', 'update', ...selector('closing'), '--title', 'Closing');
  expect(updated).toMatch(/runs\W+2\n.*last manual run.*next fires[^\n]*skipped/s);
  await open('schedules');
  await page
    .getByRole('row', { name: /closing/ })
    .getByText('Skipped')
    .waitFor();
  await open('schedules/books/closing');
  await page.locator('.facts').getByText('2', { exact: true }).waitFor();
});

it('restores a deleted schedule with the command', async () => {
  await suite.submit('audit', yearly);
  await suite.lts('schedule', 'delete', ...selector('audit'));
  expect(await suite.lts('schedule', 'restore', ...selector('audit'))).toContain('is restored, and suspended');
  expect(await suite.lts('schedule', 'get', ...selector('audit'))).toContain('SUSPENDED');
});

it('restores a deleted schedule in the console', async () => {
  await suite.submit('stock', yearly);
  await suite.lts('schedule', 'delete', ...selector('stock'));
  await open('schedules/books/stock');
  await page.getByRole('button', { name: 'Restore' }).waitFor();
  expect(await page.getByText('Fired so far').count()).toBe(0);
  await page.getByRole('button', { name: 'Restore' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Restore' }).click();
  await shows('stock is restored, and suspended.');
  await page.getByRole('button', { name: 'Resume' }).waitFor();
  expect(await suite.lts('schedule', 'get', ...selector('stock'))).toContain('SUSPENDED');
});

it('runs a sample of an earlier period from the command and from the console', async () => {
  const runs: string[] = [];
  await suite.startWorker('taxes', {
    nodeGroup: 'taxes',
    runners: ({ job, period }) => void runs.push(`${period?.from.getUTCFullYear()} ${job.text()}`),
  });
  await suite.submit('tax', {
    ...yearly,
    node_group: 'taxes',
    cron_expression: '0 0 1 * *',
    data_period: { unit: 'MONTH' },
    payload: 'all',
  });
  await suite.lts(
    'schedule',
    'trigger',
    '--task-id',
    'tax',
    '--group',
    'taxes',
    '--period',
    '2020-03',
    '--payload',
    '7',
    '--sample',
  );
  await open('schedules/taxes/tax');
  await page.getByRole('button', { name: 'Run now' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.locator('[name=period]').fill('2021-03');
  await dialog.locator('[name=payload]').fill('8');
  await dialog.getByLabel('A sample').check();
  await dialog.getByRole('button', { name: 'Run now' }).click();
  await eventually(() => runs.length === 2);
  expect(runs).toEqual(['2020 7', '2021 8']);
  const { instances } = await suite.client.list({ node_group: 'taxes' });
  for (const { instance_id } of instances) expect((await suite.client.get({ instance_id })).job?.sample).toBe(true);
  expect(instances).toHaveLength(2);
});
