import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { post, startConsole } from '../../bench/console/start-console.ts';
import { startTrackers } from '../../bench/ours/servers.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { serveNginx } from '../../kit/nginx.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { listPages, openPage, startBrowser, type WatchedPage } from '../../harness/console/browser.ts';

/** Starts services that end with the test. */
function start(words: readonly string[]): ServiceProcess {
  const service = new ServiceProcess(words);
  onTestFinished(() => service.kill());
  return service;
}

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), 'lts-away-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function open(url: string): Promise<WatchedPage> {
  const browser = await startBrowser();
  onTestFinished(() => browser.close());
  const tab = await openPage(browser);
  await tab.page.goto(url);
  return tab;
}

it('a page keeps what it shows while the cluster or the console is away, says so, and goes on by itself', async () => {
  const [gateway, tracker, pages] = [await lastingPort(), await lastingPort(), await lastingPort()];
  const suite = ['standalone', '--console-listen', 'none', '--data-dir', folder()].concat(
    '--listen',
    `127.0.0.1:${gateway}`,
    '--tracker-listen',
    `127.0.0.1:${tracker}`,
  );
  const console = ['console', '--target', `127.0.0.1:${gateway}`, '--listen', `127.0.0.1:${pages}`];
  let cluster = start(suite);
  await cluster.says('Ctrl+C');
  let server = start(console);
  await server.address();
  const submit = (task: string): ReturnType<typeof lts> =>
    lts(['job', 'submit', '--task-id', task, '--group', 'demo', '--type', 'echo', '--target', `127.0.0.1:${gateway}`]);
  await submit('first');
  const { page } = await open(`http://127.0.0.1:${pages}/runs`);
  const first = page.getByRole('link', { name: 'first' });
  await first.waitFor();

  cluster.kill();
  await page.getByText('This is old: no newer data since').waitFor();
  expect(await first.isVisible()).toBe(true);
  cluster = start(suite);
  await cluster.says('Ctrl+C');
  await submit('second');
  await page.getByRole('link', { name: 'second' }).waitFor();
  await page.getByText('This is old').waitFor({ state: 'detached' });

  server.kill();
  await page.getByText('The console does not answer.').waitFor();
  expect(await first.isVisible()).toBe(true);
  server = start(console);
  await server.address();
  await submit('third');
  await page.getByRole('link', { name: 'third' }).waitFor();
});

it('every page says that its tracker was killed, or that there is none, and goes on when it is back', async () => {
  const { addresses, servers, stop } = await startTrackers({ parent: tmpdir(), store: 'sqlite', trackers: 1 });
  onTestFinished(stop);
  const site = await startConsole(tmpdir(), addresses);
  onTestFinished(site.stop);
  const browser = await startBrowser();
  onTestFinished(() => browser.close());
  const submit = (job: object): Promise<string> =>
    post(site.url, 'JobService/SubmitJob', { job: { node_group: 'g', ...job } });
  await submit({ task_id: 'yearly', cron_expression: '0 0 1 1 *' });
  const id = /"instance_id":"([^"]+)/.exec(await submit({ task_id: 'waits' }))?.[1];
  const tabs: WatchedPage[] = [];
  for (const path of [...listPages, `runs/${id}`, 'schedules/g/yearly', 'types/g/=default']) {
    const tab = await openPage(browser);
    await tab.page.goto(site.url + path);
    tabs.push(tab);
  }
  const all = async (selector: string): Promise<void> => {
    for (const { page } of tabs)
      await eventually(async () => (await page.locator(selector).count()) > 0, {
        what: `${page.url()} has ${selector}`,
      });
  };
  const well = 'main:has(h1):not(:has(.loading, .old, .failure))';
  await all(well);
  await servers[0]?.kill();
  await all('main:has(.old) .failure');
  for (const { page } of tabs)
    await page.locator('.all-clear', { hasText: 'Nothing is wrong' }).waitFor({ state: 'detached' });
  for (const { page } of tabs) await page.reload();
  await all('main .failure');
  servers[0]?.restart();
  await all(well);
  expect(
    tabs.flatMap(({ complaints }) => complaints).filter((text) => !text.includes('Failed to load resource')),
  ).toEqual([]);
});

it('the console works below a path of a proxy, as docs/guides/console.md sets it up', async () => {
  const port = await lastingPort();
  const suite = start(
    ['standalone', '--data-dir', folder(), '--listen', '127.0.0.1:0', '--tracker-listen', '127.0.0.1:0'].concat(
      '--console-listen',
      '127.0.0.1:0',
      '--base-path',
      '/lts/',
      '--allowed-hosts',
      'ops.example.com',
    ),
  );
  await suite.says('Ctrl+C');
  const address = /console \(browsers\) +http:\/\/([^/\s]+)\/lts\//.exec(suite.output)?.[1] ?? '';
  const documented = /^```nginx\n([\s\S]*?)^```/m.exec(
    readFileSync(join(packageRoot, 'docs/guides/console.md'), 'utf8'),
  )?.[1];
  const here = documented?.replace('127.0.0.1:7480', address) ?? '';
  const proxy = await serveNginx(`server { listen 127.0.0.1:${port}; ${here} }`, `127.0.0.1:${port}`);
  onTestFinished(() => proxy.stop());
  const { page, complaints } = await open(`http://127.0.0.1:${port}/lts/schedules/a/b`);
  await page.getByRole('link', { name: 'Nodes' }).click();
  await page.getByRole('heading', { name: 'Workers' }).waitFor();
  await page.getByText('Live', { exact: true }).waitFor();
  expect(page.url()).toBe(`http://127.0.0.1:${port}/lts/nodes`);
  expect(complaints).toEqual([]);
});
