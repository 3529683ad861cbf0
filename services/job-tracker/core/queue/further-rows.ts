import type { ReadyChoice, ReadyDemands, ReadyKey, ReadyRow } from '../../store/queue-rows.ts';
import { compareReady, endOfOrder, justBefore, keyOf, startOfOrder } from '../../store/ready-key.ts';
import { ReadySegments, type Segment } from './ready-segments.ts';
import { demandOf, readDemand } from '../../store/demand.ts';

/** Maximum demands whose search position is remembered, besides those of free workers. */
const maxTrackedDemands = 1_000;
/** Number of new rows during a read of demands after which the read is repeated. */
const maxRowsDuringRead = 10_000;

/** Maximum number of demands that are searched for. Jobs with other demands start once they have come into memory. */
const maxSearchedDemands = 10_000;

/** Limits for what memory keeps about the rows behind the ready set. */
export interface FurtherSizes {
  /** Maximum number of rows in memory. */
  held: number;
  /** Maximum number of rows in a segment. If one has more than twice as many, its demands are read before its rows. */
  segment: number;
  /** Maximum number of demands that are indexed for a segment. A segment with more may have any demand. */
  demands: number;
  /** Maximum number of segments. Beyond it all are forgotten, and read again when they are needed. */
  segments: number;
}

export const defaultSizes: FurtherSizes = { held: 256, segment: 4_096, demands: 64, segments: 16_384 };

/** A request for the demands of the rows in a segment. */
export interface DemandsRead {
  kind: 'demands';
  after: ReadyKey;
  rows: number;
  generation: number;
}

/** A request for the next row with a type that free workers run. */
export interface SeekRead {
  kind: 'seek';
  after: ReadyKey;
  types: string[];
  /** The key after which the next row of each demand may be. */
  seen: Map<string, ReadyKey>;
  generation: number;
}

/** A request for the rows of a segment that free workers can run. */
export interface RowsRead {
  kind: 'rows';
  after: ReadyKey;
  limit: number;
  only: ReadyChoice;
  segment: Segment;
  /** The first row of the segment for each demand. */
  seen: Map<string, ReadyKey>;
  generation: number;
}

/**
 * Ready rows of a group beyond those in memory, for workers that run some types only. Without them, a memory full of
 * rows that no free worker runs would hide rows that one could run.
 *
 * `ReadySegments` index where the next row with a demand is. A few rows are held here: surplus rows of a read, and new
 * rows when no earlier row in the store has their demand. The first row that a free worker can run always comes next,
 * whether it is held here or read from the store.
 *
 * In a segment that is very long, or unknown as after a takeover, the store first seeks the next row of a wanted type.
 * Demands are read from there on.
 *
 * Every row in the store is indexed, held or under way. An index entry of a row that has left costs one read, which
 * corrects it. Seeks and reads of rows follow the order of commits, so they see everything reported while they run.
 * Reads of demands run beside the commits, so rows that are indexed meanwhile are indexed again.
 */
export class FurtherRows {
  /** The held rows, sorted. */
  #rows: ReadyRow[] = [];
  readonly #pinned = new Set<ReadyRow>();
  #segments: ReadySegments;
  /** The last row of each demand that is held or was taken. Later rows are only in the store. */
  readonly #seen = new Map<string, ReadyKey>();
  /** Rows that were indexed since a read of demands began. Undefined while no such read runs. */
  #meanwhile: { key: ReadyKey; demand: string }[] | undefined;
  readonly #sizes: FurtherSizes;
  readonly #known = new Set<string>();
  /** Result of the last seek. */
  #sought: ReadyKey | undefined;
  #generation = 0;

  /** @param empty whether the store has no ready rows of the group */
  constructor(empty: boolean, sizes = defaultSizes) {
    this.#sizes = sizes;
    this.#segments = new ReadySegments(empty, sizes);
  }

  get size(): number {
    return this.#rows.length;
  }

  /** The held rows, sorted. */
  get rows(): readonly ReadyRow[] {
    return this.#rows;
  }

  /** The demands that were indexed since the last reset. There may be no rows with them any more. */
  get known(): ReadonlySet<string> {
    return this.#known;
  }

