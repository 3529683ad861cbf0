import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { failRun, readArguments } from '../kit/read-arguments.ts';
import { shareSeeds } from '../kit/share-seeds.ts';
import { type Run, simulate } from './simulate.ts';

const usage = `npm run simulate -- [--seeds N] [--from S] [--processes P] | --seed S [--verbose]
  --seeds N        play N seeds (300)
  --from S         the first of them (1)
  --processes P    share them among P processes (one for each processor)
  --seed S         play this one
  --verbose        print every step
`;

/** Plays seeds and prints those that break a promise. Returns the exit code. */
async function main(): Promise<number> {
  const values = readArguments(
    () =>
      parseArgs({
        options: {
          seeds: { type: 'string', default: '300' },
          from: { type: 'string', default: '1' },
          processes: { type: 'string', default: String(availableParallelism()) },
          seed: { type: 'string' },
          verbose: { type: 'boolean', default: false },
          help: { type: 'boolean', short: 'h' },
        },
      }).values,
  );
  if (values.help === true) {
    process.stdout.write(usage);
    return 0;
  }
  const from = Number(values.seed ?? values.from);
  const count = values.seed === undefined ? Number(values.seeds) : 1;
  const processes = values.verbose ? 1 : Number(values.processes);
  if (![from, count, processes].every((each) => Number.isSafeInteger(each) && each > 0)) {
    process.stderr.write(usage);
    return 2;
  }
  if (Math.min(processes, count) > 1) return shareSeeds(import.meta.url, from, count, Math.min(processes, count));
  const write = values.verbose ? (line: string): void => void process.stdout.write(`${line}\n`) : undefined;
  return play(from, count, write);
}

async function play(from: number, count: number, write: ((line: string) => void) | undefined): Promise<number> {
  const begun = process.cpuUsage();
  let failed = 0;
  let played = 0;
  let isStopped = false;
  // The seed that is played is finished, so the last line says what holds.
  process.once('SIGINT', () => (isStopped = true));
  for (let seed = from; seed < from + count && !isStopped; seed++) {
    const run = await simulate(seed, write);
    played++;
    if (run.violations.length > 0) failed++;
    if (run.violations.length > 0 || count === 1) process.stdout.write(describe(run));
  }
  const { user, system } = process.cpuUsage(begun);
  const tookMs = (user + system) / 1_000;
  process.stdout.write(
    `${played} seeds from ${from}, ${failed} failed, ${(tookMs / 1_000).toFixed(1)} s of this processor, ${(tookMs / played).toFixed(0)} ms each\n`,
  );
  return failed === 0 ? 0 : 1;
}

function describe({ seed, violations, hash, events, jobs, runs, ahead, virtualMs }: Run): string {
  const lines = violations.map(({ promise, message }) => `  promise ${promise}: ${message}\n`);
  return `seed ${seed}: ${violations.length === 0 ? 'green' : 'FAILED'}, ${jobs} jobs, ${runs} runs of schedules, ${ahead.sent} tasks ahead (${ahead.returned} returned, ${ahead.lost} lost), ${events} steps, ${Math.round(virtualMs / 1_000)} s of virtual time, trace ${hash}\n${lines.join('')}`;
}

try {
  process.exitCode = await main();
} catch (error) {
  process.exitCode = failRun(error, usage);
}
