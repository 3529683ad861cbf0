import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { checkEntries } from '../../../services/cli/commands/import/check-entries.ts';
import { elasticJobEntries } from '../../../services/cli/commands/import/elasticjob.ts';
import type { Entry } from '../../../services/cli/commands/import/entry.ts';
import { ltsEntries } from '../../../services/cli/commands/import/lts.ts';
import { quartzEntries } from '../../../services/cli/commands/import/quartz.ts';
import { xxlJobEntries } from '../../../services/cli/commands/import/xxl-job.ts';
import { jobFromRecord } from '../../../services/cli/job-input/job-from-record.ts';
import { planOf, type SchedulePlan, timetableOf } from '../../../shared/schedule/schedule-plan.ts';
import { sourcePath, sources } from '../../harness/import/sources.ts';

const now = Date.parse('2026-12-26T20:20:00Z');
const importers = { 'xxl-job': xxlJobEntries, quartz: quartzEntries, elasticjob: elasticJobEntries, lts: ltsEntries };
type Name = keyof typeof importers;

interface Imported {
  entries: Entry[];
  mismatches: number;
  of: (source: string) => Entry;
}

async function imported(name: Name, { zone = sources[name].zone, start = 0 } = {}): Promise<Imported> {
  const entries = await importers[name](sources[name].files.map(sourcePath), { zone, group: undefined, now });
  const mismatches = checkEntries(entries, start, now);
  return { entries, mismatches, of: (source) => entries.find((entry) => entry.source === source) as Entry };
}

/** The first times of an imported job. */
function timesOf({ job }: Entry, max: number): number[] {
  const plan = planOf(jobFromRecord({ place: '', read: () => structuredClone(job) }), now) as SchedulePlan;
  const timetable = timetableOf(plan, '');
  const times: number[] = [];
  for (let at = timetable.next(now); at !== undefined; at = timetable.next(at + 1))
    if (times.push(at) === max || times.length === plan.count) break;
  return times;
}

const leftOut = ({ entries }: Imported): object =>
  Object.fromEntries(entries.flatMap((entry) => (entry.leftOut ? [[entry.source, entry.leftOut]] : [])));

describe.each(Object.keys(importers) as Name[])('%s', (name) => {
  it('finds each stored next time among the times of its schedule, and shows no secret', async () => {
    const { entries, mismatches } = await imported(name);
    expect(mismatches).toBe(0);
    const printed = entries.map((entry) => entry.leftOut ?? [entry.job, entry.notes]);
    expect(JSON.stringify(printed)).not.toContain('SECRET');
  });

  it('asks for the zone', async () => {
    const context = { zone: undefined, group: undefined, now };
    await expect(importers[name](sources[name].files.map(sourcePath), context)).rejects.toThrow('--zone');
  });
});

