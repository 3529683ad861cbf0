// The benchmark: `npm run bench -- --scenario NAME`. Our own services as users start them and, with --peers, other job
// systems on their own real servers; every process and every store is started here.
import { spawnSync } from 'node:child_process';
import { durableSteps } from './scenarios/durable.ts';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { failRun } from '../kit/read-arguments.ts';
import { type Options, readOptions, type ScenarioName, usage } from './options.ts';
import type { Report } from './report.ts';
import { access } from './scenarios/access.ts';
import { ceiling } from './scenarios/ceiling.ts';
import { compare } from './scenarios/compare.ts';
import { consoleCosts } from './scenarios/console.ts';
import { disk } from './scenarios/disk.ts';
import { failover } from './scenarios/failover.ts';
import { feeds } from './scenarios/feeds.ts';
import { growth } from './scenarios/growth.ts';
import { groups } from './scenarios/groups.ts';
import { embeddedStart } from './scenarios/embedded-start.ts';
import { imports } from './scenarios/imports.ts';
import { latency } from './scenarios/latency.ts';
import { application, backlog, results, steady } from './scenarios/loads.ts';
import { pollers } from './scenarios/pollers.ts';
import { go, java } from './scenarios/libraries.ts';
import { python } from './scenarios/python.ts';
import { retention } from './scenarios/retention.ts';
import { rules } from './scenarios/rules.ts';
import { batches } from './scenarios/batches.ts';
import { subtasks } from './scenarios/subtasks.ts';
import { throughput } from './scenarios/throughput.ts';
import { timers } from './scenarios/timers.ts';
import { sleepers } from './scenarios/sleepers.ts';
import { outbox } from './scenarios/outbox.ts';
import { waiting } from './scenarios/waiting.ts';
import { waits } from './scenarios/waits.ts';
import { workers } from './scenarios/workers.ts';
import { workflows } from './scenarios/workflows.ts';

const scenarios: Record<ScenarioName, (options: Options) => Promise<Report>> = {
  throughput: (options) => compare(throughput, options),
  latency: (options) => compare(latency, options),
  groups,
  failover,
  timers,
  waiting,
  waits,
  outbox,
  sleepers,
  pollers,
  java,
  go,
  python,
  growth,
  retention,
  disk,
  ceiling,
  subtasks,
  batches,
  workflows,
  access,
  console: consoleCosts,
  rules,
  application: (options) => compare(application, options),
  steady: (options) => compare(steady, options),
  results: (options) => compare(results, options),
  backlog: (options) => compare(backlog, options),
  workers,
  imports,
  embedded: embeddedStart,
  durable: durableSteps,
  'python-durable': durableSteps,
  feeds,
};

/** Installs the servers of other job systems, which no test needs. */
function installPeers(): void {
  const script = join(packageRoot, 'deploy/install-test-parts.mjs');
  const { status } = spawnSync(process.execPath, [script, 'peers'], { stdio: ['ignore', 2, 2] });
  if (status !== 0) throw new Error('the servers of the other job systems are missing');
}

/** Returns the exit code: 0 measured, 1 failed or jobs were lost or repeated, 2 bad arguments. */
async function main(args: string[]): Promise<number> {
  const options = readOptions(args);
  if (options === undefined) {
    process.stdout.write(usage);
    return 0;
  }
  if (options.peers) installPeers();
  const { text, json, fault } = await scenarios[options.scenario](options);
  process.stdout.write(`${text}\n`);
  if (options.json) process.stdout.write(`${JSON.stringify(json)}\n`);
  if (fault === undefined) return 0;
  process.stderr.write(`${fault}\n`);
  return 1;
}

// Each server and child process has an exit handler.
process.setMaxListeners(0);
// An exit by a signal also runs the exit handlers, which stop every server and delete its folder.
for (const [signal, code] of [
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const) {
  process.once(signal, () => {
    process.stderr.write(`interrupted by ${signal}; nothing was measured to the end\n`);
    process.exit(code);
  });
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  process.exitCode = failRun(error, usage);
}
