/** An action says what it did: in its dialog, in its notice, and under Changes. */
import { beforeAll, expect, it } from 'vitest';
import { DoNotRetry } from '../../../services/task-tracker/index.ts';
import { post } from '../../bench/console/start-console.ts';
import { button, choose, confirm } from '../../harness/console/desk.ts';
import { desk, open, page, shows, suite, useDeskPage } from '../../harness/console/desk-page.ts';
import { eventually } from '../../kit/eventually.ts';

useDeskPage();

/** The payloads that have run. */
const ran: string[] = [];
let isMended = false;
const stopped = Promise.withResolvers<void>();

beforeAll(() =>
  suite.startWorker('bank-1', {
    nodeGroup: 'bank',
    runners: {
      pay: ({ job }) => {
        ran.push(job.text());
        if (!isMended) throw new DoNotRetry('no funds');
      },
      linger: () => stopped.promise,
    },
  }),
);

const call = (method: string, request: object): Promise<unknown> => post(desk.url, method, request).then(JSON.parse);
const pay = (task: string, type = 'pay') => suite.run(task, { node_group: 'bank', type, payload: task });
const notice = (): Promise<string> => page.locator('.notice').last().innerText();
const changes = async (query: string): Promise<string> => {
  await open(`audit?${query}`);
  return page.locator('ol.audit').innerText();
};

it('a cancel of many runs shows its progress, can be stopped, and says how far it got', async () => {
  const jobs = Array.from({ length: 2_100 }, (_, at) => ({
    task_id: `mail-${at}`,
    node_group: 'idle',
    limit_key: 'acme',
  }));
  await Promise.all(jobs.map((job) => suite.client.submit(job)));
  await open('runs?group=idle&key=acme');
  await button(page, 'Cancel all that fit the filter…').click();
  await button(page, 'Cancel 2100 runs').waitFor();
  const held = Promise.withResolvers<void>();
  await page.route('**/CancelJobs', (route) => held.promise.then(() => route.continue()));
  await button(page, 'Cancel 2100 runs').click();
  await shows('0 of 2,100');
  expect(await page.evaluate(`dispatchEvent(new Event('beforeunload', { cancelable: true }))`)).toBe(false);
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  held.resolve();
  expect(await notice()).toBe('1,000 runs cancelled. Stopped. Left as they were: 1,100.');
  const { queues } = (await call('AdminService/ListQueues', {})) as { queues: Record<string, string>[] };
  const { ready, waiting } = queues.find((queue) => queue['node_group'] === 'idle') ?? {};
  expect(Number(ready) + Number(waiting)).toBe(1_100);
  expect(await changes('target=mail-0')).toMatch(/cancelled 1,000 jobs of group idle: (mail-\d+, ){5}…/);
});

it('a cancel does not call a run cancelled that is still stopping', async () => {
  const id = await suite.submit('slow', { node_group: 'bank', type: 'linger' });
  await open(`runs/${id}`);
  await page.locator('h1').getByText('Running').waitFor();
  await button(page, 'Cancel').click();
  await confirm(page, 'slow', 'Cancel the run');
  const text = await notice().finally(stopped.resolve);
  expect(text).toBe('Asked to stop: 1.');
  expect(await changes('target=slow')).toContain('cancelled job slow of group bank');
});