describe('XXL-JOB', () => {
  it('becomes the jobs that the bridge runs', async () => {
    const { of } = await imported('xxl-job');
    expect(of('job 1').job).toEqual({
      task_id: 'xxl-1',
      node_group: 'shop',
      title: '日终结算',
      type: 'settle',
      payload_text: ' a),(\'b\';\\ -- /*\r\n"c" ',
      ext_params: { 'xxl.job_id': '1' },
      cron_expression: '0 0 3 * * ?',
      cron_dialect: 'QUARTZ',
      time_zone: 'Asia/Shanghai',
      dst_gap: 'SKIP',
      dst_overlap: 'SECOND',
      misfire_policy: { action: 'SKIP' },
      blocking_policy: { strategy: 'SERIAL', limit: 1_000 },
      execution_timeout: 90_000,
      max_retry_times: 2,
      retry_policy: { delay: 10_000 },
      placement: { order: 'TURN' },
      followers: ['xxl-2'],
    });
    expect(of('job 2').job).toMatchObject({
      type: 'xxl.glue',
      payload_json: { type: 'GLUE_SHELL', source: '#!/bin/sh\necho "$1"\n', param: 'x' },
      sharding: { broadcast: true, every_index: true },
      on_worker_loss: 'FAIL',
    });
    expect(timesOf(of('job 3'), 1).map((time) => (time - 1_798_311_603_000) % 7_000)).toEqual([0]);
    expect(of('job 4').job).toMatchObject({ cron_expression: '0 0 * * * ?', payload_text: '007' });
  });

  it('names a child that only the last check leaves out', async () => {
    const { files, zone } = sources['xxl-job'];
    const entries = await xxlJobEntries(files.map(sourcePath), { zone, group: undefined, now });
    const [parent, child] = entries as [Entry, Entry];
    child.set({ cron_expression: '0 0 25 * * ?' });
    checkEntries(entries, 0, now);
    expect(child.leftOut).toContain('25');
    expect(parent.job).not.toHaveProperty('followers');
    expect(parent.notes).toContain('its follower xxl-2 is not started: it is left out');
  });

  it('keeps stopped jobs stopped, and names what it cannot take', async () => {
    const all = await imported('xxl-job');
    expect(all.entries.filter(({ job }) => job['suspended']).map(({ source }) => source)).toEqual([
      'job 2',
      'job 4',
      'job 5',
    ]);
    expect(leftOut(all)).toEqual({ 'job 6': 'its executor group 7 does not exist' });
    expect(all.of('job 1').notes.join()).toMatch(/job 4 .* another group.*job 9 .* not imported/);
    expect(all.of('job 2').notes.join()).toContain('they would start each other for ever');
  });

  it('shows a wrong zone by the stored next time', async () => {
    const { mismatches, of } = await imported('xxl-job', { zone: 'UTC' });
    expect([mismatches, of('job 1').notes.at(-1)]).toEqual([1, expect.stringContaining('check --zone')]);
  });

  it('begins at the change-over, on the same grid', async () => {
    const start = 1_798_311_603_000 + 7_000_000 - 1;
    expect(timesOf((await imported('xxl-job', { start })).of('job 3'), 1)).toEqual([start + 1]);
  });
});

describe('Quartz', () => {
  // By TriggerUtils.computeFireTimes of Quartz 2.3.2. A cron expression has no milliseconds.
  it.each([
    ['berlin', [1798335000000, 1798421400000, 1798507800000, 1798594200000, 1798680600000, 1798767000000]],
    ['five', [1801559200123, 1801566400123, 1801573600123, 1801580800123, 1801588000123]],
    ['ends', [1801559200123, 1801562800123, 1801566400123]],
    ['once', [1801559200123]],
    ['office', [1801836000000, 1801843200000, 1801850400000, 1801857600000, 1801864800000, 1802008800000]],
    ['quarter', [1801559200000, 1809245200000, 1817194000000, 1825146400000, 1833095200000, 1840867600000]],
  ])('fires the trigger %s as Quartz does', async (name, times) => {
    expect(timesOf((await imported('quartz')).of(`trigger ${name}`), 6)).toEqual(times);
  });

  it('takes job data, serialized or as properties, with that of the trigger on top', async () => {
    const { of } = await imported('quartz');
    expect(of('trigger berlin').job).toMatchObject({
      type: 'com.example.Bill',
      priority: 96,
      rely_on_prev_cycle: false,
      misfire_policy: { action: 'SKIP' },
      ext_params: { 'a key': 'trigger', big: '2064875200729235458', neg: '-7', on: 'true', f: '1.5' },
    });
    expect(of('trigger berlin').notes).toEqual([expect.stringMatching(/suspended.*: "emoji";/)]);
    expect(of('trigger berlin').job['suspended']).toBe(true);
    expect(of('job tools/idle').job['ext_params']).toEqual({ 'a key': 'v', city: '上海=\n' });
  });

  it('suspends what is paused, has a calendar or has no trigger, and names what it leaves out', async () => {
    const all = await imported('quartz');
    expect(all.entries.filter(({ job }) => job['suspended']).map(({ job }) => job['title'] ?? job['task_id'])).toEqual([
      'berlin',
      'night/对账',
      'withcal',
      'tools/idle',
    ]);
    expect(all.of('trigger night/对账').job['time_zone']).toBe('Etc/GMT-8');
    expect(leftOut(all)).toEqual({
      'trigger twoweeks': 'no cron expression fires every 2 WEEK from its day',
      'trigger own': 'a trigger of the type "BLOB" is Java code',
      'trigger done': 'it has ended',
    });
  });

  it('leaves the runs before the change-over to Quartz', async () => {
    const five = async (start: number): Promise<Entry> => (await imported('quartz', { start })).of('trigger five');
    expect(timesOf(await five(1801573600123), 6)).toEqual([1801573600123, 1801580800123, 1801588000123]);
    expect((await five(1801588000124)).leftOut).toBe('it has no time left');
  });

  it('leaves out a trigger that ends before the change-over', async () => {
    const { of } = await imported('quartz', { start: 1_801_570_000_123 });
    expect([of('trigger ends').leftOut, of('trigger once').leftOut]).toEqual(Array(2).fill('it has no time left'));
  });
});

