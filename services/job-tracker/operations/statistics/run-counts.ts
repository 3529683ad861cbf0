import type { Histogram } from '../../../../shared/metrics/histogram.ts';

/** Names of the counters, in the order in which they are stored. New ones are added at the end. */
export const countNames = [
  'submitted',
  'started',
  'succeeded',
  'failed',
  'lost',
  'cancelled',
  'missed',
  'retried',
  'ready',
  'running',
  'parts_succeeded',
  'parts_failed',
  'parts_lost',
] as const;

export type CountName = (typeof countNames)[number];

/** Counters that hold a maximum, not a sum. */
const gauges: ReadonlySet<CountName> = new Set(['ready', 'running']);

/** Durations are counted in ranges, each a quarter of a power of two. */
const rangesPerDouble = 4;

/** The range of a duration in milliseconds. */
function rangeOf(ms: number): number {
  return ms < 1 ? 0 : 1 + Math.floor(Math.log2(ms) * rangesPerDouble);
}

/** A duration in the middle of a range. */
function middleOf(range: number): number {
  return range === 0 ? 0 : Math.round(2 ** ((range - 0.5) / rangesPerDouble));
}

/** A histogram of durations. */
export class Durations {
  readonly #counts: number[] = [];
  /** Sum of the durations that `add` got. It is neither merged nor stored. */
  #addedMs = 0;

  add(ms: number): void {
    if (ms > 0) this.#addedMs += ms;
    const range = rangeOf(ms);
    this.#counts[range] = (this.#counts[range] ?? 0) + 1;
  }

  merge(other: Durations): void {
    other.#counts.forEach((count, range) => (this.#counts[range] = (this.#counts[range] ?? 0) + count));
  }

  /** Adds the durations to a histogram of Prometheus. Its bounds are also bounds of ranges, so no range is split. */
  addTo(histogram: Histogram): void {
    this.#counts.forEach((count, range) => histogram.add(middleOf(range), count));
    histogram.sumMs += this.#addedMs;
  }

  /** The duration that this share of all does not exceed. 0 if there are none. */
  quantile(share: number): number {
    const all = this.#counts.reduce((sum, count) => sum + count, 0);
    let left = share * all;
    for (const [range, count] of Object.entries(this.#counts)) {
      left -= count;
      if (left <= 0) return middleOf(Number(range));
    }
    return 0;
  }

  /** Pairs of range and number, one after the other. */
  toJSON(): number[] {
    return this.#counts.flatMap((count, range) => [range, count]);
  }

  static from(pairs: readonly number[]): Durations {
    const durations = new Durations();
    for (let at = 0; at + 1 < pairs.length; at += 2) durations.#counts[pairs[at] as number] = pairs[at + 1] as number;
    return durations;
  }
}

/** The counts of runs in a period. */
export class RunCounts {
  readonly numbers: Record<CountName, number>;
  readonly waited: Durations;
  readonly ran: Durations;

  constructor(numbers: readonly number[] = [], waited = new Durations(), ran = new Durations()) {
    this.numbers = Object.fromEntries(countNames.map((name, at) => [name, numbers[at] ?? 0])) as typeof this.numbers;
    this.waited = waited;
    this.ran = ran;
  }

  /** Adds the counts of other runs in the same period. */
  merge({ numbers, waited, ran }: RunCounts): void {
    for (const name of countNames) this.numbers[name] += numbers[name];
    this.waited.merge(waited);
    this.ran.merge(ran);
  }

  /** Adds the counts of another period. */
  append(other: RunCounts): void {
    const max = [...gauges].map((name) => [name, Math.max(this.numbers[name], other.numbers[name])] as const);
    this.merge(other);
    for (const [name, value] of max) this.numbers[name] = value;
  }

  toText(): string {
    const values = countNames.map((name) => this.numbers[name]);
    return JSON.stringify([values.slice(0, values.findLastIndex((value) => value !== 0) + 1), this.waited, this.ran]);
  }

  static fromText(text: string): RunCounts {
    const [numbers = [], waited = [], ran = []] = JSON.parse(text) as number[][];
    return new RunCounts(numbers, Durations.from(waited), Durations.from(ran));
  }
}
