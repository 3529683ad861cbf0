import type { Page, Route } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { eventually } from '../../../kit/eventually.ts';
import { openPage, type WatchedPage } from '../../../harness/console/browser.ts';
import { faultsOf } from '../../../harness/console/page-faults.ts';
import { button, Desk, fill, focused, placeOf, type Typed } from '../../../harness/console/desk.ts';

const desk = new Desk();
let tab: WatchedPage;
let page: Page;
let submissions: number;

beforeAll(() => desk.start());
afterAll(() => desk.stop());

beforeEach(async () => {
  tab = await openPage(desk.browser);
  ({ page } = tab);
  submissions = 0;
  page.on('request', (request) => request.url().endsWith('/SubmitJob') && submissions++);
});

afterEach(() => tab.context.close());

const hasFocus = (name: string): Promise<unknown> =>
  eventually(async () => (await focused(page)) === name, { what: `the focus on ${name}` });
const first = 'workflow.steps.0.';

it('sends nothing on Enter in a field, and one job on a double click', async () => {
  await page.goto(`${desk.url}new?task=half&group=shop`);
  await fill(page, { _kind: 'workflow' });
  await button(page, 'Add a step').click();
  await fill(page, { 'job.type': 'nothing' }, first);
  for (const input of await page.locator('form input:visible').all()) await input.press('Enter');
  expect(submissions).toBe(0);
  await button(page, 'Submit').dblclick();
  await page.locator('h1 .state-succeeded').waitFor();
  expect(submissions).toBe(1);
});

it('makes one run if the answer is lost and the job is submitted again', async () => {
  await page.goto(`${desk.url}new?task=lost&group=shop&type=nothing`);
  const loseAnswer = async (route: Route): Promise<void> => {
    const { result } = (await (await route.fetch()).json()) as { result: { instance_id: string } };
    await desk.suite.ended(result.instance_id);
    await route.abort();
  };
  await page.route('**/*/SubmitJob', loseAnswer, { times: 1 });
  await button(page, 'Submit').click();
  await page.locator('.form-foot').getByRole('alert').waitFor();
  await button(page, 'Submit').click();
  await page.locator('h1 .state-succeeded').waitFor();
  expect((await desk.suite.client.list({ node_group: 'shop', task_id: 'lost' })).instances).toHaveLength(1);
});

it('does nothing on the Enter that confirms a composition', async () => {
  const devTools = await tab.context.newCDPSession(page);
  const confirm = async (text: string): Promise<void> => {
    await devTools.send('Input.imeSetComposition', { text, selectionStart: 0, selectionEnd: text.length });
    await devTools.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key: 'Enter', windowsVirtualKeyCode: 229 });
    await devTools.send('Input.insertText', { text });
  };
  await page.goto(`${desk.url}nodes`);
  await page.getByText('shop-1').waitFor();
  await page.keyboard.press('Control+k');
  await page.keyboard.type('sho');
  await page.getByRole('dialog').getByRole('option').first().waitFor();
  await confirm('p');
  expect(await page.getByRole('dialog').locator('input').inputValue()).toBe('shop');
  expect(page.url()).toBe(`${desk.url}nodes`);
  await page.keyboard.press('Enter');
  await page.waitForURL((url) => url.href !== `${desk.url}nodes`);
});

it('asks before a link, the back button or a reload leaves a changed form', async () => {
  const dialog = page.getByRole('dialog', { name: 'Leave without saving?' });
  const link = (name: string): Promise<void> => page.getByRole('link', { name, exact: true }).first().click();
  await page.goto(`${desk.url}nodes`);
  await link('New job');
  await placeOf(page, 'task_id');
  await page.goBack();
  await page.getByText('shop-1').waitFor();
  await link('New job');
  await fill(page, { task_id: 'precious' });
  for (const leave of [() => link('Runs'), () => page.evaluate('history.back()')]) {
    await leave();
    await button(dialog, 'Back').click();
    expect([page.url(), await page.inputValue('[name=task_id]')]).toEqual([`${desk.url}new`, 'precious']);
  }
  const question = page.waitForEvent('dialog');
  await page.evaluate('setTimeout(() => location.reload())');
  expect((await question).type()).toBe('beforeunload');
  await (await question).dismiss();
  await page.evaluate('history.back()');
  await button(dialog, 'Discard and leave').click();
  await page.getByText('shop-1').waitFor();
  expect(page.url()).toBe(`${desk.url}nodes`);
});

