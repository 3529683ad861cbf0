/** Command and console take, show, find and export real names. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { parse } from 'csv-parse/sync';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { type Ended, lts } from '../../kit/lts.ts';
import { realNames } from '../../kit/real-names.ts';
import { nameOf, open, page, shows, suite, useDeskPage, yearly } from '../../harness/console/desk-page.ts';
import { choose } from '../../harness/console/desk.ts';

useDeskPage();

const command = (words: string[]): Promise<Ended> => lts([...words, '--target', suite.address]);

async function jsonOf(...words: string[]): Promise<unknown> {
  const { out, err, code } = await command([...words, '-o', 'json']);
  if (code !== 0) throw new Error(err);
  return JSON.parse(out);
}

it('the command submits, finds, signals, lists and cancels jobs by any name', async () => {
  const group = ['--group', 'idle'];
  for (const name of realNames) {
    const task = ['--task-id', name, ...group];
    await jsonOf('job', 'submit', ...task);
    expect(await jsonOf('job', 'signal', ...task, name)).toMatchObject({ name });
    expect(JSON.stringify(await jsonOf('job', 'list', '--text', name, ...group))).toContain(JSON.stringify(name));
  }
  const rows = parse<Record<string, string>>((await command(['job', 'list', ...group, '-o', 'csv'])).out, {
    columns: true,
    bom: true,
  });
  // A spreadsheet must not take a name for a formula.
  const cells = realNames.map((name) => (name.startsWith('=') ? `'${name}` : name));
  expect(rows.map((row) => row['task_id'] ?? row['task id']).toReversed()).toEqual(cells);
  for (const name of realNames) await jsonOf('job', 'cancel', '--task-id', name, ...group);
  expect((await suite.client.counts('idle')).ready).toBe(0);
});

it('an export of schedules with any names restores them', async () => {
  await suite.client.submitMany(realNames.map((task_id) => ({ ...yearly, node_group: 'exported', task_id })));
  const { out } = await command(['export', '--group', 'exported']);
  const folder = mkdtempSync(join(tmpdir(), 'lts-export-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'jobs.yaml'), out.replaceAll('node_group: exported', 'node_group: restored'));
  await jsonOf('apply', join(folder, 'jobs.yaml'));
  const { schedules } = await suite.client.schedules.list({ node_group: 'restored' });
  expect(new Set(schedules.map(({ job }) => job?.task_id))).toEqual(new Set(realNames));
});

it('the advice of the command has a name as one word of a shell', async () => {
  const { err } = await command([
    'job',
    'submit',
    '--task-id',
    "o'brien $(id)",
    '--group',
    'idle',
    '--cron',
    '@yearly',
  ]);
  expect(err).toContain(String.raw`--task-id 'o'\''brien $(id)' --group idle`);
});

it('the console leads from the list to the live page of a schedule with any name', async () => {
  for (const name of [...realNames.filter((each) => /[%#<\\長]/.test(each)), '..~']) {
    await suite.client.submit({ ...yearly, task_id: name });
    await open('schedules?group=shop');
    await page.getByRole('link', { name, exact: true }).click();
    await page.locator('h1').getByText(name, { exact: true }).waitFor();
    await page.reload();
    await page.getByRole('button', { name: 'Run now' }).first().waitFor();
    await suite.client.schedules.suspend(nameOf(name));
    await page.locator('.page-head').getByRole('button', { name: 'Resume' }).waitFor();
    expect(await page.locator('h1 .name').textContent()).toBe(name);
    await suite.client.schedules.delete(nameOf(name));
  }
});

it('the console shows and finds a typed job by the text of its hashed id', async () => {
  const digest = jobType({ type: 'digest', node_group: 'idle', payload: z.string(), task_id: (tenant) => tenant });
  await suite.client.submit(digest.job('北京科技'));
  await suite.client.submit(digest.job('上海贸易', { cron_expression: '@yearly' }));
  await open(`runs?text=${encodeURIComponent('北京')}`);
  await page.getByRole('link', { name: '北京科技' }).click();
  await page.locator('h1').getByText('北京科技').waitFor();
  await open('schedules?group=idle');
  await page.getByRole('link', { name: '上海贸易' }).click();
  await choose(page.locator('.page-head'), 'Suspend');
  await shows(/Suspend.*上海贸易/);
  expect(await page.locator('h1 .name').textContent()).toBe('上海贸易');
});
