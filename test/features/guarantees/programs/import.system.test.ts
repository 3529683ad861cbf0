// System parts: none.
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { Site } from '../../../harness/programs/site.ts';
import { eventually } from '../../../kit/eventually.ts';

const runners = new URL('import-runners.js', import.meta.url);
const emails = Array.from({ length: 1_500 }, (_, at) => `sean.o'brien+${at}@例え.example`);
const startsPerSecond = 100;

it('an import of 1,500 rows into a rate-limited group writes each row once, although its worker is killed', async () => {
  const site = new Site(packageRoot);
  onTestFinished(() => site.close());
  await site.start();
  await site.client.limits.setGroup({ node_group: 'crm', starts_per_second: startsPerSecond });
  const importer = site.startWorker(runners);
  site.startWorker(runners, packageRoot, 'crm', 'crm');
  const records = site.recordsOf('import');
  const task = { task_id: 'import', node_group: 'shop' };
  await site.client.submit({ ...task, type: 'import', payload_json: emails });

  await eventually(() => records.effects.length >= 200);
  expect((await site.client.get(task)).parts).toMatchObject({ failed: 0, has_more: false });
  importer.kill();
  await importer.exited();
  site.startWorker(runners);
  const run = await site.untilEnd('import');

  expect(run).toMatchObject({ message: '1125750', parts: { total: 1_500, succeeded: 1_500, failed: 0 } });
  const rows = records.effects.map((line) => line.split(' '));
  expect(rows.map(([, email]) => email ?? '').toSorted()).toEqual(emails.toSorted());
  // The limit lets one second's jobs start at once.
  const seconds = (Number(rows.at(-1)?.[0]) - run.created_at) / 1_000;
  expect(seconds).toBeGreaterThanOrEqual(emails.length / startsPerSecond - 1);
  expect(await site.warningsOf('import')).toEqual([]);
});
