import type { Options } from '../options.ts';
import type { Report } from '../report.ts';
import { compare } from './compare.ts';
import { workersOf } from './loads.ts';

/** Measures 1,000 slots in two shapes, each the same for all systems: 500 workers of two slots, and two workers of 500. */
export async function workers(options: Options): Promise<Report> {
  const small = await compare(workersOf(2), options);
  const large = await compare(workersOf(500), options);
  return {
    text: `500 workers of two slots\n${small.text}\n\ntwo workers of 500 slots\n${large.text}`,
    json: { ...small.json, two_large_workers: large.json },
    fault: small.fault ?? large.fault,
  };
}