it('reads the nodes of ElasticJob 2 and 3, and the file of Spring Boot', async () => {
  const all = await imported('elasticjob');
  expect(all.of('shop/report').job).toMatchObject({
    node_group: 'shop',
    type: 'com.example.Report',
    payload_text: '007',
    time_zone: 'Asia/Kolkata',
    suspended: true,
    blocking_policy: { strategy: 'SERIAL' },
    sharding: { count: 3, parameters: ['north', '', 'south'], allocation: 'ODD_EVEN' },
  });
  expect(all.of('shop/ping').job).toMatchObject({
    script: { program: '/opt/ping.sh', arguments: ['--to', 'two words'] },
    payload_text: 'a=b',
    on_worker_loss: 'FAIL',
  });
  expect(all.of('web/warmUp').job).toMatchObject({ web_call: { method: 'POST' }, payload_text: 'all=1' });
  expect(all.of('web/feed')).toMatchObject({ job: { suspended: true }, notes: ['it needs a stream as its runner'] });
  expect(leftOut(all)).toEqual({ 'web/login': expect.stringMatching(/^web_call.url is refused; give an address/) });
});

describe('a job of ElasticJob', () => {
  const config = { 'shop/a/config': 'jobName: a\ncron: 0 0 3 * * ?\ndisabled: false' };
  const spring = (top: string, job: string): Record<string, string> => ({
    'application.yml': `elasticjob: { ${top} jobs: { a: { ${job} cron: '0 0 3 * * ?' } } }`,
  });

  it.each<[string, boolean, Record<string, string>]>([
    ['an enabled server', false, { ...config, 'shop/a/servers/10.0.0.5': 'ENABLED' }],
    ['a disabled server', true, { ...config, 'shop/a/servers/10.0.0.5': 'DISABLED\n' }],
    ['a disabled shard', true, { ...config, 'shop/a/sharding/0/disabled': '' }],
    ['an enabled starter', false, spring('enabled: true,', '')],
    ['a disabled starter', true, spring('enabled: false,', '')],
    ['a placeholder', true, spring('', "job-parameter: '${region}',")],
  ])('with %s is suspended: %s', async (_what, isSuspended, files) => {
    const folder = mkdtempSync(join(tmpdir(), 'lts-elasticjob-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    }
    const file = join(folder, Object.keys(files)[0] ?? '');
    const [entry] = await elasticJobEntries([file], { zone: 'UTC', group: 'shop', now });
    expect([entry?.leftOut, entry?.job['suspended'] === true]).toEqual([undefined, isSuspended]);
  });
});

it('reads the queues of LTS, each from the file with its name', async () => {
  const { entries } = await imported('lts');
  expect(entries.map((entry) => entry.leftOut ?? entry.job)).toMatchObject([
    {
      task_id: 'settle',
      ext_params: { city: '上海', order: '2064875200729235458' },
      priority: -5,
      max_retry_times: 3,
      need_feedback: true,
      submit_node_group: 'shop_client',
    },
    'its ext_params are no JSON object',
    { task_id: 'poll', repeat_count: 42, repeat_interval: 60_000, suspended: true },
    'shop/settle has the same task and group',
  ]);
});
