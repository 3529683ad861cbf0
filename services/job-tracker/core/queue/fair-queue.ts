/** An item of a lane. */
export interface Queued {
  lane: string;
  bytes: number;
  /** Arrival number, which grows with every item. */
  order: number;
  bundle?: Bundle | undefined;
}

/** Items of one lane that go into the same batch, which may grow to twice its limit for them. */
export interface Bundle {
  /** The order of its last item. -1 until the first one is queued. */
  lastOrder: number;
}

interface Lane<T> {
  items: T[];
  /** Index of the first live item, so that taking it costs nothing. */
  head: number;
}

/**
 * A queue whose lanes take turns. As long as all items fit into one batch, they stay in one line in the order of their
 * arrival. A longer queue gives every lane its share of each batch, so that a long lane does not delay the others.
 * Within a lane the order stays.
 */
export class FairQueue<T extends Queued> {
  readonly #maxItems: number;
  readonly #maxBytes: number;
  #line: T[] = [];
  /**
   * The lanes, beginning with the one whose turn it is. None is empty. Undefined means that all items are in the line.
   */
  #lanes: Map<string, Lane<T>> | undefined;
  #length = 0;
  #bytes = 0;

  /**
   * @param maxItems maximum number of items in a batch
   * @param maxBytes maximum size of a batch; a larger item is a batch of its own
   */
  constructor(maxItems: number, maxBytes: number) {
    this.#maxItems = maxItems;
    this.#maxBytes = maxBytes;
  }

  get length(): number {
    return this.#length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  push(item: T): void {
    if (item.bundle !== undefined) item.bundle.lastOrder = item.order;
    this.#length++;
    this.#bytes += item.bytes;
    if (this.#lanes !== undefined) return this.#enter(this.#lanes, item);
    this.#line.push(item);
    if (this.#length <= this.#maxItems && this.#bytes <= this.#maxBytes) return;
    this.#lanes = new Map();
    for (const each of this.#line) this.#enter(this.#lanes, each);
    this.#line = [];
  }

  /** Takes the next batch. */
  take(): T[] {
    const taken = this.#lanes === undefined ? this.#line : this.#takeTurns(this.#lanes);
    if (this.#lanes === undefined) this.#line = [];
    else if (this.#lanes.size === 0) this.#lanes = undefined;
    this.#length -= taken.length;
    for (const { bytes } of taken) this.#bytes -= bytes;
    return taken;
  }

  /** Whether the lane has at least as many items as the average lane. */
  isLong(lane: string): boolean {
    if (this.#lanes === undefined) return this.#line.some((item) => item.lane === lane);
    const { items, head } = this.#lanes.get(lane) ?? { items: [], head: 0 };
    return (items.length - head) * this.#lanes.size >= this.#length;
  }

  /** The smallest order of the items that wait. */
  get oldest(): number {
    if (this.#lanes === undefined) return this.#line[0]?.order ?? Infinity;
    let oldest = Infinity;
    for (const { items, head } of this.#lanes.values()) oldest = Math.min(oldest, (items[head] as T).order);
    return oldest;
  }

  #enter(lanes: Map<string, Lane<T>>, item: T): void {
    lanes.getOrInsert(item.lane, { items: [], head: 0 }).items.push(item);
  }

  #takeTurns(lanes: Map<string, Lane<T>>): T[] {
    const share = Math.max(1, Math.floor(this.#maxItems / lanes.size));
    const taken: T[] = [];
    let bytes = 0;
    for (const [name, lane] of lanes) {
      const from = lane.head;
      const until = Math.min(lane.items.length, from + share, from + this.#maxItems - taken.length);
      for (let bundledUntil = -1; lane.head < lane.items.length; lane.head++) {
        const item = lane.items[lane.head] as T;
        const isBundled = item.order <= bundledUntil;
        if (isBundled ? taken.length >= 2 * this.#maxItems : lane.head >= until) break;
        if (taken.length > 0 && bytes + item.bytes > (isBundled ? 2 : 1) * this.#maxBytes) break;
        bundledUntil = Math.max(bundledUntil, item.bundle?.lastOrder ?? -1);
        bytes += item.bytes;
        taken.push(item);
      }
      const isFull = taken.length >= this.#maxItems || lane.head < until;
      // Lanes without an item in this batch have the first turns in the next one.
      if (lane.head > from) this.#toTheEnd(lanes, name, lane);
      if (isFull) break;
    }
    return taken;
  }

  /**
   * Moves a lane to the end. Iteration over a Map includes entries added meanwhile, so a longer lane gets another turn.
   */
  #toTheEnd(lanes: Map<string, Lane<T>>, name: string, lane: Lane<T>): void {
    lanes.delete(name);
    if (lane.head === lane.items.length) return;
    if (lane.head > 1_024 && lane.head * 2 > lane.items.length) {
      lane.items = lane.items.slice(lane.head);
      lane.head = 0;
    }
    lanes.set(name, lane);
  }
}