const refusals: [typed: Typed, input: string, text: string][] = [
  [{ task_id: '' }, 'task_id', 'This is required.'],
  [{ execution_timeout: 'soon' }, 'execution_timeout', 'such as 30s'],
  [{ task_id: '账'.repeat(334) }, 'task_id', 'it has 1,002 bytes'],
  [{ max_retry_times: '5000' }, 'max_retry_times', 'from 0 to 1000'],
  [{ _when: 'cron', cron_expression: '61 * * * *' }, 'cron_expression', '61'],
  [{ _when: 'cron', cron_expression: '0 0 30 2 *' }, 'cron_expression', 'never'],
  [{ _when: 'cron', time_zone: 'Mars/Olympus' }, 'time_zone', 'is not known'],
  [{ _when: 'cron', 'calendar.name': 'none' }, 'calendar.name', 'none'],
  [{ _when: 'cron', end_time: '2020-01-01T00:00' }, 'end_time', 'end'],
  [{ _when: 'window', 'daily_window.to': '25:00' }, 'daily_window.to', 'HH:MM'],
  [{ _kind: 'script', 'script.folder': 'tmp' }, 'script.folder', 'absolute path'],
  [{ _kind: 'web_call', 'web_call.url': 'ftp://a' }, 'web_call.url', 'starts with http'],
  [{ 'placement.resources': [['gpu', 'many']] }, 'placement.resources.0.0', 'give an amount'],
  [{ _shards: 'split', 'sharding.count': '2', 'sharding.disabled': '7' }, 'sharding.disabled', '7 is none of'],
];

it.each(refusals)('shows what is wrong with %j at its field, which gets the focus', async (typed, input, text) => {
  await page.goto(`${desk.url}new?task=wrong&group=shop`);
  await fill(page, typed);
  for (const summary of await page.locator('details[open] summary').all()) await summary.click();
  await button(page, 'Submit').click();
  const place = page.locator('[data-path]', { has: page.getByRole('alert') });
  expect(await place.getAttribute('data-path')).toBe(input.replace('.0.0', ''));
  expect(await place.getByRole('alert').textContent()).toContain(text);
  await hasFocus(input);
  expect(await page.locator(':focus').getAttribute('aria-invalid')).toBe('true');
});

it.each<[Typed, string]>([
  [{ 'job.max_retry_times': '5000' }, 'job.max_retry_times'],
  [{ 'job._shards': 'split', 'job.sharding.disabled': '1' }, 'job.sharding.disabled'],
  [{ 'job._kind': 'script', 'job.script.program': '' }, 'job.script.program'],
  [{ name: 'a b' }, 'name'],
])('opens the step that has %j', async (typed, input) => {
  await page.goto(`${desk.url}new?task=wrong&group=shop`);
  await fill(page, { _kind: 'workflow' });
  await button(page, 'Add a step').click();
  await fill(page, typed, first);
  await button(page, 'Add one that begins at once').click();
  await hasFocus('workflow.steps.1.name');
  await button(page, 'Submit').click();
  await hasFocus(first + input);
  expect(await page.locator('[data-path]', { has: page.getByRole('alert') }).getAttribute('data-path')).toBe(
    first + input,
  );
});

it('asks for a hidden value again when the script that gets it changes', async () => {
  const script = { program: 'sh', text: 'true', environment: { KEY: 'k' } };
  const workflow = {
    steps: [
      { name: 'a', job: {} },
      { name: 'b.1', job: { script } },
    ],
  };
  await desk.suite.submit('keyed', { node_group: 'shop', cron_expression: '0 3 1 6 *', workflow });
  await page.goto(`${desk.url}schedules/shop/keyed/edit`);
  await page.getByRole('button', { name: /^b\.1/ }).click();
  await fill(page, { 'workflow.steps.1.job.script.text': 'false' });
  await button(page, 'Save').click();
  await hasFocus('workflow.steps.1.job.script.environment.0.0');
  expect(await page.getByRole('alert').textContent()).toContain('give the value again');
});

it('does not take a half-typed time for none', async () => {
  await page.goto(`${desk.url}new?task=ends&group=shop&when=cron`);
  await (await placeOf(page, 'end_time')).locator('input').pressSequentially('12');
  await button(page, 'Submit').click();
  await page.getByText('Complete the date and the time.').waitFor();
  expect(submissions).toBe(0);
});

