import { spawn } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { classPathOf, compileJava, javaProgram } from '../../harness/libraries/jars.ts';
import { eventually } from '../../kit/eventually.ts';
import { go as runGo } from '../../kit/go.ts';
import { runSql } from '../../kit/replica-pair.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { startPollServers } from '../ours/poll-servers.ts';
import { type Report, table } from '../report.ts';
import { ratioRange, whole } from './numbers.ts';

const slots = 64;
/** Rounds that are not counted, while the JVM and the servers compile their code. */
const warmUps = 2;

/** The number of starts, and the time from the first to the last. */
interface Drained {
  starts: number;
  ms: number;
}

/** A worker that drains one queue after another. */
interface Program {
  name: string;
  drain(group: string, jobs: number): Promise<Drained>;
  stop(): void;
}

/** Builds a library's program in a folder, and returns its command line. */
type Build = (folder: string) => Promise<[string, ...string[]]>;

export function java(options: Options): Promise<Report> {
  return againstStream(options, 'Java', async (folder) => {
    cpSync(join(packageRoot, 'test/bench/java'), folder, { recursive: true });
    await compileJava(folder);
    return [javaProgram(), '-cp', classPathOf(folder), 'Drain'];
  });
}

export function go(options: Options): Promise<Report> {
  const build: Build = async (folder) => {
    await runGo('build', '-o', join(folder, 'drain'), join(packageRoot, 'test/bench/go/drain.go'));
    return [join(folder, 'drain')];
  };
  return againstStream(options, 'Go', build, startRiver);
}

/** Starts River on a database of its own in our PostgreSQL. It fills its queues itself. */
async function startRiver(folder: string, url: string): Promise<Program> {
  await runGo('build', '-C', join(packageRoot, 'test/bench/go/river'), '-o', join(folder, 'river'));
  await runSql(url, 'CREATE DATABASE river');
  return startProgram('River', join(folder, 'river'), [new URL('/river', url).href]);
}

function startProgram(name: string, command: string, args: string[]): Program {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    name,
    async drain(group, jobs) {
      child.stdin.write(`${group} ${jobs} ${slots}\n`);
      const [starts, nanos] = String((await lines.next()).value).split(' ');
      return { starts: Number(starts), ms: Number(nanos) / 1e6 };
    },
    stop: () => void child.kill('SIGKILL'),
  };
}

/** Measures a library's worker against the stream of Node.js and, on PostgreSQL, its peer, in alternating rounds. */
async function againstStream(
  options: Options,
  language: string,
  build: Build,
  startPeer?: (folder: string, postgresUrl: string) => Promise<Program>,
): Promise<Report> {
  const { scenario, jobs, rounds } = options;
  const folder = mkdtempSync(join(tmpdir(), `lts-${scenario}-`));
  const [command, ...words] = await build(folder);
  const servers = await startPollServers(options);
  const client = new JobClient({ gateway: servers.gateway, submitTimeout: 120_000 });
  const node: Program = { name: 'Node.js', drain: (group) => inNode(servers.tracker, group, jobs), stop() {} };
  const ours = [node, startProgram(language, command, [...words, servers.gateway])];
  const programs = [...ours];
  const rates = new Map<string, number[]>();
  try {
    if (startPeer && servers.postgresUrl) programs.push(await startPeer(folder, servers.postgresUrl));
    for (let round = 0; round < warmUps + rounds; round++)
      for (const [at, program] of programs.entries()) {
        const group = `queue-${at}-${round}`;
        if (ours.includes(program))
          await client.submitMany(Array.from({ length: jobs }, (_, n) => ({ task_id: `t${n}`, node_group: group })));
        const { starts, ms } = await program.drain(group, jobs);
        if (starts !== jobs) throw new Error(`${program.name} has started ${starts} attempts for ${jobs} jobs`);
        if (round >= warmUps) rates.getOrInsert(program.name, []).push((1_000 * jobs) / ms);
      }
  } finally {
    for (const program of programs) program.stop();
    await client.close();
    await servers.stop();
    rmSync(folder, { recursive: true });
  }
  return report(options, rates);
}

function report({ scenario, store, jobs, rounds }: Options, ratesByName: Map<string, number[]>): Report {
  const workers = Array.from(ratesByName, ([name, rates]) => ({ name, rate: median(rates), rates }));
  const [stream, , peer] = workers;
  const cells = workers.map(({ name, rate, rates }) => [
    name,
    whole(rate),
    ratioRange(rates, stream?.rates ?? []),
    ...(peer ? [ratioRange(rates, peer.rates)] : []),
  ]);
  const title = `${scenario}: ${store}; ${whole(jobs)} empty jobs, ${slots} slots; medians of ${rounds} rounds`;
  return {
    text: `${title}\n${table(['', 'jobs/s', 'of the stream', ...(peer ? [`of ${peer.name}`] : [])], cells)}`,
    json: { scenario, store, jobs, workers },
    fault: undefined,
  };
}

async function inNode(tracker: string, nodeGroup: string, jobs: number): Promise<Drained> {
  const times: number[] = [];
  const runners = (): void => void times.push(systemClock.monotonic());
  const worker = new TaskTracker({ trackers: [tracker], nodeGroup, runners, workThreads: slots, dataDir: false });
  await worker.start();
  await eventually(() => times.length >= jobs, { timeoutMs: 1_200_000, everyMs: 50 });
  await worker.drain();
  return { starts: times.length, ms: (times.at(-1) ?? 0) - (times[0] ?? 0) };
}
