/** Files that are applied again, elsewhere, or first as a dry run: the real command against a real tracker. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { eventually } from '../../../../test/kit/eventually.ts';
import { lts } from '../../../../test/kit/lts.ts';
import { ServiceProcess } from '../../../../test/kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-apply-'));
let tracker: ServiceProcess;
let env: Record<string, string>;

beforeAll(async () => {
  tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', folder]);
  env = { LTS_TARGET: await tracker.address() };
  await eventually(async () => (await run('schedule list')).code === 0);
});

afterAll(async () => {
  await tracker.stop();
  rmSync(folder, { recursive: true, force: true });
});

const run = (line: string): ReturnType<typeof lts> => lts(line.trim().split(' '), { cwd: folder, env });
const json = async <T>(line: string): Promise<T> => JSON.parse((await run(`${line} -o json`)).out) as T;

async function apply(definitions: object, options = ''): Promise<{ code: number; steps: string[]; err: string }> {
  writeFileSync(join(folder, 'file.json'), JSON.stringify(definitions));
  const { code, out, err } = await run(`apply file.json -o json ${options}`);
  const steps = JSON.parse(out || '[]') as { outcome: string; name: string }[];
  return { code, err, steps: steps.map(({ outcome, name }) => `${outcome} ${name}`).toSorted() };
}

/** Returns the next fire times of the schedules of a group. */
async function nextTimes(group: string): Promise<number[]> {
  const found = await json<{ next_fire_time: number }[]>(`schedule list --group ${group}`);
  return found.map(({ next_fire_time: at }) => new Date(at).getTime());
}

it('starts no finished schedule again, unless it is forced', async () => {
  const twice = {
    task_id: 'twice',
    node_group: 'ends',
    repeat_interval: 100,
    repeat_count: 2,
    rely_on_prev_cycle: false,
  };
  const jobs = [
    twice,
    { task_id: 'past', node_group: 'ends', cron_expression: '@daily', end_time: '2020-01-01T00:00:00Z' },
  ];
  expect((await apply({ jobs })).steps).toEqual(['CREATED twice', 'ENDED past']);
  await eventually(async () => (await nextTimes('ends')).length === 0);
  expect(await apply({ jobs })).toMatchObject({ code: 0, steps: ['ENDED past', 'ENDED twice'] });
  // As after the retention.
  new Database(join(folder, 'queue.db')).exec("UPDATE instance SET task_id = 'gone' WHERE task_id = 'twice'").close();
  expect((await run('schedule get --task-id twice --group ends')).err).toContain('has no schedule');
  expect((await apply({ jobs })).steps).toEqual(['ENDED past', 'ENDED twice']);
  expect(await json('job list --group ends')).toHaveLength(2);
  expect((await apply({ jobs }, '--force')).steps).toEqual(['CREATED twice', 'ENDED past']);
});

it('moves an interval without a run at once, and warns of its count', async () => {
  await apply({ jobs: [{ task_id: 'weekly', node_group: 'move', repeat_interval: 604_800_000, repeat_count: 5 }] });
  await eventually(async () => (await json<unknown[]>('job list --group move')).length === 1);
  const { out, err } = await run('export --group move -o json');
  expect(err).toContain('has had 1 of its 5 runs');
  expect((await apply(JSON.parse(out) as object)).steps).toEqual(['UNCHANGED weekly']);
  await apply(JSON.parse(out) as object, '--namespace new');
  expect([await nextTimes('new:move'), await json('job list --group new:move')]).toEqual([await nextTimes('move'), []]);
});

it('fails a dry run where the real one fails, and builds nothing on a calendar that has failed', async () => {
  const job = (task: string, fields: object = {}): object => ({
    task_id: task,
    node_group: 'dry',
    cron_expression: '@yearly',
    time_zone: 'UTC',
    ...fields,
  });
  await apply({ calendars: [{ name: 'old' }], jobs: [job('over')] });
  await run('job submit --task-id single --group dry');
  const calendars = [{ name: 'old', bases: ['nope'] }, { name: 'fresh' }];
  const users = ['paydays', 'old', 'fresh'].map((name) => job(`on-${name}`, { calendar: { name } }));
  const steps = ['CREATED fresh', 'CREATED on-fresh', 'FAILED old', 'FAILED on-old', 'FAILED on-paydays'];
  expect(await apply({ calendars, jobs: users }, '--owner app --dry-run')).toMatchObject({ code: 1, steps });
  const jobs = [...users, job('over', { end_time: '2020-01-01T00:00:00Z' }), job('single')];
  for (const options of ['--dry-run', ''])
    expect(await apply({ calendars, jobs }, options)).toMatchObject({
      code: 1,
      steps: [...steps, 'FAILED over', 'FAILED single'],
    });
});

it('changes a calendar only for its namespace, unless the shared one is asked for', async () => {
  const file = (closed: string): object => ({
    calendars: [
      { name: 'paydays', bases: ['bank'] },
      { name: 'bank', rules: [{ days: [closed] }] },
    ],
    jobs: [
      {
        task_id: 'pay',
        node_group: 'hr',
        cron_expression: '0 0 0 15 3 ? 2091',
        time_zone: 'UTC',
        calendar: { name: 'paydays', shift: 'PREVIOUS' },
      },
    ],
  });
  const paydays = async (): Promise<number[]> =>
    (await nextTimes('prod:hr,test:hr')).map((at) => new Date(at).getUTCDate());
  // Earlier releases stored only shared calendars.
  await apply(file('03-15'), '--namespace prod --shared-calendars');
  await apply(file('03-01'), '--namespace test');
  expect(await paydays()).toEqual([14, 15]);
  await apply(file('03-14..03-15'), '--namespace test --shared-calendars');
  expect(await paydays()).toEqual([13, 15]);
  const { err } = await apply(file('03-13..03-15'), '--namespace prod');
  expect([await paydays(), err]).toEqual([[12, 15], expect.stringContaining('calendar prod:bank closes')]);
  expect(await json('export --namespace test')).toMatchObject({
    calendars: [{ name: 'bank', rules: [{ days: ['03-01'] }] }, { name: 'paydays' }],
  });
  expect((await run('calendar month paydays 2091-03 --namespace test')).out).toMatch(/03-01 +THU +closed/);
  expect((await run('calendar delete bank --namespace test')).err).toContain('refers to calendar test:bank');
});

it('warns of an export that is too large to apply, and writes it into a folder', async () => {
  const job = (task: string): object => ({
    task_id: task,
    node_group: 'large',
    cron_expression: '@yearly',
    payload_text: 'x'.repeat(900_000),
  });
  for (const tasks of [
    ['a', 'b', 'c'],
    ['d', 'e'],
  ])
    await apply({ jobs: tasks.map(job) });
  expect((await run('export --group large')).err).toContain('export again with --out-dir');
  await run('export --group large --out-dir parts');
  const files = readdirSync(join(folder, 'parts')).map((name) => `parts/${name}`);
  expect(await run(`apply ${files.join(' ')}`)).toMatchObject({ code: 0, err: '5 entries are as the files say\n' });
});

it('refuses six fields that Spring reads otherwise', async () => {
  const job = { node_group: 'spring', cron_expression: '0 0 8 1-7 * SAT' };
  const { code, steps } = await apply({ jobs: [{ ...job, task_id: 'auto' }] });
  expect([code === 0, steps.join()]).toEqual([false, expect.stringMatching(/FAILED.*auto/)]);
  expect(await apply({ jobs: [{ ...job, task_id: 'meant', cron_dialect: 'NODE' }] })).toMatchObject({
    code: 0,
    err: '',
  });
});
