import { FurtherRows, type FurtherSizes } from './further-rows.ts';
import { ParkedParts } from './parked-parts.ts';
import { RowsAside } from './ready-aside.ts';
import type { ReadyKey, ReadyRow } from '../../store/queue-rows.ts';
import { compareReady, endOfOrder } from '../../store/ready-key.ts';
import { demandOf } from '../../store/demand.ts';

const never = (): boolean => false;

/**
 * The ready rows of one group in memory. They are always the first ones in the stored order, at most `capacity`. If the
 * set is not complete, rows that arrive behind its boundary stay in the store, and rows before it displace the last
 * ones. `further` finds the rows behind the boundary, for workers that can run none of those before it.
 */
export class ReadySet {
  /** The rows, sorted. The live part begins at #head, so that taking the first row costs nothing. */
  #rows: ReadyRow[] = [];
  #head = 0;
  /** The key up to which all stored rows were read. Undefined means that none was read yet. */
  #boundary: ReadyKey | undefined;
  #complete: boolean;
  /** Number of rows in memory by demand. */
  readonly #demands = new Map<string, number>();
  readonly #max: number;
  #capacity: number;
  #generation = 0;
  readonly further: FurtherRows;
  /** Rows that were taken and could not start. `size` does not count them. */
  readonly aside = new RowsAside();
  /** Rows that were taken and have found no place in their batch. `size` does not count them either. */
  readonly parked = new ParkedParts();

  /**
   * @param max highest possible capacity
   * @param complete whether the store has no ready rows of this group yet
   * @param sizes sizes for tests
   */
  constructor(max: number, complete: boolean, sizes?: FurtherSizes) {
    this.#max = max;
    this.#capacity = max;
    this.#complete = complete;
    this.further = new FurtherRows(complete, sizes);
  }

  get size(): number {
    return this.#rows.length - this.#head;
  }

  /** Whether memory has all ready rows of the store, except those that are being committed. */
  get whole(): boolean {
    return this.#complete;
  }

  /** The demands of the rows in memory, each once. */
  get demands(): Iterable<string> {
    return this.#demands.keys();
  }

  /** The key after which the next read from the store continues. */
  get boundary(): ReadyKey | undefined {
    return this.#boundary;
  }

  /** Counter that grows when the boundary moves back. Earlier reads are ignored from then on. */
  get generation(): number {
    return this.#generation;
  }

  /** Number of rows that the next read should return. 0 means that there are enough. */
  get wanted(): number {
    return this.#complete || this.size > this.#capacity / 4 ? 0 : Math.max(1, this.#capacity - this.size);
  }

