import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openPage, startBrowser, usualView } from '../../harness/console/browser.ts';
import { type ConsoleCluster, startEmptyCluster } from '../../harness/console/clusters.ts';

let browser: Browser;
let cluster: ConsoleCluster;
let waitingId: string;

beforeAll(async () => {
  [browser, cluster] = await Promise.all([startBrowser(), startEmptyCluster({ resources: 'gpu=1,memory=4GiB' })]);
  const job = {
    node_group: 'demo',
    type: 'sleep',
    payload: '1h',
    placement: { resources: { gpu: 1, memory: '512MiB' } },
  };
  await cluster.client.submit({ ...job, task_id: 'runs' });
  const retried = { max_retry_times: 2, retry_policy: { jitter: 0.25 } };
  waitingId = (await cluster.client.submit({ ...job, ...retried, task_id: 'waits' })).instance_id;
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

it.each([
  [
    'en',
    ['gpu: 1 of 1 used', 'memory: 512MiB of 4GiB used'],
    ['Resourcesgpu=1, memory=512MiB', 'Jitter25%', 'Its resources are in use'],
  ],
  ['zh-CN', ['gpu：已用 1，共 1'], ['资源gpu=1, memory=512MiB', '抖动25%', '所需资源正被占用']],
] as const)('shows offers, their use, and the needs of a job in %s', async (language, ofNodes, ofRun) => {
  const { page, complaints } = await openPage(browser, { ...usualView, language });
  for (const [path, texts] of [
    ['nodes', ofNodes],
    [`runs/${waitingId}`, ofRun],
  ] as const) {
    await page.goto(cluster.url + path);
    for (const text of texts) await page.getByText(text).waitFor();
  }
  expect(complaints).toEqual([]);
});