it('suggests groups and types, and hints at those that it does not know', async () => {
  await desk.suite.run('known', { node_group: 'shop', type: 'echo' });
  await desk.suite.submit('mistyped', { node_group: 'shop', type: 'ehco' });
  await page.goto(`${desk.url}new`);
  await fill(page, { node_group: 'shpo' });
  await page.getByText(/No group has this name yet.*Did you mean shop\?/).waitFor();
  await fill(page, { node_group: 'shop', type: 'ehco' });
  await page.getByText(/No job of this type has run in shop.*Did you mean echo\?/).waitFor();
  expect(await page.locator('datalist option:is([value=shop], [value=echo], [value=ehco])').count()).toBe(2);
  await fill(page, { type: 'echo' });
  await page.getByText('No job of this type').waitFor({ state: 'detached' });
});

it('makes, tries and submits a workflow with a script by keyboard alone', async () => {
  const { keyboard } = page;
  const tabTo = async (name: string, key = 'Tab'): Promise<void> => {
    for (let presses = 0; !(await focused(page)).startsWith(name); presses++) {
      if (presses > 100) throw new Error(`${key} does not reach ${name}`);
      await keyboard.press(key);
    }
  };
  const type = async (name: string, text: string): Promise<void> => {
    await tabTo(name);
    await keyboard.type(text);
  };
  const press = async (name: string, ...keys: string[]): Promise<void> => {
    await tabTo(name);
    for (const key of keys) await keyboard.press(key);
  };
  await page.goto(`${desk.url}new`);
  await placeOf(page, 'task_id');
  await type('task_id', 'keys');
  await type('node_group', 'shop');
  await press('_kind', ...Array<string>(4).fill('ArrowRight'));
  await button(page, 'Add a step').waitFor();
  await press('Add a step', 'Enter');
  await hasFocus(`${first}name`);
  await press(`${first}job._kind`, 'ArrowRight');
  await page.locator('.cm-content').waitFor();
  await type(`${first}job.script.program`, 'sh');
  // Outside the editor, these letters are shortcuts.
  await type('Script', 'echo "$1" g h ? /');
  await press('Add to Arguments', 'Enter');
  await hasFocus(`${first}job.script.arguments.0.0`);
  await keyboard.type('hello');
  await press('Retries', 'Enter');
  await type(`${first}job.max_retry_times`, '2');
  await press('_when', 'ArrowRight', 'ArrowRight');
  await press('Run once', 'Enter');
  await hasFocus('Back');
  await press('Run once', 'Enter');
  await page.locator('dialog .state-succeeded').first().waitFor();
  await keyboard.press('Escape');
  await hasFocus('Run once');
  await tabTo('Submit', 'Shift+Tab');
  await keyboard.press('Enter');
  await page.waitForURL('**/schedules/shop/keys');
  const script = { program: 'sh', text: 'echo "$1" g h ? /', arguments: ['hello'] };
  expect(await desk.exported('keys')).toMatchObject({ workflow: { steps: [{ job: { script, max_retry_times: 2 } }] } });
  expect(await faultsOf(tab)).toEqual([]);
});

it('opens no search over an editor that has deleted a line with the same keys', async () => {
  await page.goto(`${desk.url}new`);
  await fill(page, { _kind: 'script', 'script.text': 'one\ntwo' });
  const editor = page.locator('.cm-content');
  await editor.press('Control+Shift+K');
  await page.keyboard.type(' more');
  expect(await editor.textContent()).toBe('one more');
  expect(await page.getByRole('dialog').count()).toBe(0);
});

it('names the attempts of a step on the timeline, and the error of a script among the failures', async () => {
  const script = { program: 'sh', text: 'echo begun; echo "ledger is locked"; exit 3' };
  const steps = [{ name: 'book', job: { script, max_retry_times: 1, retry_policy: { delay: 100 } } }];
  const { instance_id: id } = await desk.suite.client.submit({
    task_id: 'books',
    node_group: 'shop',
    workflow: { steps },
  });
  await desk.suite.ended(id);
  await page.goto(`${desk.url}runs/${id}`);
  await page.getByRole('list', { name: 'Timeline' }).getByText('2 attempts').waitFor();
  await desk.suite.client.submit({ task_id: 'book', node_group: 'shop', script });
  await page.goto(`${desk.url}failures`);
  const cause = page.locator('[data-row] a.main', { hasText: 'ledger' });
  expect(await cause.textContent()).toBe('exit code 3 · ledger is locked');
});
