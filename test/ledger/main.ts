// `npm run ledger`: plays many seeds, or one application as a failure has printed it.
import { parseArgs } from 'node:util';
import type { Application } from './application.js';
import { check, checkSeed } from './check-seed.js';

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '200' },
    application: { type: 'string' },
  },
});
const [from, seeds] = [Number(values.from), Number(values.seeds)];
if (!Number.isInteger(from) || !Number.isInteger(seeds) || seeds < 1)
  throw new Error('--from and --seeds take whole numbers');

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
process.stdout.write(`${failures} failures\n`);
process.exitCode = Number(failures > 0);
