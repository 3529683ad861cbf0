import type { ReadyDemands, ReadyKey } from '../../store/queue-rows.ts';
import { compareReady, endOfOrder, justBefore, keyOf, startOfOrder } from '../../store/ready-key.ts';

/** Size of a segment whose rows are unknown. */
const unknownRows = Number.POSITIVE_INFINITY;

/** Maximum rows of a segment, demands per segment, and segments. `FurtherSizes` says what happens beyond them. */
export interface SegmentSizes {
  segment: number;
  demands: number;
  segments: number;
}

/** Successive ready rows, from the end of the previous segment to `last`. */
export interface Segment {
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
export class ReadySegments {
  /** Segments in order. No row follows the last one. */
  #segments: Segment[] = [];
  /** The key after which the segments begin. */
  #start = startOfOrder;
  /** Whether all segments have been explored. */
  #known = true;
  readonly #max: SegmentSizes;

  /** @param empty whether the store has no ready rows of the group */
  constructor(empty: boolean, max: SegmentSizes) {
    this.#max = max;
    if (!empty) this.#forget();
  }

  /** Sets the key after which the segments begin. Earlier rows are in memory. */
  begin(start: ReadyKey): void {
    const left = this.#behind(start);
    if (left > 0) this.#replace(0, left);
    this.#start = keyOf(start);
  }

  /** Indexes a row that is only in the store. */
  add(row: ReadyKey, demand: string): void {
    const key = keyOf(row);
    const last = this.#segments[this.#segments.length - 1];
    const isLast = last === undefined || compareReady(last.last, key) < 0;
    const at = isLast ? this.#segments.length : this.#behind(justBefore(key));
    const segment = this.#segments[at];
    if (segment !== undefined && segment.priority <= key.priority) this.#add(segment, demand);
    else this.#append(at, key, demand);
  }

  /** Finds the first segment after a key that may have the demand, and the key after which to read it. */
  find(demand: string, after: ReadyKey): { segment: Segment; after: ReadyKey } | undefined {
    for (let at = this.#behind(after); at < this.#segments.length; at++) {
      const segment = this.#segments[at] as Segment;
      if (segment.demands?.has(demand) === false) continue;
      const start = this.#startOf(at);
      return { segment, after: compareReady(start, after) < 0 ? after : start };
    }
    return undefined;
  }

  /** Returns the first key after which nothing is known, or undefined if all is explored. */
  unread(): ReadyKey | undefined {
    return this.#known ? undefined : this.#startOf(this.#segments.findIndex(({ rows }) => rows === unknownRows));
  }

  /** Replaces the segments after a key by those that `readDemands` has found there. */
  applyDemands(after: ReadyKey, { demands, last, more }: ReadyDemands): void {
    const end = more && last !== undefined ? last : endOfOrder;
    const [from, to] = [this.#behind(after), this.#behind(end)];
    const [begun, ended] = [this.#segments[from], this.#segments[to]];
    const replacements: Segment[] = [];
    if (begun !== undefined && compareReady(this.#startOf(from), after) < 0)
      replacements.push({ ...begun, last: after, demands: begun.demands && new Set(begun.demands) });
    if (last !== undefined) {
      const few = demands.length <= this.#max.demands ? new Set(demands) : undefined;
      replacements.push({ last, priority: after.priority, rows: this.#max.segment, demands: few });
    }
    if (ended !== undefined && compareReady(this.#startOf(to), end) < 0)
      ended.rows = Math.max(1, ended.rows - this.#max.segment);
    this.#replace(from, to - from, replacements);
    // The ready set may have advanced meanwhile.
    this.begin(this.#start);
  }

  /** Adds a row between two segments, or after the last one. Rows of one priority mostly arrive in their order. */
  #append(at: number, key: ReadyKey, demand: string): void {
    const before = this.#segments[at - 1];
    if (before?.last.priority === key.priority && before.rows < this.#max.segment) {
      before.last = key;
      this.#add(before, demand);
    } else if (this.#segments.length < this.#max.segments) {
      const segment = { last: key, priority: key.priority, rows: 1, demands: new Set([demand]) };
      this.#segments.splice(at, 0, segment);
    } else this.#forget();
  }

  /** Assumes that any row may exist, because nothing is known any more. */
  #forget(): void {
    const { priority } = startOfOrder;
    this.#segments = [{ last: endOfOrder, priority, rows: unknownRows, demands: undefined }];
    this.#known = false;
  }

  #replace(at: number, count: number, by: readonly Segment[] = []): void {
    this.#segments.splice(at, count, ...by);
    this.#known ||= this.#segments.every(({ rows }) => rows !== unknownRows);
  }

  #startOf(at: number): ReadyKey {
    return this.#segments[at - 1]?.last ?? this.#start;
  }

  /** Index of the first segment with rows after the key. */
  #behind(key: ReadyKey): number {
    let [low, high] = [0, this.#segments.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareReady((this.#segments[middle] as Segment).last, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #add(segment: Segment, demand: string): void {
    segment.rows++;
    segment.demands?.add(demand);
    if (segment.demands !== undefined && segment.demands.size > this.#max.demands) segment.demands = undefined;
  }
}
