import { execFile } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { OwnServer, serverFolder } from '../../kit/own-server.ts';
import { startRedis } from '../../kit/redis.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { storeParent } from '../frame/disk.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { startPollServers } from '../ours/poll-servers.ts';
import { type Report, table } from '../report.ts';
import { ratioRange, whole } from './numbers.ts';

const processes = 8;
/** Length of a line that python/effect.py writes. */
const effectBytes = 32;

interface System {
  name: string;
  program: string;
  url: string;
  rates: number[];
}

/** Measures the Python library against Celery, in alternating rounds after one that warms the servers up. */
export async function python(options: Options): Promise<Report> {
  const { store, jobs, rounds } = options;
  const redis = await startRedis({ parent: storeParent(), synced: true });
  const servers = await startPollServers(options);
  const systems: System[] = [
    { name: 'LTS', program: 'with_lts.py', url: `http://${servers.json}`, rates: [] },
    { name: 'Celery', program: 'with_celery.py', url: `redis://${redis.host}:${redis.port}`, rates: [] },
  ];
  try {
    for (let round = 0; round <= rounds; round++)
      for (const system of systems) {
        const rate = await drain(system, `round-${round}`, jobs);
        if (round > 0) system.rates.push(rate);
      }
  } finally {
    await redis.stop();
    await servers.stop();
  }
  const rows = systems.map(({ name, rates }) => ({ name, rate: median(rates), rates }));
  return {
    text: [
      `python: ${store}; ${whole(jobs)} short jobs, ${processes} processes; medians of ${rounds} rounds`,
      table(
        ['', 'jobs/s', 'to Celery', 'rounds'],
        rows.map(({ name, rate, rates }) => [
          name,
          whole(rate),
          ratioRange(rates, rows[1]?.rates ?? []),
          rates.map((each) => whole(each)).join(' '),
        ]),
      ),
    ].join('\n'),
    json: { scenario: 'python', store, jobs, systems: rows },
    fault: undefined,
  };
}

/** Fills a queue, and returns the jobs a second from the first effect to the last. Throws unless each job ran once. */
async function drain({ name, program, url }: System, queue: string, jobs: number): Promise<number> {
  const [command, folder] = [systemPart('python'), serverFolder('lts-python')];
  const [file, script] = [join(folder, 'effects'), join(packageRoot, 'test/bench/python', program)];
  const env = { PYTHONPATH: join(packageRoot, 'clients/python') };
  const argsOf = (mode: string, count: number): string[] => ['-B', script, mode, url, queue, String(count), file];
  await promisify(execFile)(command, argsOf('submit', jobs), { env });
  const worker = new OwnServer({ name, command, args: argsOf('work', processes), folder, env, stopSignal: 'SIGTERM' });
  try {
    await eventually(() => !worker.running || statSync(file).size >= jobs * effectBytes, {
      timeoutMs: 1_200_000,
      everyMs: 200,
    });
    const effects = Array.from(readFileSync(file, 'utf8').matchAll(/^(\d+) (\d+)$/gm));
    const distinct = new Set(effects.map(([, number]) => number)).size;
    if (distinct !== jobs || effects.length !== jobs)
      throw new Error(`${name} has run ${distinct} of ${jobs} jobs, ${effects.length} times in all`);
    return (1e6 * jobs) / (Number(effects.at(-1)?.[2]) - Number(effects[0]?.[2]));
  } finally {
    await worker.stop();
  }
}
