import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../../shared/package-root.ts';
import type { Library } from '../../harness/libraries/conformance/case.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { Stage } from '../../harness/libraries/conformance/stage.ts';
import { compileJava, javaWith } from '../../harness/libraries/jars.ts';
import { go } from '../../kit/go.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { type Report, table } from '../report.ts';
import { ratioRange } from './numbers.ts';

const conformance = join(packageRoot, 'test/harness/libraries/conformance');
/** Submits that are not counted, and those that are. One is made every 100 ms. */
const submits = { warmUp: 30, measured: 50 };

type Program = Omit<Library, 'abilities'>;

/** Measures single submits of each library beside many open waits, against the same beside none. */
export async function waits({ scenario, jobs, rounds }: Options): Promise<Report> {
  const builds = new Server();
  const rows: { name: string; idleMs: number[]; waitingMs: number[] }[] = [];
  try {
    for (const program of await buildPrograms(builds.folder)) {
      const row = { name: program.name, idleMs: [] as number[], waitingMs: [] as number[] };
      for (let round = 0; round < rounds; round++) {
        row.idleMs.push(await medianSubmitMs(program, jobs, 0));
        row.waitingMs.push(await medianSubmitMs(program, jobs, jobs));
      }
      rows.push(row);
    }
  } finally {
    await builds.close();
  }
  const cells = rows.map(({ name, idleMs, waitingMs }) => [
    name,
    median(idleMs).toFixed(2),
    median(waitingMs).toFixed(2),
    ratioRange(waitingMs, idleMs),
  ]);
  const title = `${scenario}: time of a submit in ms; medians of ${rounds} rounds`;
  return {
    text: `${title}\n${table(['', 'no waits', `${jobs} waits`, 'ratio'], cells)}`,
    json: { scenario, jobs, libraries: rows },
    fault: undefined,
  };
}

/** Builds the test programs of the conformance suite, whose action `waits` times its submits. */
async function buildPrograms(folder: string): Promise<Program[]> {
  const nodeProgram = fileURLToPath(new URL('../../harness/libraries/conformance/node-program.js', import.meta.url));
  const goProgram = join(folder, 'program');
  await go('build', '-o', goProgram, join(conformance, 'program.go'));
  const classes = join(folder, 'classes');
  for (const file of ['TestProgram.java', 'Operations.java'])
    cpSync(join(packageRoot, 'test/features/java/programs', file), join(classes, file));
  await compileJava(classes);
  return [
    { name: 'Node.js', transport: 'stream', program: () => [process.execPath, nodeProgram] },
    { name: 'Go', transport: 'grpc', program: () => [goProgram] },
    { name: 'Java', transport: 'grpc', program: () => [...javaWith(classes), 'TestProgram'] },
    {
      name: 'Python',
      transport: 'json',
      program: () => [systemPart('python'), '-S', '-B', join(conformance, 'program.py'), 'app'],
      env: { PYTHONPATH: join(packageRoot, 'clients/python') },
    },
  ];
}

/** Server and program first warm up on `jobs` waits that end, whatever the number of the measured ones. */
async function medianSubmitMs(program: Program, jobs: number, waitCount: number): Promise<number> {
  const server = new Server();
  const stage = new Stage({ ...program, abilities: [] }, server, 'bench', { usesGateway: true });
  try {
    await server.start();
    await stage.start();
    stage.release('warm-up');
    await stage.submit('warm-up', { do: 'waits', count: jobs });
    await stage.finishWaits('warm-up');
    await stage.begin('waiter', { do: 'waits', count: waitCount });
    await stage.ticks('waiter', submits.warmUp + submits.measured);
    const micros = readFileSync(`${stage.effectsFile}.submits`, 'utf8').trim().split('\n').map(Number);
    return median(micros.slice(submits.warmUp)) / 1_000;
  } finally {
    stage.close();
    await server.close();
  }
}