it('a retry of chosen runs counts those that it could not start', async () => {
  const [first] = [await pay('pick-1'), await pay('pick-2'), await pay('pick-3')];
  await open('runs?state=failed&text=pick-');
  await page.getByLabel('Select pick-1').check();
  await button(page, 'Select all shown').click();
  await button(page, 'Run again (3)').click();
  await suite.retryFailed(first);
  await confirm(page, 'Run 3 jobs again?', 'Run again');
  expect(await notice()).toMatch(/^2 jobs start again. Not changed: 1 \(.*already/);
  await eventually(() => ran.filter((text) => text.startsWith('pick-')).length === 6);
});

it('a second correction of one run is refused, and its dialog keeps the text', async () => {
  const run = await pay('iban');
  await open(`runs/${run.instance_id}`);
  await choose(page, 'With another payload…');
  await page.getByRole('dialog').locator('textarea').fill('DE89');
  await suite.retryFailed(run);
  await confirm(page, 'another payload', 'Run again');
  await page.getByRole('dialog').getByRole('alert').waitFor();
  expect(await page.getByRole('dialog').locator('textarea').inputValue()).toBe('DE89');
  expect(ran).not.toContain('DE89');
});

it('with the keyboard alone, a failure is found, dismissed, opened again and repaired', async () => {
  const { instance_id: id } = await pay('rent-7');
  const press = async (name: string | RegExp, role: 'button' | 'link' | 'menuitem' = 'button'): Promise<void> => {
    const scope = (await page.getByRole('dialog').count()) > 0 ? page.getByRole('dialog') : page.locator('main');
    const control = scope.getByRole(role, { name, exact: true }).first();
    await control.waitFor();
    for (let tabs = 0; (await control.and(page.locator(':focus')).count()) === 0; tabs++) {
      expect(tabs).toBeLessThan(80);
      await page.keyboard.press(role === 'menuitem' ? 'ArrowDown' : 'Tab');
    }
    await page.keyboard.press('Enter');
  };
  const answer = async (name: string, result: string): Promise<void> => {
    await page.getByRole('dialog').waitFor();
    await press(name);
    await shows(result);
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  };
  await open('');
  await page.locator('h1').waitFor();
  for (const key of ['g', 'r']) await page.keyboard.press(key);
  await press(/^rent-7/, 'link');
  await press('More actions');
  await press('Dismiss', 'menuitem');
  await answer('Dismiss', '1 failure dismissed.');
  await page.locator('.facts').getByText('Dismissed').waitFor();
  await press('More actions');
  await press('Undo the dismissal', 'menuitem');
  await answer('Undo the dismissal', '1 failure opened again.');
  expect((await suite.client.get({ instance_id: id })).failure_state).toBe('FAILURE_STATE_OPEN');

  isMended = true;
  await press('More actions');
  await press('Start over', 'menuitem');
  await answer('Run again', 'The job starts again.');
  await press('Open its retry', 'link');
  await page.locator('h1').getByText('Succeeded').waitFor();
  isMended = false;
  await page.locator('.facts div', { hasText: 'Retry of' }).getByRole('link').press('Enter');
  await page.getByRole('link', { name: 'Open its retry' }).waitFor();
  expect([page.url().endsWith(id), await button(page, 'Run again').count()]).toEqual([true, 0]);
  const sentences = (await changes('target=rent-7')).match(/\w+ (again |the .*)?job rent-7/g);
  expect(sentences).toEqual([
    'ran again job rent-7',
    'undid the dismissal of job rent-7',
    'dismissed the failure of job rent-7',
  ]);
});

it('the command undoes dismissals, and a settled cause has no button that runs it', async () => {
  const jobs = [await pay('old-1'), await pay('old-2')];
  await open('failures?group=bank');
  await button(page, 'Dismiss…').click();
  await confirm(page, 'Dismiss', 'Dismiss');
  await page.locator('.cause-list .repaired').waitFor();
  expect(await page.getByRole('button', { name: /again/ }).count()).toBe(0);
  const shown = await changes('target=old-1');
  expect(shown).toMatch(/dismissed the failure of \d+ jobs of group bank: old-2, old-1.* all of one cause/);
  expect(shown).not.toMatch(/[\da-f]{16}/);
  expect(await suite.lts('audit', 'list', '--id', 'old-1')).toMatch(/DismissFailures.*old-2, old-1/);
  expect(await suite.lts('failure', 'dismiss', jobs[0]?.instance_id ?? '', '--undo')).toContain(
    '1 dismissed failure opened again',
  );
  await open('runs?state=failed&failure=dismissed&text=old-');
  await button(page, 'Undo all dismissals…').click();
  await confirm(page, 'old-2', 'Undo the dismissal');
  expect(await notice()).toBe('1 failure opened again.');
});

it('Changes words pauses, drains and entries of the catalog, with the values before and after', async () => {
  const key = { node_group: 'far', limit_key: 'acme' };
  await call('AdminService/SetKeyLimits', { ...key, limits: { max_running: 3 } });
  await call('AdminService/SetKeyLimits', { ...key, limits: { paused: true } });
  await suite.lts('node', 'drain', 'f1');
  const silence = { node_group: 'far', until: Date.now() + 3_600_000 };
  for (const reason of ['moving', 'moved'])
    await call('CatalogService/PutCatalogEntry', { name: 'quiet', value: { silence: { ...silence, reason } } });
  const text = (await changes('group=far')).replaceAll(/\s+/g, ' ');
  expect(text).toMatch(/saved silence quiet Before After reason moving moved Raw/);
  expect(text).toContain('drained node f1 of group far');
  expect(text).toContain('paused key acme of group far paused yes Raw');
  expect(text).not.toContain('{');
});
