import { execFileSync } from 'node:child_process';
import { packageRoot } from '../../../shared/package-root.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { type Report, roundMs, table } from '../report.ts';
import { ratio, whole } from './numbers.ts';

const modules = ['light-task-scheduler/client', 'light-task-scheduler/worker', 'bullmq', 'graphile-worker'];

/** Returns how long a fresh process takes to import a module, without the start of Node.js. */
function importMs(name: string): number {
  const script = `const at = performance.now(); await import('${name}'); console.log(performance.now() - at);`;
  return Number(
    execFileSync(process.execPath, ['--input-type=module', '-e', script], { cwd: packageRoot, encoding: 'utf8' }),
  );
}

/** Measures the import of each library, in turn. */
export async function imports({ rounds }: Options): Promise<Report> {
  const measured = Array.from({ length: rounds }, () => modules.map(importMs));
  const times = modules.map((_, at) => median(measured.map((round) => round[at] ?? Number.NaN)));
  const peerMs = times[modules.indexOf('bullmq')] ?? Number.NaN;
  const rows = modules.map((name, at) => [name, whole(times[at] ?? 0), ratio(times[at] ?? 0, peerMs)]);
  return {
    text: `imports: medians of ${rounds} rounds\n${table(['', 'ms', 'against bullmq'], rows)}`,
    json: {
      scenario: 'imports',
      import_ms: Object.fromEntries(modules.map((name, at) => [name, roundMs(times[at] ?? 0)])),
    },
    fault: undefined,
  };
}
