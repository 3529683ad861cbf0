import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import Table from 'cli-table3';
import { JobClient, type JobResult } from '../../services/job-client/index.ts';
import { contract } from '../../shared/grpc/contract.ts';
import type { Instance__Output } from '../../shared/grpc/generated/lts/v1/Instance.ts';
import { packageRoot } from '../../shared/package-root.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { withDeadline } from '../../shared/time/deadline.ts';
import { openBoard } from './board.ts';
import { check, type Verdict } from './check.ts';
import { demonstrateCluster } from './cluster/demonstrate.ts';
import { countDirectly, type Totals } from './count.ts';
import { makeJobs, resultGroup } from './jobs.ts';
import { openInbox, runNightly } from './nightly.ts';
import { repositoryFiles } from './repository-files.ts';
import { slotsPerWorker, startSuite, type Suite, workerGroup } from './suite.ts';

// Runs a real piece of work on all services: a job counts files of the repository by map-reduce, with a part for each. One job
// is poison, one asks to run later, one is timed, and one of the two workers is killed half way.

const timeoutMs = 300_000;
/** Keeps the demonstration short, however the repository grows. */
const maxFiles = 300;
const pollIntervalMs = 300;
const say = (text: string): void => void process.stdout.write(`${text}\n`);

/** Runs all jobs, kills a worker half way, and returns the results by task_id. */
async function work(suite: Suite, paths: readonly string[]): Promise<Map<string, JobResult>> {
  const client = new JobClient({ gateway: suite.gateway, nodeGroup: resultGroup });
  const jobs = makeJobs(packageRoot, paths, systemClock.now());
  const total = jobs.length + paths.length;
  const board = openBoard(total);
  try {
    const results = new Map<string, JobResult>();
    client.onResult((result) => void results.set(result.task_id, result));
    for (const submitted of await client.submitMany(jobs)) {
      if (submitted.outcome !== 'SUBMIT_OUTCOME_ACCEPTED')
        throw new Error(`a job was not accepted: ${submitted.outcome} ${submitted.message}`);
    }
    const finish = async (): Promise<void> => {
      let victim = suite.workers[1];
      while (results.size < jobs.length) {
        await systemClock.sleep(pollIntervalMs);
        const ended = [...(await readInstances(suite)).values()].filter(({ ended_at: at }) => at > 0).length;
        board.done(ended);
        if (victim === undefined || ended < total / 2) continue;
        board.note(`${victim.name} (process ${victim.pid}) is killed`);
        await victim.kill();
        victim = undefined;
      }
    };
    await withDeadline(finish(), timeoutMs, `the work (${total} jobs and parts)`);
    return results;
  } finally {
    board.close();
    await client.close();
  }
}

/** Reads the state of every job through the gateway, by task_id. */
function readInstances(suite: Suite): Promise<Map<string, Instance__Output>> {
  const admin = new contract.AdminService(suite.gateway, credentials.createInsecure());
  const found = new Map<string, Instance__Output>();
  return new Promise((resolve, reject) => {
    const readPage = (token: string): void => {
      admin.listInstances(
        { node_group: workerGroup, with_parts: true, page_size: 1_000, page_token: token },
        { deadline: systemClock.now() + 5_000 },
        (error, page) => {
          if (error) return reject(error);
          for (const instance of page?.instances ?? []) found.set(instance.job?.task_id ?? '', instance);
          if (page !== undefined && page.next_page_token !== '') return readPage(page.next_page_token);
          admin.close();
          resolve(found);
        },
      );
    };
    readPage('');
  });
}

function printReport({ byWorkers, directly }: Verdict, instances: Instance__Output[], tookMs: number): void {
  const sum = (of: (instance: Instance__Output) => number): number =>
    instances.reduce((total, instance) => total + of(instance), 0);
  const totals = new Table({
    head: ['', 'files', 'lines', 'words', 'bytes', 'sha256 of all'],
    style: { head: [], border: [] },
  });
  const row = (name: string, { files, lines, words, bytes, sha256 }: Totals): (string | number)[] => [
    name,
    files,
    lines,
    words,
    bytes,
    sha256.slice(0, 16),
  ];
  totals.push(row('by parts', byWorkers), row('directly', directly));
  say(totals.toString());
  const numbers = new Table({
    head: ['jobs', 'attempts', 'retries', 'requeues', 'time'],
    style: { head: [], border: [] },
  });
  numbers.push([
    instances.length,
    sum((one) => one.attempt),
    sum((one) => one.retry_times),
    sum((one) => one.lost_times),
    `${(tookMs / 1_000).toFixed(1)} s`,
  ]);
  say(numbers.toString());
}

async function demonstrate(folder: string): Promise<boolean> {
  const files = repositoryFiles(packageRoot);
  const paths = files.slice(0, maxFiles);
  const startedAt = systemClock.monotonic();
  say(`Starting a JobTracker, a gateway and two workers with ${slotsPerWorker} slots each …`);
  const inbox = await openInbox();
  const suite = await startSuite(folder, inbox.address);
  say(
    `  JobTracker ${suite.tracker}, gateway ${suite.gateway}, workers ${suite.workers.map((worker) => worker.pid).join(', ')} (process ids)`,
  );
  try {
    const results = await work(suite, paths);
    const instances = await readInstances(suite);
    const direct = new Map(paths.map((path) => [path, countDirectly(join(packageRoot, path))]));
    const verdict = check({ results, instances, direct });
    printReport(verdict, [...instances.values()], systemClock.monotonic() - startedAt);
    say('A workflow counts the documentation, lets a script write a report, and posts it …');
    const pages = files.filter((path) => path.startsWith('docs/') && path.endsWith('.md'));
    const faults = [...verdict.faults, ...(await runNightly(suite, inbox, packageRoot, pages))];
    for (const line of inbox.received) say(`  ${line.trim()}`);
    for (const fault of faults) say(`WRONG: ${fault}`);
    const stubborn = await suite.stop();
    for (const name of stubborn) say(`WRONG: ${name} did not leave when it was asked to`);
    const isGood = faults.length === 0 && stubborn.length === 0;
    if (isGood)
      say(`The totals of ${paths.length} parts equal those computed directly, and all other jobs ended as planned.`);
    return isGood;
  } finally {
    await suite.stop();
    inbox.close();
  }
}

const options = process.argv.slice(2);
if (!['', '--cluster', '--cluster --keep'].includes(options.toSorted().join(' '))) {
  process.stderr.write('usage: npm run demo [-- --cluster [--keep]]\n');
  process.exit(2);
}
const folder = mkdtempSync(join(tmpdir(), 'lts-demo-'));
const removeFolder = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
process.once('exit', removeFolder);
let onSignal = (): void => {
  // Removes the folder last, after the listeners that kill the processes.
  process.off('exit', removeFolder).once('exit', removeFolder).exit(1);
};
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => onSignal());
const untilSignal = (): Promise<void> => new Promise((resolve) => (onSignal = resolve));
try {
  const isGood = options.includes('--cluster')
    ? await demonstrateCluster(folder, options.includes('--keep') ? untilSignal : undefined)
    : await demonstrate(folder);
  process.exitCode = isGood ? 0 : 1;
} catch (error) {
  say(`WRONG: ${error instanceof Error ? error.message : String(error)}`);
  // A server that started before the failure would keep this process alive.
  process.exit(1);
}
