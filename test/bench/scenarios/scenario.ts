import type { Contender, Work } from '../contender.ts';
import type { Options } from '../options.ts';
import type { Standing } from './rounds.ts';

/** One kind of measurement. */
export interface Scenario {
  /** The work of one round for one contender. */
  work(options: Options, contender: Contender): Work;
  headings: string[];
  /** One row of the table; ratios are against `ours`. */
  row(standing: Standing, ours: Standing): string[];
}
