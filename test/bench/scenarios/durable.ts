/* Durable steps beside DBOS on one PostgreSQL, and the growth of their cost with the length of a run. */
import { type ChildProcess, fork, spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { lastingPort } from '../../kit/ports.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { runSql } from '../../kit/replica-pair.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import type { Load } from '../peers/durable-program.ts';
import { installExtraPeers, installPythonDbos } from '../peers/extra-peers.ts';
import { type Report, table } from '../report.ts';
import { ratioRange, whole } from './numbers.ts';

const loads: Load[] = [
  { runs: 200, steps: 10, bytes: 50 },
  { runs: 40, steps: 30, bytes: 1_000 },
  { runs: 10, steps: 300, bytes: 50 },
  { runs: 1, steps: 300, bytes: 50 },
];
const warmUpRounds = 2;

/** Returns the steps a second. Throws if a step was lost or repeated. */
async function rateOf(program: ChildProcess, load: Load): Promise<number> {
  const answered = once(program, 'message');
  program.send(load);
  const [{ ms, calls }] = (await answered) as [{ ms: number; calls: number }];
  if (calls !== load.runs * load.steps) throw new Error(`${calls} steps have run for ${JSON.stringify(load)}`);
  return (1_000 * calls) / ms;
}

async function compare(programs: ChildProcess[], rounds: number): Promise<string[][]> {
  const rows: string[][] = [];
  for (const load of loads) {
    const rates = programs.map((): number[] => []);
    for (let round = 0; round < warmUpRounds + rounds; round++)
      for (const [at, program] of programs.entries()) rates[at]?.push(await rateOf(program, load));
    const [ours = [], peer] = rates.map((each) => each.slice(warmUpRounds));
    rows.push([
      `${load.runs} × ${load.steps} steps of ${load.bytes} bytes`,
      whole(median(ours)),
      ...(peer ? [whole(median(peer)), ratioRange(ours, peer)] : []),
    ]);
  }
  return rows;
}

async function growth(program: ChildProcess, written: () => Promise<number>): Promise<string[][]> {
  const rows: string[][] = [];
  for (const steps of [100, 1_000, 10_000]) {
    const before = await written();
    const rate = await rateOf(program, { runs: 1, steps, bytes: 1_000 });
    rows.push([whole(steps), (1_000 / rate).toFixed(2), whole(((await written()) - before) / steps)]);
  }
  return rows;
}

/** Installs DBOS if it is wanted, and returns the function that starts the application for an address. */
function starterOf(isPython: boolean, hasDbos: boolean): (address: string) => ChildProcess {
  const stdio: StdioOptions = ['ignore', 2, 2, 'ipc'];
  if (!isPython) {
    if (hasDbos) installExtraPeers();
    return (address) => fork(new URL('../peers/durable-program.js', import.meta.url), [address], { stdio });
  }
  const interpreter = hasDbos ? installPythonDbos() : systemPart('python');
  const script = join(packageRoot, 'test/bench/python/durable_program.py');
  const env = { PYTHONPATH: join(packageRoot, 'clients/python') };
  return (address) => spawn(interpreter, ['-B', script, address], { stdio, env });
}

export async function durableSteps({ scenario, store, rounds }: Options): Promise<Report> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-bench-durable-'));
  const isPython = scenario === 'python-durable';
  const start = starterOf(isPython, store === 'postgres');
  const postgres = store === 'postgres' ? await startPostgres() : undefined;
  const ofStore = postgres ? ['--store', store, '--postgres-url', postgres.url, '--registry', 'postgres'] : [];
  const tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', folder, ...ofStore]);
  const programs: ChildProcess[] = [];
  let gateway: ServiceProcess | undefined;
  // The WAL of PostgreSQL, or all that the process with SQLite writes.
  const written = async (): Promise<number> =>
    Number(
      postgres
        ? (await runSql(postgres.url, "SELECT pg_current_wal_lsn() - '0/0' AS bytes"))[0]?.['bytes']
        : /wchar: (\d+)/.exec(readFileSync(`/proc/${tracker.pid}/io`, 'utf8'))?.[1],
    );
  try {
    let ours = await tracker.address();
    if (isPython) {
      const json = `127.0.0.1:${await lastingPort()}`;
      const listen = ['--listen', '127.0.0.1:0', '--http-listen', json];
      gateway = new ServiceProcess([
        'job-client',
        '--trackers',
        ours,
        '--data-dir',
        join(folder, 'gateway'),
        ...listen,
      ]);
      await gateway.address();
      ours = `http://${json}`;
    }
    for (const address of [ours, ...(postgres ? [postgres.url] : [])]) {
      const program = start(address);
      programs.push(program.once('exit', (code) => code && program.emit('error', new Error('a program has failed'))));
      await once(program, 'message');
    }
    const [rates, costs] = [await compare(programs, rounds), await growth(programs[0] as ChildProcess, written)];
    const tables = [
      table(['steps a second', 'lts', ...(postgres ? ['DBOS', 'ratio'] : [])], rates),
      table(['steps of 1,000 bytes in one run', 'ms a step', 'bytes written a step'], costs),
    ];
    return {
      text: [`${scenario} on ${store}: medians of ${rounds} rounds`, ...tables].join('\n'),
      json: { scenario, rates, costs },
      fault: undefined,
    };
  } finally {
    for (const program of programs) program.kill('SIGKILL');
    await gateway?.stop();
    await tracker.stop();
    await postgres?.stop();
    rmSync(folder, { recursive: true });
  }
}
