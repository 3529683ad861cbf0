import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { jobFromRecord } from '../../../services/cli/job-input/job-from-record.ts';
import type { NewJob } from '../../../services/job-client/index.ts';
import type { RunnerContext } from '../../../services/task-tracker/index.ts';
import { formatInstant } from '../../../shared/schedule/instant.ts';
import { javaApplication } from '../../kit/java-application.ts';
import { lts } from '../../kit/lts.ts';
import { played } from '../../kit/played.ts';
import { postgresPrograms, startPostgres } from '../../kit/postgres.ts';

const run = promisify(execFile);
const libraries = [
  'org.quartz-scheduler:quartz:2.5.2',
  'org.postgresql:postgresql:42.7.15',
  'com.zaxxer:HikariCP:7.1.0',
];
const tables = ['job_details', 'triggers', 'cron_triggers', 'simple_triggers', 'simprop_triggers'].map(
  (name) => `qrtz_${name}`,
);

/** Triggers that begin in the hour of a clock change, with the first time that differs. The guide lists them. */
const differences = {
  'calendar-gap': { quartz: '2035-03-25T00:30:00Z', here: '2035-03-25T01:00:00Z' },
  'calendar-same-hour-gap': { quartz: '2035-03-25T01:30:00Z', here: '2035-03-25T01:00:00Z' },
  'daily-from-gap': { quartz: '2035-03-26T01:30:00Z', here: '2035-03-26T00:00:00Z' },
  'daily-from-overlap': { quartz: '2035-10-28T01:00:00Z', here: '2035-10-28T00:00:00Z' },
};

/** Lets Quartz write a store, and exports it into a folder as the guide says. Returns Quartz's times by trigger. */
async function exportStore(cwd: string): Promise<Map<string, number[]>> {
  const [java, ...words] = await javaApplication(cwd, 'test/features/coming-from/QuartzStore.java', libraries);
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const { stdout } = await run(java, [...words, `jdbc:postgresql://127.0.0.1:${postgres.port}/postgres?user=postgres`]);
  const copies = tables.flatMap((table) => ['-c', `\\copy ${table} to ${table}.csv csv header`]);
  await run(join(postgresPrograms(), 'psql'), ['-X', ...copies, postgres.url], { cwd });
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => line.split(' '));
  return new Map(lines.map(([name = '', ...times]) => [name, times.map(Number)]));
}

it('the triggers of a store that Quartz has written run at its next 100 times, with their job data', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'lts-quartz-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const expected = await exportStore(cwd);
  const files = tables.map((table) => `${table}.csv`);
  const { out, err } = await lts(['import', 'quartz', ...files, '--zone', 'Europe/Berlin'], { cwd });
  expect(err.match(/(?<=^LEFT_OUT +trigger )\S+/gm)).toEqual(['calendar-two-weeks']);
  expect(err).not.toContain('warning');
  expected.delete('calendar-two-weeks');
  expect(expected.size).toBe(52);

  const fired = new Map([...expected.keys()].map((name): [string, number[]] => [name, []]));
  const jobData = new Set<string>();
  const report = ({ job: { extParams }, scheduledTime }: RunnerContext): void => {
    fired.get(extParams['trigger'] ?? '')?.push(Number(scheduledTime));
    jobData.add(`${extParams['title']} ${extParams['days']}`);
  };
  const scheduler = await played({ workers: { shop: { QuartzStore$Report: report } }, now: new Date() });
  for (const job of (parse(out) as { jobs: Record<string, unknown>[] }).jobs)
    await scheduler.client.submit(jobFromRecord({ place: 'the import', read: () => job }) as NewJob);
  for (const [name, times] of [...expected].toSorted(([, a], [, b]) => Math.max(...a) - Math.max(...b))) {
    await scheduler.advance(new Date(Math.max(...times)));
    // A trigger with fewer times must end by itself.
    if (times.length === 100) await scheduler.client.schedules.delete({ node_group: 'shop', task_id: name });
  }
  await scheduler.advance('400d');

  const found = [...expected].flatMap(([name, times]) => {
    const quartz = [...times.map(formatInstant), 'the end'];
    const here = [...(fired.get(name) ?? []).map(formatInstant), 'the end'];
    const at = quartz.findIndex((time, index) => time !== here[index]);
    return at === -1 ? [] : [[name, { quartz: quartz[at], here: here[at] }]];
  });
  expect(Object.fromEntries(found)).toEqual(differences);
  expect([...jobData]).toEqual(['日报, "all" 7']);
});
