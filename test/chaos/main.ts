import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { failRun, readArguments } from '../kit/read-arguments.ts';
import { ChaosRun } from './run.ts';

// `npm run chaos`: puts a real cluster under load, causes a fault every few seconds, then checks the guarantees.

const usage = `npm run chaos -- --minutes N [options]

  --minutes N     how long faults come (default 30; parts of a minute as 0.5)
  --seed S        the plan of the faults follows from it (default: a new one)
  --store NAME    postgres (default), or sqlite: one owner at a time
  --registry NAME zookeeper (default), or postgres with that store
  --rate N        jobs a second of all clients (default 200 on SQLite, 130 on PostgreSQL: two cores keep up with that)
  --keep          keep the folder with histories, logs and faults when nothing was broken, too
`;
const text = { type: 'string' } as const;

/** Returns the exit code: 0 all guarantees hold, 1 one was violated or the run failed, 2 bad arguments. */
async function main(): Promise<number> {
  const values = readArguments(
    () =>
      parseArgs({
        options: {
          minutes: text,
          seed: text,
          store: text,
          registry: text,
          rate: text,
          keep: { type: 'boolean' },
          help: { type: 'boolean', short: 'h' },
        },
      }).values,
  );
  const minutes = Number(values.minutes ?? 30);
  const seed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000));
  const store = values.store ?? 'postgres';
  const registry = values.registry ?? 'zookeeper';
  const rate = Number(values.rate ?? (store === 'sqlite' ? 200 : 130));
  const wrong =
    !(minutes > 0) ||
    !Number.isInteger(seed) ||
    !(rate > 0) ||
    (store !== 'sqlite' && store !== 'postgres') ||
    (registry !== 'zookeeper' && (registry !== 'postgres' || store !== 'postgres'));
  if (wrong || values.help === true) {
    process[wrong ? 'stderr' : 'stdout'].write(usage);
    return wrong ? 2 : 0;
  }
  const folder = mkdtempSync(join(tmpdir(), 'lts-chaos-'));
  const say = (line: string): void => void process.stdout.write(`${line}\n`);
  say(`--seed ${seed}, ${minutes} min, files in ${folder}`);
  const { violations, died, text: report } = await ChaosRun.run({ minutes, seed, store, registry, rate, folder, say });
  say(report);
  // The report names the log of each process that has ended by itself.
  if (violations.length + died.length === 0 && values.keep !== true) rmSync(folder, { recursive: true });
  return violations.length === 0 ? 0 : 1;
}

// An exit by a signal also runs the exit handlers, which end every process.
for (const [signal, code] of [
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const)
  process.once(signal, () => process.exit(code));

// process.exit is necessary because Node.js never closes a connection that was reset during its shutdown.
process.exit(await main().catch((error: unknown) => failRun(error, usage)));
