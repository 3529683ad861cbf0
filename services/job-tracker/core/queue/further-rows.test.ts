import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { sized } from '../../../../test/kit/sized.ts';
import type { DemandsRead, FurtherSizes, RowsRead, SeekRead } from './further-rows.ts';
import type { ReadyChoice, ReadyKey, ReadyRow } from '../../store/queue-rows.ts';
import { compareReady, endOfOrder } from '../../store/ready-key.ts';
import { ReadySet } from './ready-set.ts';

const row = (seq: number, type: string, priority = 100, dueAt = 0): ReadyRow => ({
  seq,
  id: String(seq),
  type,
  priority,
  dueAt,
  scheduledAt: dueAt,
  attempts: 0,
  retryTimes: 0,
  lostTimes: 0,
  policy: { maxRetryTimes: 0, timeoutMs: 0, maxLost: 3, failOnLoss: false },
});

/** A read that the store has done but not answered yet. */
interface Answer {
  /** Last arrival at the time of the read. Later rows are reported only after the answer. */
  at: number;
  take(): void;
}

/** A ready set and the store behind it, with messages on their way between them. */
class Fixture {
  stored: ReadyRow[] = [];
  set: ReadySet;
  reads = 0;
  /** Number of rows that reads have scanned. */
  scanned = 0;
  /** Last arrival whose type a seek does not know. */
  untyped = 0;
  readonly #capacity: number;
  readonly #sizes: FurtherSizes | undefined;
  readonly #started = new Set<number>();
  /** Rows that were cancelled, or whose start is committed. */
  readonly #gone = new Set<number>();
  #unreported: ReadyRow[] = [];
  #answer: Answer | undefined;
  #demands: (() => void) | undefined;
  #seq = 0;

  constructor(capacity: number, sizes?: FurtherSizes) {
    this.#capacity = capacity;
    this.#sizes = sizes;
    this.set = new ReadySet(capacity, true, sizes);
  }

