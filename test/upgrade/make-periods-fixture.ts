// Lets the test scheduler of a built checkout bill from December 2025 to 1 March 2026, and keeps its store.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import type * as embedded from '../../services/embedded/test-scheduler.ts';
import { packageRoot } from '../../shared/package-root.ts';
import type * as time from '../../shared/time/test-clock.ts';
import { billingWorker, type Bills } from './billing-worker.ts';

const [root, name] = process.argv.slice(2);
if (root === undefined || name === undefined) {
  process.stderr.write('usage: node dist/test/upgrade/make-periods-fixture.js CHECKOUT NAME\n');
  process.exit(2);
}
const built = resolve(root, 'dist');
const { startTestScheduler } = (await import(join(built, 'services/embedded/test-scheduler.js'))) as typeof embedded;
const { TestClock } = (await import(join(built, 'shared/time/test-clock.js'))) as typeof time;

const [bills, dataDir]: [Bills, string] = [{}, mkdtempSync(join(tmpdir(), 'lts-periods-'))];
const scheduler = await startTestScheduler(
  { now: '2025-12-20T00:00:00Z', ...billingWorker(bills) },
  TestClock,
  dataDir,
);
await scheduler.call('CatalogService/PutCatalogEntry', {
  name: 'c',
  value: { calendar: { rules: [{ days: ['SAT-SUN'] }] } },
});
const monthly = { node_group: 'g', time_zone: 'Europe/Berlin', data_period: { unit: 'MONTH' } } as const;
for (const job of [
  { task_id: 'previous', cron_expression: '0 9 1 * *', calendar: { name: 'c', shift: 'PREVIOUS' } },
  { task_id: 'next', cron_expression: '0 9 L * *', calendar: { name: 'c', shift: 'NEXT' } },
  { task_id: 'last-open', cron_expression: '0 9 * * *', calendar: { name: 'c', open_day: -1 } },
  { task_id: 'edited', cron_expression: '0 9 1 * *' },
  { task_id: 'deleted', cron_expression: '0 9 1 * *' },
  { task_id: 'suspended', cron_expression: '0 9 1 * *' },
] as const)
  await scheduler.client.submit({ ...monthly, ...job });
const suspended = { task_id: 'suspended', node_group: 'g' };
await scheduler.advance(new Date('2026-01-20T00:00:00Z'));
await scheduler.client.schedules.suspend(suspended);
await scheduler.advance(new Date('2026-02-10T00:00:00Z'));
await scheduler.client.schedules.resume(suspended);
await scheduler.advance(new Date('2026-03-01T12:00:00Z'));
await scheduler.client.schedules.delete({ task_id: 'deleted', node_group: 'g' });
await scheduler.close();

const folder = join(packageRoot, 'test/upgrade/fixtures', name, 'periods-sqlite');
mkdirSync(folder, { recursive: true });
writeFileSync(join(folder, 'queue.db.gz'), gzipSync(readFileSync(join(dataDir, 'queue.db'))));
writeFileSync(join(folder, 'printed.json.gz'), gzipSync(JSON.stringify(bills)));
rmSync(dataDir, { recursive: true });
