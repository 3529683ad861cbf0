/** Home, Failures and Runs as a list of open work. */
import { expect, it, onTestFinished } from 'vitest';
import { DoNotRetry, TaskTracker } from '../../../services/task-tracker/index.ts';
import { button, choose, confirm } from '../../harness/console/desk.ts';
import { open, page, shows, suite, useDeskPage } from '../../harness/console/desk-page.ts';
import { eventually } from '../../kit/eventually.ts';

useDeskPage();

/** Starts a worker for a group of its own. Its jobs fail while `state.isDown` is set. */
async function mailer(nodeGroup: string): Promise<{ isDown: boolean; sent: string[] }> {
  const state = { isDown: true, sent: [] as string[] };
  const worker = new TaskTracker({
    trackers: [suite.trackerAddress],
    nodeGroup,
    dataDir: `${suite.folder}/${nodeGroup}`,
    runners: {
      mail: ({ job }) => {
        if (job.taskId.startsWith('bad')) throw new DoNotRetry('no such <b>address</b>');
        if (state.isDown) throw new Error('relay refused');
        state.sent.push(job.taskId);
      },
    },
  });
  await worker.start();
  onTestFinished(() => worker.drain(0));
  return state;
}

it('repaired and dismissed failures leave Home and the navigation', async () => {
  const mails = await mailer('post');
  for (const task of ['one', 'two', 'bad']) await suite.run(task, { node_group: 'post', type: 'mail' });
  await open('');
  const rows = page.locator('.failures li');
  await shows('2 open');
  expect(await rows.allInnerTexts()).toEqual([
    expect.stringMatching(/^\s*mail post[^]*no such <b>address<\/b>/),
    expect.stringMatching(/^\s*mail post[^]*relay refused/),
  ]);
  const count = page.locator('.pages a[href="failures"] .nav-count');
  expect(await count.innerText()).toBe('3');

  await open('failures');
  await button(page.getByRole('listitem').filter({ hasText: 'no such' }), 'Dismiss…').click();
  await page.getByLabel('Note').fill('customer has left');
  await confirm(page, 'Dismiss 1 failure?', 'Dismiss');
  await shows('1 failure dismissed');
  mails.isDown = false;
  await button(page, 'Run all failed ones again…').click();
  await confirm(page, 'one', 'Run again');
  await eventually(() => mails.sent.length === 2);

  await open('');
  await shows('No failure is open.');
  expect([await rows.count(), await count.count()]).toEqual([0, 0]);
  await open('runs?state=failed&failure=dismissed');
  await page.getByRole('link', { name: 'bad', exact: true }).click();
  await shows('customer has left');
  await open('audit');
  await shows('dismissed the failure of');
});

it('jobs in a backoff have a count and a tab, from which they run now', async () => {
  const mails = await mailer('news');
  const job = { node_group: 'news', type: 'mail', max_retry_times: 2, retry_policy: { delay: 3_600_000 } };
  for (const task of ['first', 'second']) await suite.submit(task, job);
  await suite.submit('delayed', { ...job, trigger_time: Date.now() + 3_600_000 });
  await open('');
  await page
    .locator('.cards a')
    .filter({ hasText: /Retrying\s*2/ })
    .click();
  await shows('relay refused');
  expect(await page.locator('.runs .cell.task a').allInnerTexts()).toEqual(['second', 'first']);
  mails.isDown = false;
  await button(page, 'Run all now').click();
  await confirm(page, 'Try 2 jobs again now?', 'Run now');
  await eventually(() => mails.sent.length === 2);
  expect(mails.sent.toSorted()).toEqual(['first', 'second']);
});

it('the page of a run dismisses it, and an invalid duration is no filter', async () => {
  await mailer('alone');
  const { instance_id: id } = await suite.run('bad-alone', { node_group: 'alone', type: 'mail' });
  await open(`runs/${id}`);
  await choose(page, 'Dismiss');
  await confirm(page, 'bad-alone', 'Dismiss');
  await page.locator('h1').getByText('Dismissed').waitFor();
  await open('runs?group=alone&took=1h');
  await shows('Nothing fits the filter');
  await open('runs?group=alone&took=soon');
  await shows(/took/);
  expect(await page.locator('.runs').count()).toBe(0);
});
