/** Command and console erase runs, through a gateway. */
import { expect, it, onTestFinished } from 'vitest';
import { type Ended, lts } from '../../kit/lts.ts';
import { openPage, usualView } from '../../harness/console/browser.ts';
import { choose } from '../../harness/console/desk.ts';
import { desk, suite, useDeskPage } from '../../harness/console/desk-page.ts';

useDeskPage();

const command = (line: string): Promise<Ended> => lts([...line.split(' '), '--target', suite.address]);
const ended = async (task: string): Promise<string> =>
  (await suite.run(task, { node_group: 'shop', type: 'nothing', payload: 'ada@example.org' })).instance_id;

it('lts job erase takes an id or a filter, and never an empty one', async () => {
  const ids = [await ended('one'), await ended('two')];
  const erased = (): Promise<boolean[]> => Promise.all(ids.map(async (id) => (await suite.client.get(id)).erased));
  expect((await command('job erase --group shop')).code).toBe(2);
  expect((await command('job erase --group shop --task-id= --type nothing')).code).toBe(2);
  await expect(suite.client.erase({ node_group: 'shop', task_id: '', type: 'nothing' })).rejects.toThrow('task_id');
  expect((await command('job erase --group shop --task-id two --dry-run')).err).toContain('1 run would be erased');
  expect([(await command(`job erase ${ids[0]}`)).code, await erased()]).toEqual([0, [true, false]]);
  expect([(await command('job erase --group shop --task-id two')).code, await erased()]).toEqual([0, [true, true]]);
});

it('lts job erase warns of a run of the task that has not ended', async () => {
  const id = await suite.submit('later', {
    node_group: 'shop',
    type: 'nothing',
    trigger_time: Date.now() + 86_400_000,
  });
  expect((await command('job erase --group shop --task-id later')).err).toContain(`warning: run ${id}`);
  await suite.client.cancel({ instance_id: id });
  expect((await command('job erase --group shop --task-id later')).err).toBe('1 run erased\n');
});

it('lts queue limit sets and removes the retention of a group', async () => {
  await command('queue limit kept --erase-after 1h --keep-for 30d --keep-failed-for 400d');
  expect((await command('queue limit kept --keep-for none')).out).toMatch(/erase after\W+1h\nkeep failed for\W+400d/);
});

it('the page of a run erases it after a question', async () => {
  const steps = [{ name: 'send', job: { type: 'nothing' } }];
  const { instance_id: id } = await suite.run('three', {
    node_group: 'shop',
    workflow: { steps },
    payload: 'ada@example.org',
  });
  const { page } = await openPage(desk.browser, usualView);
  onTestFinished(() => page.context().close());
  await page.goto(`${desk.url}runs/${id}`);
  await choose(page, 'Erase');
  await page.getByRole('dialog').locator('[type=submit]').click();
  await page.locator('.page-head').getByText('was erased').waitFor();
  await page.getByText('send').first().waitFor();
  expect(await page.content()).not.toContain('ada@example.org');
  expect((await suite.client.get(id)).job?.payload).toHaveLength(0);
});