  /** Adds a row that has become ready. */
  insert(row: ReadyRow): void {
    if (!this.#complete && (this.#boundary === undefined || compareReady(row, this.#boundary) > 0))
      return this.further.insert(row);
    this.#place(row);
    this.#trim();
  }

  /** Sets the maximum number of rows in memory, at least 1. */
  resize(capacity: number): void {
    this.#capacity = Math.min(this.#max, capacity);
    this.#trim();
  }

  /**
   * Adds the rows of a read behind the boundary, except for those of halted tasks. Fewer rows than requested mean that
   * there are no more.
   */
  refill(
    rows: readonly ReadyRow[],
    asked: number,
    generation: number,
    isHalted: (row: ReadyRow) => boolean = never,
  ): void {
    if (generation !== this.#generation) return;
    for (const row of rows) {
      // The boundary may have moved back before a row that was set aside.
      if (this.aside.size > 0) this.aside.remove(row.seq);
      if (this.parked.size > 0) this.parked.remove(row.seq);
      if (!isHalted(row)) this.#place(row);
    }
    const last = rows[rows.length - 1];
    if (last !== undefined) this.#boundary = last;
    if (rows.length < asked) {
      this.#complete = true;
      this.further.reset(true);
    } else if (last !== undefined) this.further.begin(last);
  }

  /** Returns the rows in memory: those aside, then the others in their order. */
  rows(): ReadyRow[] {
    return [...this.aside.rows(), ...this.#rows.slice(this.#head)];
  }

  first(): ReadyRow | undefined {
    return this.#rows[this.#head];
  }

  /** Returns the first row of each demand in memory, in their order. */
  *firstRows(): Iterable<ReadyRow> {
    const seen = new Set<string>();
    for (let at = this.#head; at < this.#rows.length && seen.size < this.#demands.size; at++) {
      const row = this.#rows[at] as ReadyRow;
      if (seen.size < seen.add(demandOf(row)).size) yield row;
    }
  }

  /** Whether it is known that all ready rows, except parked ones, have one of the accepted demands. */
  hasOnly(accepts: (demand: string) => boolean): boolean {
    return (
      this.aside.size === 0 && this.#demands.keys().every(accepts) && (this.#complete || this.further.hasOnly(accepts))
    );
  }

  /** Returns the earliest due time in memory. Only the first row of each priority can have it. */
  oldestDueAt(): number | undefined {
    let oldest: number | undefined;
    for (let row = this.first(); row !== undefined;) {
      oldest = Math.min(oldest ?? row.dueAt, row.dueAt);
      row = this.#rows[this.#position({ ...endOfOrder, priority: row.priority })];
    }
    for (const { dueAt } of this.aside.rows()) oldest = Math.min(oldest ?? dueAt, dueAt);
    return oldest;
  }

  /** Takes the first row. */
  shift(): ReadyRow | undefined {
    const row = this.#rows[this.#head];
    if (row !== undefined) this.#skip();
    return row;
  }

  /** Takes the first row whose demand is accepted. */
  shiftWhere(accepts: (demand: string) => boolean): ReadyRow | undefined {
    for (let at = this.#head; at < this.#rows.length; at++) {
      const row = this.#rows[at] as ReadyRow;
      if (!accepts(demandOf(row))) continue;
      if (at === this.#head) this.#skip();
      else this.#cut(at, 1);
      return row;
    }
    return undefined;
  }

  /** Removes a row. Returns false if it is not in memory. */
  remove(seq: number): boolean {
    const at = this.#rows.findIndex((row, index) => index >= this.#head && row.seq === seq);
    const wasAside = [this.aside.remove(seq), this.parked.remove(seq)].includes(true);
    if (at < 0) return this.further.remove(seq) || wasAside;
    this.#cut(at, 1);
    return true;
  }

  /** Forgets all rows, so that the next read begins at the start of the order. */
  reset(): void {
    this.#rows = [];
    this.#head = 0;
    this.#demands.clear();
    this.aside.clear();
    this.parked.clear();
    this.#boundary = undefined;
    this.#complete = false;
    this.further.reset(false);
    this.#generation++;
  }

  /** Counts the rows in memory before a key. */
  countBefore(key: ReadyKey): number {
    return this.#position(key) - this.#head;
  }

  #trim(): void {
    if (this.size <= this.#capacity) return;
    const evicted = this.#cut(this.#head + this.#capacity);
    this.#complete = false;
    this.#generation++;
    this.#boundary = this.#rows[this.#rows.length - 1] as ReadyRow;
    this.further.begin(this.#boundary);
    for (const row of evicted) this.further.insert(row);
  }

  #cut(at: number, count = this.#rows.length - at): ReadyRow[] {
    const cut = this.#rows.splice(at, count);
    for (const row of cut) this.#count(row, -1);
    return cut;
  }

  #count(row: ReadyRow, by: 1 | -1): void {
    const demand = demandOf(row);
    const count = (this.#demands.get(demand) ?? 0) + by;
    if (count > 0) this.#demands.set(demand, count);
    else this.#demands.delete(demand);
  }

  #skip(): void {
    this.#count(this.#rows[this.#head] as ReadyRow, -1);
    this.#head++;
    if (this.#head <= 512 || this.#head * 2 <= this.#rows.length) return;
    this.#rows = this.#rows.slice(this.#head);
    this.#head = 0;
  }

  #place(row: ReadyRow): void {
    this.#count(row, 1);
    const last = this.#rows[this.#rows.length - 1];
    if (this.size === 0 || last === undefined || compareReady(last, row) < 0) this.#rows.push(row);
    else this.#rows.splice(this.#position(row), 0, row);
  }

  #position(key: ReadyKey): number {
    let low = this.#head;
    let high = this.#rows.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareReady(this.#rows[middle] as ReadyRow, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
