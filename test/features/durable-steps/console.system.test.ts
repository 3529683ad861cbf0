/** Console and command show a long durable run, and send it what it waits for. */
import { expect, it } from 'vitest';
import { durable } from '../../../services/task-tracker/index.ts';
import { open, page, shows, suite, useDeskPage } from '../../harness/console/desk-page.ts';

useDeskPage();

it('shows steps with tries and results, and sends the awaited message and signal', async () => {
  let tries = 0;
  const chat = durable(async ({ step, receive, waitFor }) => {
    for (let n = 0; n < 100; n++) await step(`turn ${n}`, () => n);
    await step('draft', () => `${'word '.repeat(20_000)}the <b>end</b>`);
    await step('flaky', () => (++tries < 3 ? Promise.reject(new Error('down')) : 'fine'), { delay: 10 });
    return [(await receive('question', 'reply')).value, (await waitFor('review', ['ok']))?.value].join();
  });
  await suite.startWorker('chat', { nodeGroup: 'chat', runners: { chat } });
  const id = await suite.submit('chat', { node_group: 'chat', type: 'chat' });
  await suite.lts('job', 'message', id, 'note', '--value', 'never read', '--message-id', 'n1');
  expect(await suite.lts('job', 'message', id, 'note', '--message-id', 'n1')).toContain('duplicate');
  await open(`runs/${id}`);
  for (const text of ['Waits for a message', '3 tries', 'never read']) await shows(text);
  await page.locator('summary', { hasText: 'word word' }).click();
  await shows('the <b>end</b>');
  await page.getByRole('button', { name: 'Show earlier steps' }).click();
  await shows('turn 0');
  for (const [name, value] of [
    ['Send the message reply', 'hello'],
    ['Send the signal ok', 'yes'],
  ] as const) {
    await page.getByRole('button', { name }).click();
    await page.getByRole('dialog').getByRole('textbox').fill(value);
    await page.getByRole('button', { name: 'Send', exact: true }).click();
  }
  expect((await suite.ended(id)).message).toBe('hello,yes');
  expect(await suite.lts('job', 'get', id)).toMatch(
    /step turn 0.*step draft\W+SUCCEEDED: "word[ a-z]{100,200}….*unread message note\W+never read/s,
  );
});
