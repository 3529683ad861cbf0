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
  return againstStream(options, 'Go', async (folder) => {
    await runGo('build', '-o', join(folder, 'drain'), join(packageRoot, 'test/bench/go/drain.go'));
    return [join(folder, 'drain')];
  });
}

/** Measures a library's worker against the stream of Node.js, in alternating rounds. */
async function againstStream(options: Options, language: string, build: Build): Promise<Report> {
  const { scenario, store, jobs, rounds } = options;
  const folder = mkdtempSync(join(tmpdir(), `lts-${scenario}-`));
  const [command, ...words] = await build(folder);
  const servers = await startPollServers(options);
  const client = new JobClient({ gateway: servers.gateway, submitTimeout: 120_000 });
  const child = spawn(command, [...words, servers.gateway], { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const inChild = async (group: string): Promise<Drained> => {
    child.stdin.write(`${group} ${jobs} ${slots}\n`);
    const [starts, nanos] = String((await lines.next()).value).split(' ');
    return { starts: Number(starts), ms: Number(nanos) / 1e6 };
  };
  const workers = [
    { name: 'Node.js', drain: (group: string) => inNode(servers.tracker, group, jobs), rates: [] as number[] },
    { name: language, drain: inChild, rates: [] as number[] },
  ];
  try {
    for (let round = 0; round < warmUps + rounds; round++)
      for (const { name, drain, rates } of workers) {
        const group = `${name}-${round}`;
        await client.submitMany(Array.from({ length: jobs }, (_, n) => ({ task_id: `t${n}`, node_group: group })));
        const { starts, ms } = await drain(group);
        if (starts !== jobs) throw new Error(`${name} has started ${starts} attempts for ${jobs} jobs`);
        if (round >= warmUps) rates.push((1_000 * jobs) / ms);
      }
  } finally {
    child.kill('SIGKILL');
    await client.close();
    await servers.stop();
    rmSync(folder, { recursive: true });
  }
  const rows = workers.map(({ name, rates }) => ({ name, rate: median(rates), rates }));
  const cells = rows.map(({ name, rate, rates }) => [name, whole(rate), ratioRange(rates, rows[0]?.rates ?? [])]);
  const title = `${scenario}: ${store}; ${whole(jobs)} empty jobs, ${slots} slots; medians of ${rounds} rounds`;
  return {
    text: `${title}\n${table(['', 'jobs/s', 'of the stream'], cells)}`,
    json: { scenario, store, jobs, workers: rows },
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
