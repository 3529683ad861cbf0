import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { openPage, startBrowser, usualView } from '../../harness/console/browser.ts';
import { type ConsoleCluster, startEmptyCluster } from '../../harness/console/clusters.ts';

let browser: Browser;
let cluster: ConsoleCluster;
let prodRun: string;

beforeAll(async () => {
  [browser, cluster] = await Promise.all([startBrowser(), startEmptyCluster()]);
  for (const group of ['test:shop', 'prod:shop']) {
    await cluster.client.submit({ task_id: 'report', node_group: group, type: 'bill', cron_expression: '0 * * * *' });
    prodRun = (await cluster.client.submit({ task_id: 'order', node_group: group, type: 'mail' })).instance_id;
  }
});

afterAll(async () => {
  await browser.close();
  await cluster.stop();
});

it.each([
  [usualView, 'Namespace'],
  [{ ...usualView, width: 390, language: 'zh-CN' }, '命名空间'],
] as const)('the chooser limits all lists to a namespace, and links to others still work: %j', async (view, label) => {
  const { page, complaints } = await openPage(browser, view);
  const showing = (text: string): Promise<string> =>
    eventually(async () => {
      const shown = (await page.locator('main').textContent()) ?? '';
      return shown.includes(text) && shown;
    });
  await page.goto(`${cluster.url}runs`);
  await showing('prod:shop');
  await Promise.all([page.waitForEvent('load'), page.getByLabel(label).selectOption('test')]);
  for (const path of ['', 'schedules', 'schedules?view=day', 'groups', 'types', 'audit', 'runs']) {
    await page.goto(`${cluster.url}${path}`);
    expect(await showing('test:shop')).not.toContain('prod:');
  }
  await page.screenshot({ path: join(packageRoot, `dist/pictures/namespace-${view.language}.png`) });
  await page.goto(`${cluster.url}new`);
  await eventually(async () =>
    (
      await page.locator('main input').evaluateAll((all) => all.map((input) => (input as { value?: string }).value))
    ).includes('test:'),
  );
  await page.goto(`${cluster.url}runs/${prodRun}`);
  await showing('prod:shop');
  await page.goto(`${cluster.url}runs`);
  await Promise.all([page.waitForEvent('load'), page.getByLabel(label).selectOption('')]);
  await showing('prod:shop');
  expect(complaints).toEqual([]);
});
