// The real command against a real tracker. 1 October 2094 is a Friday.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { eventually } from '../../../../test/kit/eventually.ts';
import { type Ended, lts } from '../../../../test/kit/lts.ts';
import { ServiceProcess } from '../../../../test/kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-calendar-'));
let tracker: ServiceProcess;
let env: Record<string, string>;

const run = (line: string, ...more: string[]): Promise<Ended> =>
  lts([...line.split(' '), ...more], { cwd: folder, env });

async function json<T = unknown>(line: string): Promise<T> {
  const { code, out, err } = await run(`${line} -o json`);
  expect({ code, err }).toMatchObject({ code: 0 });
  return JSON.parse(out) as T;
}

function save(text: string): string {
  writeFileSync(join(folder, 'file.yaml'), text);
  return 'apply file.yaml';
}

const definitions = `
jobs:
  - task_id: pay
    node_group: hr
    cron_expression: 0 9 3 * *
    time_zone: UTC
    start_time: 2094-09-20T00:00:00Z
    calendar: { name: office, shift: PREVIOUS }
    data_period: { unit: MONTH, offset: 0 }
calendars:
  - { name: office, bases: work, rules: [{ hours: 18:00-09:00 }] }
  - { name: unused }
  - name: work
    valid_until: 2094-12-31
    rules: [{ days: SAT-SUN }, { days: [2094-10-01, 12-25], note: 国庆节 }]
`;
const pay = '--task-id pay --group hr';

beforeAll(async () => {
  tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'tracker')]);
  env = { LTS_TARGET: await tracker.address() };
  await eventually(async () => (await run(`${save(definitions)} --dry-run`)).code === 0);
  await json(save(definitions));
});

afterAll(async () => {
  await tracker.stop();
  rmSync(folder, { recursive: true, force: true });
});

it('exports the calendars that a group uses, applies them unchanged, and prunes none', async () => {
  const { out } = await run('export --group hr');
  expect((parse(out) as { calendars: { name: string }[] }).calendars.map(({ name }) => name)).toEqual([
    'office',
    'work',
  ]);
  for (const text of [definitions, out])
    for (const step of await json<object[]>(`${save(text)} --prune`))
      expect(step).toMatchObject({ outcome: 'UNCHANGED' });
  expect(await json('calendar list')).toHaveLength(3);
});

it('shows the same times in get, list, forecast, preview and explain', async () => {
  const [september, november] = [Date.UTC(2094, 8, 30, 9), Date.UTC(2094, 10, 3, 9)];
  const { next_fire_times: times } = await json<{ next_fire_times: number[] }>(`schedule get ${pay}`);
  expect(times.slice(0, 2)).toEqual([september, november]);
  expect(await json('schedule list')).toMatchObject([{ next_fire_time: september }]);
  expect((await run('schedule list')).out).toContain('0 9 3 * * UTC, calendar office, shift PREVIOUS');
  const forecast = await run('schedule forecast --from 2094-09-25T00:00:00Z --before 2094-10-20T00:00:00Z');
  expect(forecast.out).toMatch(/2094-09-30T09:00:00/);
  const preview =
    'schedule preview --zone UTC --calendar office --shift previous --from 2094-09-20T00:00:00Z --count 2 --json';
  expect((await run(preview, '--cron', '0 9 3 * *')).out).toContain('["2094-09-30T09:00:00Z","2094-11-03T09:00:00Z"]');
  expect((await run(`job explain ${pay}`)).out).toContain('by calendar office; without it at 2094-10-03T09:00:00');
  expect((await run('calendar month office 2094-10')).out).toMatch(
    /10-01 +FRI +closed +国庆节\n.*\n.*\n.*10-04 +MON +09:00-18:00/,
  );
});

it('backfills only open times, and changes single options of the calendar', async () => {
  const name = '--task-id close --group ops';
  await run(`job submit ${name} --zone UTC --calendar work --open-day -1 --cron`, '0 18 * * *');
  const backfill = `schedule backfill ${name} --from 2020-01-01T00:00:00Z --before 2020-03-01T00:00:00Z --dry-run`;
  const days = async (): Promise<number[]> =>
    (await json<{ scheduled_time: number }[]>(backfill)).map(({ scheduled_time: time }) => new Date(time).getUTCDate());
  expect(await days()).toEqual([31, 28]);
  await json(`schedule update ${name} --open-day 1`);
  expect(await days()).toEqual([1, 3]);
  expect((await run(`schedule update ${name} --calendar absent`)).err).toContain('there is no calendar "absent"');
  await json(`schedule update ${name} --clear calendar`);
  expect(await days()).toHaveLength(60);
});

it('refuses deletions and circles, and warns of changed days and of a closed year', async () => {
  expect((await run('calendar delete work')).err).toContain('calendar office refers to calendar work');
  expect((await run('calendar delete office')).err).toContain('schedule pay of group hr has calendar office');
  expect((await run(save('calendars: [{ name: work, bases: [office] }]'))).out).toContain('form a circle');
  const closing = await run(save('calendars: [{ name: unused, rules: [{ days: 2000-01-01.. }] }]'));
  expect(closing.err).toMatch(/calendar unused closes \d{4}-.* more; no schedule gets other times/);
  const idle = 'task_id: idle, node_group: ops, repeat_interval: 3600000, repeat_count: -1, time_zone: UTC';
  const applied = await run(save(`jobs: [{ ${idle}, calendar: { name: unused } }]`));
  expect(applied.err).toContain('schedule idle of group ops: with calendar unused, the schedule does not fire');
  expect((await run('job explain --task-id idle --group ops')).out).toContain('closes all times');
  expect(await json('schedule update --task-id idle --group ops --clear calendar')).toMatchObject({
    schedule: { job: { time_zone: '' } },
  });
  expect((await run('calendar delete unused')).code).toBe(0);
});
