import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { runSql } from '../../kit/replica-pair.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { type Report, table } from '../report.ts';
import { ratioRange, whole } from './numbers.ts';

const figures = ['start_ms', 'first_job_ms', 'idle_mb'] as const;
type Figures = Record<(typeof figures)[number], number>;

/** Times count from the start of the process. Memory is the resident set after a job and two idle seconds. */
const program = `(async () => {
  const { Scheduler } = await import('light-task-scheduler/embedded');
  const lts = await Scheduler.start({ ...JSON.parse(process.argv[1]), workers: { shop: { bill() {} } } });
  const start_ms = performance.now();
  await lts.client.run({ task_id: 'bill', node_group: 'shop', type: 'bill' });
  const first_job_ms = performance.now();
  await new Promise((resolve) => setTimeout(resolve, 2000));
  console.log(JSON.stringify({ start_ms, first_job_ms, idle_mb: process.memoryUsage.rss() / 1e6 }));
  await lts.drain();
})()`;

/** Measures the embedded scheduler on an existing store, in turn with another release. */
export async function embeddedStart({ rounds, release, store }: Options): Promise<Report> {
  const roots = [packageRoot, ...(release === undefined ? [] : [release])];
  const folder = mkdtempSync(join(tmpdir(), 'lts-bench-start-'));
  const postgres = store === 'postgres' ? await startPostgres() : undefined;
  const measure = (cwd: string, at: number): Figures => {
    const settings = postgres && { store, postgresUrl: new URL(`/lts${at}`, postgres.url).href };
    const options = JSON.stringify({ dataDir: join(folder, String(at)), settings });
    return JSON.parse(execFileSync(process.execPath, ['-e', program, options], { cwd, encoding: 'utf8' })) as Figures;
  };
  try {
    if (postgres) for (const at of roots.keys()) await runSql(postgres.url, `CREATE DATABASE lts${at}`);
    // The first round creates the stores.
    const measured = Array.from({ length: rounds + 1 }, () => roots.map(measure)).slice(1);
    const of = (name: keyof Figures, at: number): number[] => measured.map((round) => round[at]?.[name] ?? Number.NaN);
    const medians = (name: keyof Figures): number[] => roots.map((_, at) => median(of(name, at)));
    const rows = figures.map((name) => [
      name,
      ...medians(name).map((each) => whole(each)),
      ...(release ? [ratioRange(of(name, 0), of(name, 1))] : []),
    ]);
    return {
      text: `embedded on ${store}: medians of ${rounds} rounds\n${table(['', 'lts', ...(release ? [release, 'ratio'] : [])], rows)}`,
      json: { scenario: 'embedded', ...Object.fromEntries(figures.map((name) => [name, medians(name)])) },
      fault: undefined,
    };
  } finally {
    await postgres?.stop();
    rmSync(folder, { recursive: true });
  }
}
