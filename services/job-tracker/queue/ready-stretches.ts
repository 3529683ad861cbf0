import type { ReadyDemands, ReadyKey } from '../store/queue-rows.js';
import { compareReady, endOfOrder, justBefore, keyOf, startOfOrder } from '../store/ready-key.js';

/** Size of a segment whose rows are unknown. */
const unknownRows = Number.POSITIVE_INFINITY;

/** Maximum rows of a segment, demands per segment, and segments. `FurtherSizes` says what happens beyond them. */
export interface StretchSizes {
  stretch: number;
  demands: number;
  stretches: number;
}

/** Successive ready rows, from the end of the previous segment to `last`. */
export interface Stretch {
  last: ReadyKey;
  /** Lowest priority number of its rows. */
  priority: number;
  /** Approximate number of rows that have arrived. */
  rows: number;
  /** Demands of its rows. No demand is missing, but rows may have left. Undefined means that any demand may occur. */
  demands: Set<string> | undefined;
}

/**
 * An index of the ready rows of a group beyond those in memory: segments of some thousand rows in their stored order,
 * each with its demands. It leads to the next row that a worker can run, past all rows that only others run. New ready
 * rows are indexed when they arrive. Rows from before the takeover are one unknown segment, which `readDemands`
 * explores part by part.
 */
export class ReadyStretches {
  /** Segments in order. No row follows the last one. */
  #stretches: Stretch[] = [];
  /** The key after which the segments begin. */
  #start = startOfOrder;
  /** Whether all segments have been explored. */
  #known = true;
  readonly #most: StretchSizes;

  /** @param empty whether the store has no ready rows of the group */
  constructor(empty: boolean, most: StretchSizes) {
    this.#most = most;
    if (!empty) this.#forget();
  }

  /** Sets the key after which the segments begin. Earlier rows are in memory. */
  begin(start: ReadyKey): void {
    const left = this.#behind(start);
    if (left > 0) this.#replace(0, left);
    this.#start = keyOf(start);
  }

  /** Indexes a row that is only in the store. */
  note(row: ReadyKey, demand: string): void {
    const key = keyOf(row);
    const last = this.#stretches[this.#stretches.length - 1];
    const isLast = last === undefined || compareReady(last.last, key) < 0;
    const at = isLast ? this.#stretches.length : this.#behind(justBefore(key));
    const stretch = this.#stretches[at];
    if (stretch !== undefined && stretch.priority <= key.priority) this.#add(stretch, demand);
    else this.#append(at, key, demand);
  }

  /** Finds the first segment after a key that may have the demand, and the key after which to read it. */
  find(demand: string, after: ReadyKey): { stretch: Stretch; after: ReadyKey } | undefined {
    for (let at = this.#behind(after); at < this.#stretches.length; at++) {
      const stretch = this.#stretches[at] as Stretch;
      if (stretch.demands?.has(demand) === false) continue;
      const start = this.#startOf(at);
      return { stretch, after: compareReady(start, after) < 0 ? after : start };
    }
    return undefined;
  }

  /** Returns the first key after which nothing is known, or undefined if all is explored. */
  unread(): ReadyKey | undefined {
    return this.#known ? undefined : this.#startOf(this.#stretches.findIndex(({ rows }) => rows === unknownRows));
  }

  /** Replaces the segments after a key by those that `readDemands` has found there. */
  applyDemands(after: ReadyKey, { demands, last, more }: ReadyDemands): void {
    const end = more && last !== undefined ? last : endOfOrder;
    const [from, to] = [this.#behind(after), this.#behind(end)];
    const [begun, ended] = [this.#stretches[from], this.#stretches[to]];
    const replacements: Stretch[] = [];
    if (begun !== undefined && compareReady(this.#startOf(from), after) < 0)
      replacements.push({ ...begun, last: after, demands: begun.demands && new Set(begun.demands) });
    if (last !== undefined) {
      const few = demands.length <= this.#most.demands ? new Set(demands) : undefined;
      replacements.push({ last, priority: after.priority, rows: this.#most.stretch, demands: few });
    }
    if (ended !== undefined && compareReady(this.#startOf(to), end) < 0)
      ended.rows = Math.max(1, ended.rows - this.#most.stretch);
    this.#replace(from, to - from, replacements);
    // The ready set may have advanced meanwhile.
    this.begin(this.#start);
  }

  /** Adds a row between two segments, or after the last one. Rows of one priority mostly arrive in their order. */
  #append(at: number, key: ReadyKey, demand: string): void {
    const before = this.#stretches[at - 1];
    if (before?.last.priority === key.priority && before.rows < this.#most.stretch) {
      before.last = key;
      this.#add(before, demand);
    } else if (this.#stretches.length < this.#most.stretches) {
      const stretch = { last: key, priority: key.priority, rows: 1, demands: new Set([demand]) };
      this.#stretches.splice(at, 0, stretch);
    } else this.#forget();
  }

  /** Assumes that any row may exist, because nothing is known any more. */
  #forget(): void {
    const { priority } = startOfOrder;
    this.#stretches = [{ last: endOfOrder, priority, rows: unknownRows, demands: undefined }];
    this.#known = false;
  }

  #replace(at: number, count: number, by: readonly Stretch[] = []): void {
    this.#stretches.splice(at, count, ...by);
    this.#known ||= this.#stretches.every(({ rows }) => rows !== unknownRows);
  }

  #startOf(at: number): ReadyKey {
    return this.#stretches[at - 1]?.last ?? this.#start;
  }

  /** Index of the first segment with rows after the key. */
  #behind(key: ReadyKey): number {
    let [low, high] = [0, this.#stretches.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareReady((this.#stretches[middle] as Stretch).last, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #add(stretch: Stretch, demand: string): void {
    stretch.rows++;
    stretch.demands?.add(demand);
    if (stretch.demands !== undefined && stretch.demands.size > this.#most.demands) stretch.demands = undefined;
  }
}
