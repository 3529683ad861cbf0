// Lets the test scheduler of a built checkout of 0.22.0 bill from December 2025 to 1 March 2026, and keeps its store.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import type * as embedded from '../../services/embedded/test-scheduler.js';
import { packageRoot } from '../../shared/package-root.js';
import type * as time from '../../shared/time/test-clock.js';
import { billingWorker, type Bills } from './billing-worker.js';

const built = resolve(process.argv[2] ?? '', 'dist');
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
] as const)
  await scheduler.client.submit({ ...monthly, ...job });
await scheduler.advance(new Date('2026-03-01T12:00:00Z'));
await scheduler.close();

const folder = join(packageRoot, 'test/upgrade/fixtures/f7e2bae0/periods-sqlite');
mkdirSync(folder, { recursive: true });
writeFileSync(join(folder, 'queue.db.gz'), gzipSync(readFileSync(join(dataDir, 'queue.db'))));
writeFileSync(join(folder, 'printed.json.gz'), gzipSync(JSON.stringify(bills)));
rmSync(dataDir, { recursive: true });