  /** Stores a row. `report` passes it to the set later. */
  store(type: string, priority?: number, dueAt?: number): ReadyRow {
    const arrived = row(++this.#seq, type, priority, dueAt);
    this.stored.push(arrived);
    this.#unreported.push(arrived);
    return arrived;
  }

  report(): void {
    for (const each of this.#unreported.splice(0)) {
      if (this.#answer !== undefined && each.seq > this.#answer.at) this.answer();
      if (!this.#gone.has(each.seq)) this.set.insert(each);
    }
  }

  arrive(type: string, count = 1, priority?: number): void {
    for (let i = 0; i < count; i++) this.store(type, priority);
    this.report();
  }

  /** Cancels or replaces a row. */
  remove(at: number): void {
    const [gone] = this.stored.splice(at, 1);
    if (gone === undefined) return;
    this.#gone.add(gone.seq);
    this.set.remove(gone.seq);
  }

  takeOver(): void {
    this.stored = this.stored.filter(({ seq }) => !this.#started.has(seq));
    this.#answer = undefined;
    this.#demands = undefined;
    this.#unreported = [];
    this.set = new ReadySet(this.#capacity, this.stored.length === 0, this.#sizes);
  }

  answer(): void {
    const answer = this.#answer;
    this.#answer = undefined;
    answer?.take();
  }

  /** Answers a read of demands, whatever was reported meanwhile. */
  answerDemands(): void {
    const answer = this.#demands;
    this.#demands = undefined;
    answer?.();
  }

  /** Reads like the dispatcher. Returns false if there is nothing to read. */
  read(free: readonly string[]): boolean {
    this.answer();
    const { set } = this;
    const { wanted, boundary, generation } = set;
    const at = this.#seq;
    if (wanted > 0) {
      const rows = this.#behind(boundary, wanted);
      this.#answer = { at, take: () => set.refill(rows, wanted, generation) };
      return true;
    }
    const read = set.whole ? undefined : set.further.next(free);
    if (read === undefined) return this.#demands !== undefined;
    this.reads++;
    if (read.kind === 'rows') this.#answer = { at, take: this.#rows(read) };
    else if (read.kind === 'seek') this.#answer = { at, take: this.#seek(read) };
    else this.#demands = this.#readDemands(read);
    return true;
  }

  /** Returns the next row that a free worker runs, after all rows were reported. */
  take(free: readonly string[]): ReadyRow | undefined {
    this.report();
    this.answer();
    for (let step = 0; step < 10_000; step++) {
      const taken = this.set.shiftWhere((demand) => free.includes(demand)) ?? this.set.further.take(free);
      if (taken === undefined) {
        if (!this.read(free)) return undefined;
        this.answer();
        this.answerDemands();
        continue;
      }
      // The store starts each row once, even if a read brings it again during its start.
      if (this.#started.has(taken.seq) || !this.stored.includes(taken)) continue;
      this.#started.add(taken.seq);
      return taken;
    }
    throw new Error('the set reads for ever');
  }

  /** Returns the row that the set should give. */
  first(free: readonly string[]): ReadyRow | undefined {
    return this.stored.filter(({ type, seq }) => free.includes(type) && !this.#started.has(seq)).sort(compareReady)[0];
  }

  /** Commits all starts, so that these rows are not ready any more. */
  commit(): void {
    this.stored = this.stored.filter(({ seq }) => !this.#started.has(seq));
    for (const seq of this.#started) this.#gone.add(seq);
  }

  #behind(after: ReadyKey | undefined, limit: number, only?: ReadyChoice): ReadyRow[] {
    const upTo = only?.upTo ?? endOfOrder;
    const rows = this.stored
      .filter((each) => (after === undefined || compareReady(each, after) > 0) && compareReady(each, upTo) <= 0)
      .sort(compareReady);
    this.scanned += only === undefined ? Math.min(rows.length, limit) : rows.length;
    return rows.filter(({ type }) => only?.demands.includes(type) ?? true).slice(0, limit);
  }

  #rows(read: RowsRead): () => void {
    const rows = this.#behind(read.after, read.limit, read.only);
    return () => this.set.further.applyRows(read, rows);
  }

  #seek(read: SeekRead): () => void {
    const [first] = this.stored
      .filter(
        (each) => (read.types.includes(each.type) || each.seq <= this.untyped) && compareReady(each, read.after) > 0,
      )
      .sort(compareReady);
    return () => this.set.further.applySeek(read, first);
  }

  /** Reads demands. The answer may contain rows that came after the call. */
  #readDemands(read: DemandsRead): () => void {
    const rows = this.#behind(read.after, read.rows);
    const last = rows.at(-1);
    const typesOf = (seen: ReadyRow[]): string[] => [...new Set(seen.map(({ type }) => type))];
    const [demands, seesMore] = [typesOf(rows), this.#seq % 2 === 0];
    const { further } = this.set;
    return () => {
      const later =
        last === undefined
          ? []
          : this.stored.filter((each) => compareReady(each, read.after) > 0 && compareReady(each, last) <= 0);
      further.applyDemands(read, {
        demands: seesMore ? typesOf(later) : demands,
        last,
        more: rows.length === read.rows,
      });
    };
  }
}

describe('FurtherRows', () => {
  it('finds a row behind thousands of another type with one read, and later rows without a read', () => {
    const fixture = new Fixture(64);
    fixture.arrive('slow', 20_000);
    fixture.arrive('mail', 2);
    expect(fixture.take(['mail'])?.seq).toBe(20_001);
    expect(fixture.take(['mail'])?.seq).toBe(20_002);
    expect(fixture.take(['mail'])).toBeUndefined();
    fixture.arrive('slow', 100);
    fixture.arrive('mail');
    expect(fixture.take(['mail'])?.seq).toBe(20_103);
    expect(fixture.reads).toBe(1);
    expect(fixture.scanned).toBeLessThanOrEqual(4_096);
  });

  it('skips floods of several priorities, whichever came first', () => {
    const fixture = new Fixture(64);
    for (const priority of [9, 5, 7, 1]) fixture.arrive('slow', 10_000, priority);
    for (const priority of [9, 5]) fixture.arrive('mail', 1, priority);
    for (const priority of [9, 5, 7, 1]) fixture.arrive('slow', 10_000, priority);
    expect(fixture.take(['mail'])?.priority).toBe(5);
    expect(fixture.take(['mail'])?.priority).toBe(9);
    expect(fixture.reads).toBe(2);
  });

  it('finds the first row by priority, whatever it holds of other types', () => {
    const fixture = new Fixture(64);
    fixture.arrive('slow', 5_000, 1);
    fixture.arrive('mail', 10, 9);
    expect(fixture.take(['mail'])?.priority).toBe(9);
    fixture.arrive('scan', 1, 5);
    expect(fixture.take(['mail', 'scan'])?.type).toBe('scan');
    expect(fixture.take(['mail', 'scan'])?.type).toBe('mail');
  });

  it('skips the backlog from before the takeover', () => {
    const fixture = new Fixture(64);
    fixture.arrive('slow', 20_000);
    fixture.arrive('mail', 2);
    fixture.takeOver();
    expect(fixture.take(['mail', 'scan'])?.seq).toBe(20_001);
    fixture.arrive('print');
    expect(fixture.take(['print'])?.seq).toBe(20_003);
    expect(fixture.scanned).toBeLessThan(100);
  });

  it('needs few reads for the rows from before the takeover', () => {
    const fixture = new Fixture(64);
    fixture.arrive('slow', 20_000);
    fixture.arrive('mail', 300);
    fixture.takeOver();
    expect(fixture.take(['mail'])?.seq).toBe(20_001);
    expect(fixture.reads).toBeLessThan(10);
  });

  it('reads the rows of a former release once, in steps', () => {
    const fixture = new Fixture(64);
    fixture.untyped = 20_300;
    fixture.arrive('slow', 20_000);
    fixture.arrive('mail', 300);
    fixture.takeOver();
    expect(fixture.take(['mail'])?.seq).toBe(20_001);
    const { reads } = fixture;
    // A seek and a read of demands for each segment, then the rows.
    expect(reads).toBe(2 * 5 + 1);
    fixture.arrive('scan');
    expect(fixture.take(['scan'])?.type).toBe('scan');
    expect(fixture.reads - reads).toBe(1);
  });

  it('finds the first row that a free worker runs, whatever arrives, leaves or is on its way', async () => {
    const types = ['a', 'b', 'c', 'd'];
    const free = fc.subarray(types, { minLength: 1 });
    const arrival = {
      type: fc.constantFrom(...types),
      priority: fc.integer({ min: 0, max: 3 }),
      dueAt: fc.integer({ min: 0, max: 2 }),
    };
    const operation = fc.oneof(
      { weight: 8, arbitrary: fc.record({ kind: fc.constant('store' as const), ...arrival }) },
      { weight: 3, arbitrary: fc.record({ kind: fc.constant('flood' as const), ...arrival }) },
      { weight: 4, arbitrary: fc.record({ kind: fc.constant('read' as const), free }) },
      { weight: 6, arbitrary: fc.record({ kind: fc.constant('take' as const), free }) },
      { weight: 2, arbitrary: fc.record({ kind: fc.constant('remove' as const), at: fc.nat(50) }) },
      { weight: 1, arbitrary: fc.record({ kind: fc.constant('resize' as const), to: fc.integer({ min: 1, max: 8 }) }) },
      ...(['report', 'answer', 'answerDemands', 'commit', 'reset', 'takeOver'] as const).map((kind) => ({
        weight: kind === 'reset' || kind === 'takeOver' ? 1 : 3,
        arbitrary: fc.record({ kind: fc.constant(kind) }),
      })),
    );
    const sizes = fc.record({
      held: fc.integer({ min: 2, max: 6 }),
      segment: fc.integer({ min: 1, max: 5 }),
      demands: fc.integer({ min: 1, max: 4 }),
      segments: fc.integer({ min: 2, max: 20 }),
    });
    await fc.assert(
      fc.property(sizes, fc.array(operation, { maxLength: 150, size: 'max' }), (max, operations) => {
        const fixture = new Fixture(6, max);
        fixture.untyped = operations.length % 3 === 0 ? 40 : 0;
        for (const each of operations) {
          if (each.kind === 'store') fixture.store(each.type, each.priority, each.dueAt);
          else if (each.kind === 'flood')
            for (let i = 0; i < 12; i++) fixture.store(each.type, each.priority, each.dueAt);
          else if (each.kind === 'read') fixture.read(each.free);
          else if (each.kind === 'remove') fixture.remove(each.at);
          else if (each.kind === 'resize') fixture.set.resize(each.to);
          else if (each.kind === 'reset') fixture.set.reset();
          else if (each.kind === 'take') {
            fixture.report();
            fixture.answer();
            const first = fixture.first(each.free);
            expect(fixture.take(each.free)?.seq).toBe(first?.seq);
          } else fixture[each.kind]();
        }
      }),
      { seed: 1, numRuns: sized(300, 20_000) },
    );
  });
});
