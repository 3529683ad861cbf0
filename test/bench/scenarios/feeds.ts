/* Feeds beside the streams of DBOS on one PostgreSQL: the delay from a writer to a reader, and the most values a second. */
import { type ChildProcess, fork, type Serializable } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { installExtraPeers } from '../peers/extra-peers.ts';
import type { FeedFigures, FeedLoad } from '../peers/feed-program.ts';
import { type Report, table } from '../report.ts';
import { whole } from './numbers.ts';

const warmUp: FeedLoad = { runs: 100, perSecond: 200, ms: 8_000, maxValues: 1_600 };
const loads: FeedLoad[] = [
  { runs: 1, perSecond: 200, ms: 5_000, maxValues: 1_000 },
  { runs: 100, perSecond: 200, ms: 5_000, maxValues: 1_000 },
  { runs: 1, perSecond: 0, ms: 5_000, maxValues: 300_000 },
  { runs: 100, perSecond: 0, ms: 5_000, maxValues: 3_000 },
];

async function ask(program: ChildProcess | undefined, message: Serializable): Promise<Serializable> {
  if (program === undefined) throw new Error('a program is missing');
  const answered = once(program, 'message');
  program.send(message);
  return (await answered)[0] as Serializable;
}

async function measure([writer, reader]: ChildProcess[], load: FeedLoad): Promise<FeedFigures> {
  const figures = (await ask(reader, await ask(writer, load))) as FeedFigures;
  if (figures.faults > 0) throw new Error(`values were lost or repeated for ${JSON.stringify(load)}`);
  return figures;
}

async function compare(systems: ChildProcess[][], rounds: number): Promise<string[][]> {
  for (const system of systems) await measure(system, warmUp);
  const rows: string[][] = [];
  for (const load of loads) {
    const figures = systems.map((): FeedFigures[] => []);
    for (let round = 0; round < rounds; round++)
      for (const [at, system] of systems.entries()) figures[at]?.push(await measure(system, load));
    rows.push([
      `${load.runs} × ${load.perSecond ? `${load.perSecond} a second` : 'as fast as it can'}`,
      ...figures.flatMap((each) => [
        median(each.map(({ medianMs }) => medianMs)).toFixed(1),
        whole(median(each.map(({ perSecond }) => perSecond))),
      ]),
    ]);
  }
  return rows;
}

export async function feeds({ scenario, store, rounds }: Options): Promise<Report> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-bench-feeds-'));
  if (store === 'postgres') installExtraPeers();
  const postgres = store === 'postgres' ? await startPostgres() : undefined;
  const ofStore = postgres ? ['--store', store, '--postgres-url', postgres.url, '--registry', 'postgres'] : [];
  const tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', folder, ...ofStore]);
  const programs: ChildProcess[] = [];
  try {
    for (const address of [await tracker.address(), ...(postgres ? [postgres.url] : [])])
      for (const role of ['writer', 'reader']) {
        const file = new URL('../peers/feed-program.js', import.meta.url);
        const program = fork(file, [address, role], { stdio: ['ignore', 2, 2, 'ipc'] });
        programs.push(program.once('exit', (code) => code && program.emit('error', new Error('a program has failed'))));
        await once(program, 'message');
      }
    const rows = await compare([programs.slice(0, 2), ...(postgres ? [programs.slice(2)] : [])], rounds);
    const headings = ['runs', 'median ms', 'values a second', ...(postgres ? ['DBOS: ms', 'values a second'] : [])];
    const text = `${scenario} on ${store}: medians of ${rounds} rounds\n${table(headings, rows)}`;
    return { text, json: { scenario, rows }, fault: undefined };
  } finally {
    for (const program of programs) program.kill('SIGKILL');
    await tracker.stop();
    await postgres?.stop();
    rmSync(folder, { recursive: true });
  }
}