  /**
   * Forgets everything.
   *
   * @param empty whether the store has no ready rows of the group
   */
  reset(empty: boolean): void {
    this.#rows = [];
    this.#segments = new ReadySegments(empty, this.#sizes);
    this.#seen.clear();
    this.#known.clear();
    this.#meanwhile = undefined;
    this.#sought = undefined;
    this.#generation++;
  }

  /** Sets the last row of the ready set. Rows up to there are not needed here. */
  begin(boundary: ReadyKey): void {
    const at = this.#rows.findIndex((row) => compareReady(row, boundary) > 0);
    if (this.#rows.length > 0) this.#rows.splice(0, at < 0 ? this.#rows.length : at);
    this.#segments.begin(boundary);
  }

  /** Adds a row that became ready behind the ready set, or fell out of it. */
  insert(row: ReadyRow): void {
    const demand = demandOf(row);
    const seen = this.#seen.get(demand);
    if (seen !== undefined && compareReady(row, seen) <= 0) this.#hold(row);
    else this.#index(row, demand);
  }

  /** Removes a row. Returns false if it is not here. */
  remove(seq: number): boolean {
    const at = this.#rows.findIndex((row) => row.seq === seq);
    if (at >= 0) this.#rows.splice(at, 1);
    return at >= 0;
  }

  /** Takes the first row with one of these demands, unless an earlier one may have to be read first. */
  take(demands: readonly string[]): ReadyRow | undefined {
    const row = this.first(demands);
    if (row !== undefined) this.remove(row.seq);
    return row;
  }

  /** Returns the row that `take` would take. */
  first(demands: readonly string[]): ReadyRow | undefined {
    const row = this.#rows.find((each) => demands.includes(demandOf(each)));
    if (row === undefined) return undefined;
    for (const demand of demands) {
      const found = this.#find(demand);
      if (found !== undefined && compareReady(found.after, row) < 0) return undefined;
    }
    return row;
  }

  /** Whether it is known, without a read, that all rows have one of the accepted demands. */
  hasOnly(accepts: (demand: string) => boolean): boolean {
    if (this.#known.size > this.#sizes.demands || this.#segments.unread() !== undefined) return false;
    return (
      this.#rows.every((row) => accepts(demandOf(row))) &&
      this.#known.values().every((demand) => accepts(demand) || this.#find(demand) === undefined)
    );
  }

  /** The held rows that are pinned, sorted. */
  get pinned(): ReadyRow[] {
    return this.#rows.filter((row) => this.#pinned.has(row));
  }

  /** Whether another row may be pinned. Most of the room stays free for reads. */
  get mayPin(): boolean {
    return this.#pinned.size < Math.floor(this.#sizes.held / 4);
  }

  /** Keeps the first row of a demand from being dropped, because the dispatcher needs it although it cannot start. */
  pin(row: ReadyRow): void {
    this.#pinned.add(row);
  }

  unpinAll(): void {
    this.#pinned.clear();
  }

  /**
   * Returns the next read that leads to the first row with one of these demands. Without demands, the read explores the
   * order. One read of demands and one other read may run at a time.
   */
  next(demands: readonly string[]): DemandsRead | SeekRead | RowsRead | undefined {
    if (this.#seen.size > demands.length + maxTrackedDemands) this.#seen.clear();
    const places = demands.flatMap((demand) => this.#find(demand) ?? []);
    const segment = places.reduce<Segment | undefined>(
      (first, place) => (first && compareReady(first.last, place.segment.last) <= 0 ? first : place.segment),
      undefined,
    );
    const generation = this.#generation;
    if (segment === undefined) return this.#readDemands(this.#segments.unread());
    const here = places.filter((place) => place.segment === segment);
    const after = here.reduce(
      (least, place) => (compareReady(place.after, least) < 0 ? place.after : least),
      endOfOrder,
    );
    const seen = new Map(here.map((place) => [place.demand, place.after]));
    if (segment.rows > 2 * this.#sizes.segment) {
      if (this.#sought !== undefined && compareReady(this.#sought, after) === 0) return this.#readDemands(after);
      const types = new Set(here.map(({ demand }) => readDemand(demand).type));
      return { kind: 'seek', after, types: [...types], seen, generation };
    }
    // Rows at the end make room for earlier ones.
    while (this.#rows.length > this.#sizes.held / 2) this.#dropLast();
    return {
      kind: 'rows',
      after,
      limit: this.#sizes.held - this.#rows.length,
      only: { demands: here.map(({ demand }) => demand), upTo: segment.last },
      segment,
      seen,
      generation,
    };
  }

  #readDemands(after: ReadyKey | undefined): DemandsRead | undefined {
    if (after === undefined || this.#meanwhile !== undefined) return undefined;
    this.#meanwhile = [];
    return { kind: 'demands', after, rows: this.#sizes.segment, generation: this.#generation };
  }

  /** Applies the answer to a seek: no row before `first` has one of its demands. */
  applySeek({ seen, generation }: SeekRead, first: ReadyKey | undefined): void {
    if (generation !== this.#generation) return;
    this.#sought = first === undefined ? endOfOrder : justBefore(first);
    this.#advance(seen, this.#sought);
  }

  /** Applies the answer to a read of demands. Undefined means that the read failed. */
  applyDemands(read: DemandsRead, demands: ReadyDemands | undefined): void {
    if (read.generation !== this.#generation) return;
    const meanwhile = this.#meanwhile ?? [];
    this.#meanwhile = undefined;
    if (demands === undefined || meanwhile.length >= maxRowsDuringRead) return;
    this.#segments.applyDemands(read.after, demands);
    for (const demand of demands.demands) this.#learn(demand);
    for (const { key, demand } of meanwhile) this.#segments.add(key, demand);
  }

  /** Applies the answer to a read of rows, except for rows of halted tasks. */
  applyRows(read: RowsRead, rows: readonly ReadyRow[], isHalted: (row: ReadyRow) => boolean = () => false): void {
    if (read.generation !== this.#generation) return;
    const { segment, only, seen } = read;
    const last = rows.length < read.limit ? undefined : rows[rows.length - 1];
    const upTo = last === undefined ? only.upTo : keyOf(last);
    this.#advance(seen, upTo);
    if (segment.last === upTo) for (const demand of seen.keys()) segment.demands?.delete(demand);
    for (const row of rows) {
      const before = seen.get(demandOf(row));
      if (before !== undefined && compareReady(row, before) > 0 && !isHalted(row)) this.#hold(row);
    }
  }

  /** Records how far the demands of a read were searched, and removes those for which the read does not count. */
  #advance(seen: Map<string, ReadyKey>, upTo: ReadyKey): void {
    for (const [demand, before] of seen) {
      const known = this.#seen.get(demand) ?? startOfOrder;
      // A row was released meanwhile, so reading continues from there.
      if (compareReady(known, before) < 0) seen.delete(demand);
      else if (compareReady(known, upTo) < 0) this.#seen.set(demand, upTo);
    }
  }

  /** Finds where to read the next row with this demand. Returns undefined if there is none. */
  #find(demand: string): { demand: string; segment: Segment; after: ReadyKey } | undefined {
    const seen = this.#seen.get(demand) ?? startOfOrder;
    const found = this.#segments.find(demand, seen);
    const after = found?.after ?? endOfOrder;
    if (after !== seen) this.#seen.set(demand, after);
    return found && { demand, ...found };
  }

  #learn(demand: string): void {
    if (this.#known.size < maxSearchedDemands) this.#known.add(demand);
  }

  #index(row: ReadyRow, demand: string): void {
    this.#segments.add(row, demand);
    this.#learn(demand);
    if (this.#meanwhile !== undefined && this.#meanwhile.length < maxRowsDuringRead)
      this.#meanwhile.push({ key: keyOf(row), demand });
  }

  #hold(row: ReadyRow): void {
    let at = this.#rows.length;
    while (at > 0 && compareReady(row, this.#rows[at - 1] as ReadyRow) < 0) at--;
    if (this.#rows[at - 1]?.seq === row.seq) return;
    this.#rows.splice(at, 0, row);
    if (this.#rows.length > this.#sizes.held) this.#dropLast();
  }

  /** Drops the last row that is not pinned from memory. It stays in the store, and later rows with its demand must be read there, too. */
  #dropLast(): void {
    const [row] = this.#rows.splice(
      this.#rows.findLastIndex((each) => !this.#pinned.has(each)),
      1,
    );
    if (row === undefined) return;
    const [demand, before] = [demandOf(row), justBefore(row)];
    this.#index(row, demand);
    if (compareReady(before, this.#seen.get(demand) ?? startOfOrder) < 0) this.#seen.set(demand, before);
  }
}
