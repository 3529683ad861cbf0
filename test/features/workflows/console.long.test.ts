/** Steps for each item and for any failure, and limits, in the page of a workflow run. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { type ConsoleCluster, startEmptyCluster } from '../../harness/console/clusters.ts';

let browser: Browser;
let cluster: ConsoleCluster;
let worker: TaskTracker;
let charges = 0;

beforeAll(async () => {
  [browser, cluster] = await Promise.all([startBrowser(), startEmptyCluster()]);
  const runners = {
    echo: ({ job }: { job: { text(): string } }): string => job.text(),
    charge: () => ++charges,
    fail: () => new Error('no'),
  };
  worker = new TaskTracker({ trackers: [cluster.suite.trackerAddress], nodeGroup: 'etl', runners });
  await worker.start();
});

afterAll(async () => {
  await browser.close();
  await worker.drain(0);
  await cluster.stop();
});

it('shows the items of a step, also those that its limit holds back, and a step for any failure', async () => {
  const steps = [
    { name: 'alarm', job: { type: 'echo' }, on_any_failure: true },
    { name: 'list', job: { type: 'echo', payload: '[1,2,3]' } },
    { name: 'each', job: { type: 'lacking' }, after: 'list', for_each: { step: 'list', max_parallel: 2 } },
  ];
  const run = { task_id: 'load', node_group: 'etl' };
  const { instance_id: id } = await cluster.client.submit({ ...run, workflow: { steps } });
  const { page } = await openPage(browser);
  const shows = (...texts: RegExp[]): Promise<unknown> =>
    eventually(async () => {
      const shown = await page.locator('.steps li').allTextContents();
      return shown.length === texts.length && texts.every((text, at) => text.test(shown[at] ?? ''));
    });
  await page.goto(`${cluster.url}runs/${id}`);
  await shows(/^listSucceeded/, /^each.*for each item/, /^alarmWaiting.*if the run fails/);
  await page.locator('.steps a', { hasText: 'each' }).click();
  await shows(/^0Ready/, /^1Ready/, /^2Waiting/);
  expect(await page.getByText('At most 2 at a time.').count()).toBe(1);
});

it('runs only the failed steps of all failed runs again, unless the user chooses everything', async () => {
  const run = { task_id: 'order', node_group: 'etl' };
  const steps = [
    { name: 'charge', job: { type: 'charge' } },
    { name: 'mail', job: { type: 'fail' }, after: 'charge' },
  ];
  await cluster.client.submit({ ...run, workflow: { steps } });
  const hasFailed = (times: number): Promise<unknown> =>
    eventually(async () => (await cluster.client.list({ ...run, states: ['FAILED'] })).instances.length === times);
  await hasFailed(1);
  const { page } = await openPage(browser);
  for (const round of [1, 2]) {
    await page.goto(`${cluster.url}failures`);
    await page.getByRole('button', { name: 'Run all failed ones again' }).click();
    if (round === 2) await page.getByLabel('Everything').check();
    await page.getByRole('dialog').getByRole('button', { name: 'Run again' }).click();
    await hasFailed(round + 1);
    expect(charges).toBe(round);
  }
});
