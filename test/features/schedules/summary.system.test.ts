/** The command and the console say the same about a schedule, and bring a deleted one back. */
import { expect, it } from 'vitest';
import { suite, useDeskPage } from '../../harness/console/desk-page.js';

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
});

it('restores a schedule that a cancel has deleted', async () => {
  await suite.submit('audit', yearly);
  await suite.lts('job', 'cancel', ...selector('audit'));
  expect(await suite.lts('schedule', 'restore', ...selector('audit'))).toContain('is restored, and suspended');
  expect(await suite.lts('schedule', 'get', ...selector('audit'))).toContain('SUSPENDED');
});
