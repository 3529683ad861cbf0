// `npm run ledger`: plays many seeds, or one application as a failure has printed it.
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { shareSeeds } from '../kit/share-seeds.ts';
import type { Application } from './application.ts';
import { check, checkSeed } from './check-seed.ts';

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '200' },
    processes: { type: 'string', default: String(availableParallelism()) },
    application: { type: 'string' },
  },
});
const [from, seeds] = [Number(values.from), Number(values.seeds)];
const processes = Math.min(Number(values.processes), seeds);
if (![from, seeds, processes].every(Number.isInteger) || processes < 1)
  throw new Error('--from, --seeds and --processes take whole numbers');
if (values.application === undefined && processes > 1)
  process.exit(await shareSeeds(import.meta.url, from, seeds, processes));

let failures = 0;
const report = (failure: string): void => {
  failures++;
  process.stdout.write(`${failure}\n`);
};
if (values.application !== undefined) (await check(JSON.parse(values.application) as Application)).forEach(report);
else
  for (let seed = from; seed < from + seeds; seed++) {
    const failure = await checkSeed(seed).catch(String);
    if (failure !== undefined) report(`seed ${seed}: ${failure}`);
  }
process.stdout.write(
  `${values.application === undefined ? `${seeds} seeds from ${from}, ` : ''}${failures} failures\n`,
);
process.exitCode = Number(failures > 0);
