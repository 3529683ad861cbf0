import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DoNotRetry, type Runners, TaskTracker } from '../../../services/task-tracker/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { post } from '../../bench/console/start-console.ts';
import { LightWorker } from '../../bench/ours/light-worker.ts';
import { eventually } from '../../kit/eventually.ts';
import { listPages, openPage, startBrowser, usualView } from '../../harness/console/browser.ts';
import { type ConsoleCluster, startEmptyCluster } from '../../harness/console/clusters.ts';

/** Breaks a page that takes it for anything but text, or that has no room for a long word. */
const odd = '</script><img src=x>"\'&${1}{{2}}%\u202Eevil\u0007'.padEnd(120, 'W');
const long = odd.padEnd(60_000, 'W');
const task = `=../a b/${odd.replace('\u0007', '')}`.padEnd(900, 'W');
/** Groups allow only these marks. */
const group = '-.:_'.padEnd(60, 'W');
const job = { node_group: group, type: odd, payload: long, content_type: odd, ext_params: { [odd]: odd } };

const runners: Runners = {
  [odd]: async (context) => {
    context.log.error(long);
    context.progress(0.5, odd);
    if (context.job.taskId.endsWith('runs')) await systemClock.sleep(3_600_000, context.signal);
    throw new DoNotRetry(long);
  },
};

const dataDir = mkdtempSync(join(tmpdir(), 'lts-odd-'));
let browser: Browser;
let cluster: ConsoleCluster;
let worker: TaskTracker;
/** Workers in other languages can have any name. */
let foreign: LightWorker;
let paths: string[];

beforeAll(async () => {
  [browser, cluster] = await Promise.all([startBrowser(), startEmptyCluster({ pingInterval: '10m' })]);
  const { client, suite, url } = cluster;
  worker = new TaskTracker({
    trackers: [suite.trackerAddress],
    nodeGroup: group,
    runners,
    dataDir,
    tags: [odd],
    release: odd,
  });
  foreign = new LightWorker(suite.trackerAddress, 'foreign', 1, () => new Promise(() => undefined), [], odd);
  await Promise.all([worker.start(), foreign.online()]);
  const step = { name: 'W'.repeat(64), job: { type: odd, payload: Buffer.from(odd) } };
  const runs = [
    await client.submit({ ...job, task_id: `${task}fails`, need_feedback: true, submit_node_group: group }),
    await client.submit({ ...job, task_id: `${task}shards`, sharding: { parameters: [odd] } }),
    await client.submit({ node_group: group, task_id: `${task}steps`, workflow: { steps: [step] } }),
    ...(await client.submitMany([
      { ...job, task_id: `${task}runs` },
      { ...job, task_id: `${task}type`, type: `${odd}?` },
      { ...job, task_id: `${task}tag`, placement: { tags: [`${odd}?`] } },
      { ...job, task_id: task, node_group: 'foreign' },
      {
        node_group: group,
        task_id: `${task}script`,
        script: { program: odd, text: odd, arguments: [odd], folder: `/${odd}` },
      },
    ])),
  ];
  for (const { reason, message } of runs) if (reason) throw new Error(message);
  await eventually(async () => (await client.list({ states: ['FAILED'] })).instances.length === 3);
  await client.submit({ ...job, task_id: task, cron_expression: '0 3 * * *' });
  const name = { node_group: group, task_id: task };
  await post(url, 'ScheduleService/UpdateSchedule', { ...name, job: { ext_params: { [odd]: `${odd}?` } } });
  await post(url, 'ScheduleService/TriggerSchedule', name);
  await eventually(async () => (await post(url, 'StatisticsService/ListTypes', {})).includes('evil'));
  const entry = 'W'.repeat(128);
  const alert = { on: ['STARTS_LATE', 'RUNS_LONG'], after: 1_000, node_groups: [group], type: odd };
  const silence = { subject: odd, reason: odd, until: systemClock.now() + 3_600_000 };
  for (const value of [{ alert }, { silence }])
    await post(url, 'CatalogService/PutCatalogEntry', { name: entry, value });
  await eventually(async () => (await post(url, 'AlertService/ListProblems', {})).includes('evil'));
  const text = encodeURIComponent(odd);
  const schedule = `schedules/${group}/${encodeURIComponent(task)}`;
  const filters = (names: string): string =>
    names
      .split(' ')
      .map((each) => `${each}=${text}`)
      .join('&');
  const all = filters('group type task worker text cause range call who');
  paths = [
    ...listPages,
    ...['runs?state', 'runs?from', 'schedules?view=day&day', 'again?before'].map((path) => `${path}=${text}`),
    ...runs.map(({ instance_id: id }) => `runs/${id}`),
    schedule,
    `${schedule}/edit`,
    `types/${group}/=${text}`,
    `runs?text=${text}&payloads=1`,
    'catalog/silence',
    `catalog/${text}`,
    `runs/${text}`,
    `schedules/${text}/${text}`,
    `types/${text}/=${text}`,
    `runs/${runs[0]?.instance_id}?${filters('find level attempt')}`,
    ...[...listPages, 'again', 'new', 'settings'].map((path) => `${path}${path.includes('?') ? '&' : '?'}${all}`),
  ];
});

afterAll(async () => {
  foreign.close();
  await Promise.all([browser.close(), worker.drain(0)]);
  await cluster.stop();
  rmSync(dataDir, { recursive: true, force: true });
});

const findFaults = String.raw`[
  ...[...document.querySelectorAll('img')].map(() => 'a text became an element'),
  ...[...document.querySelectorAll('title, body :not(script)')]
    .filter(({ childNodes }) => [...childNodes].some(({ data }) => /[\u202E\u0007]/.test(data ?? '')))
    .map(({ outerHTML }) => 'hidden characters in ' + outerHTML.slice(0, 60)),
  ...(document.documentElement.scrollWidth <= innerWidth ? [] : ['too wide: ' + [...document.querySelectorAll('main *')]
    .filter((each) => each.scrollWidth > each.clientWidth + 2 && getComputedStyle(each).overflowX === 'visible')
    .map(({ localName, className }) => localName + '.' + className).join(' ')]),
]`;

it.each([1360, 760, 390])('any text in any field stays text on every page, %i pixels wide', async (width) => {
  const { page, context, complaints } = await openPage(browser, { ...usualView, width });
  const faults: string[] = [];
  let shown = 0;
  for (const [i, path] of paths.entries()) {
    const name = `${i}-${/^\w*/.exec(path)?.[0]}`;
    await page.goto(cluster.url + path);
    await eventually(
      async () =>
        complaints.length > 0 ||
        (await page.locator('main:has(h1, h2, .failure):not(:has(.loading, .old))').count()) > 0,
      { what: name },
    );
    await page.screenshot({ path: join(packageRoot, `dist/pictures/odd-${width}/${name}.png`) });
    const found = [...(await page.evaluate<string[]>(findFaults)), ...complaints.splice(0)];
    faults.push(...found.filter((text) => !text.includes('Failed to load resource')).map((text) => `${name}: ${text}`));
    shown += Math.min(1, await page.getByText('<img src=x>').count());
  }
  await context.close();
  expect(faults).toEqual([]);
  expect(shown).toBeGreaterThan(paths.length / 2);
});
