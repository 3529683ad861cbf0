import type { Database } from 'better-sqlite3';
import { systemClock } from '../../../../../shared/time/clock.ts';
import { endAbove, isPart, notEnded } from './kept-parts.ts';
import type { BackgroundWork } from '../background-writes.ts';
import { Arrivals, minOwed, type OutlivedRun, passRange, removeArrivals, removeRuns, stepArrivals } from './purge.ts';
import { usedBytes } from '../database.ts';
import { statement } from '../statement.ts';
import type { Writer } from '../threads/writer.ts';

/** Number of outlived runs that one step checks one by one. */
const stepRuns = 100;
/** Maximum number of runs that one call skips, because very many may owe results. */
const maxScannedRows = 10_000;
/** Number of arrivals in the first step. Later steps take as many as are likely to be needed. */
const firstArrivals = 50;
/** Maximum lead of a client's clock. Ids that are further ahead stay until their time has come. */
const maxClockLeadMs = 600_000;

const start: OutlivedRun = { endedAt: -1, seq: 0 };

/**
 * Deletes the oldest ended runs while the store is too large, range by range like a purge. Runs that owe a result stay
 * and are in `outlived` from then on. Each step also moves the bound of the known ids past the deleted runs, in the
 * same transaction.
 */
export class Shrinking {
  readonly #writer: Writer;
  /** Position at which the search through outlived runs continues. */
  #after: OutlivedRun = start;

  constructor(writer: Writer) {
    this.#writer = writer;
  }

  /** Deletes about `limit` runs, but none that was created at `until` or later. Returns their number. */
  *run(maxBytes: number, until: number, limit: number): BackgroundWork<number> {
    const writer = this.#writer;
    const tooMuch = (): number => writer.read(({ db }) => usedBytes(db)) - maxBytes;
    if (tooMuch() <= 0) return 0;
    const arrivals = new Arrivals(writer, systemClock.now());
    const first = yield* arrivals.next(1);
    let gone = yield* this.#removeOutlived(Math.min(first?.cameAt ?? until, until), limit, () => tooMuch() > 0);
    const oldestOwed = writer.read(({ db }) => minOwed(db));
    for (let size = firstArrivals; size > 0 && gone < limit;) {
      const before = tooMuch();
      const last = before > 0 ? yield* arrivals.next(size) : undefined;
      if (last === undefined) break;
      if (last.cameAt < until) {
        const range = { to: last.seq, before: Math.min(last.cameAt + maxClockLeadMs, until), oldestOwed };
        gone += writer.transact(({ db }) => removeRange(db, range));
        const after = tooMuch();
        size = Math.ceil(
          Math.min(stepArrivals, 2 * size, after < before ? (size * after) / (before - after) : Infinity),
        );
        yield;
      } else size >>= 1;
    }
    // Without commits, nobody else keeps the log short.
    if (gone > 0) writer.checkpoint(false);
    return gone;
  }

  *#removeOutlived(before: number, limit: number, isFull: () => boolean): BackgroundWork<number> {
    let gone = 0;
    for (let scanned = 0; scanned < maxScannedRows && gone < limit && isFull(); scanned += stepRuns) {
      const values = { ...this.#after, before, least: minId(before), stepRuns };
      const rows = this.#writer.read(({ db }) =>
        statement<[typeof values], OutlivedRun & { stays: number }>(
          db,
          `SELECT o.ended_at AS endedAt, o.seq, ${stays} AS stays FROM outlived o CROSS JOIN ended e ON e.seq = o.seq CROSS JOIN instance i ON i.seq = o.seq
             WHERE (o.ended_at, o.seq) > (@endedAt, @seq) AND o.ended_at < @before ORDER BY o.ended_at, o.seq LIMIT @stepRuns`,
        ).all(values),
      );
      const old = rows.filter((row) => row.stays === 0);
      if (old.length > 0)
        this.#writer.transact(({ db }) => {
          forgetBefore(db, before);
          removeRuns(db, old);
        });
      gone += old.length;
      const last = rows.length < stepRuns ? undefined : rows.at(-1);
      this.#after = last === undefined ? start : { endedAt: last.endedAt, seq: last.seq };
      if (last === undefined) break;
      yield;
    }
    return gone;
  }
}

interface Range {
  /** The last arrival. The range begins after the last purged one. */
  to: number;
  /** Ids that were made at this time or later stay. */
  before: number;
  oldestOwed: number;
}

const inRange = 'seq > @from AND seq <= @to';
/**
 * Matches ended runs that must stay: their result is owed, even if dead, they are parts of a live run, or their id is
 * younger than the bound.
 */
const stays = `(i.id >= @least OR coalesce(${endAbove}, 0) = ${notEnded} OR e.owed IS NOT NULL AND EXISTS (SELECT 1 FROM feedback f WHERE f.client_id = i.client_id AND f.dead IN (0, 1) AND f.owed = e.owed))`;

/** Deletes the runs of a range that may go, and returns their number. */
function removeRange(db: Database, { to, before, oldestOwed }: Range): number {
  const from = statement<[], number>(db, 'SELECT purged_seq FROM counter').pluck().get() ?? 0;
  const place = { from, to, least: minId(before) };
  const seen = statement<
    [typeof place],
    { ended: number; owed: number | null; young: number; parts: number; newest: Buffer | null }
  >(
    db,
    `SELECT (SELECT count(*) FROM ended WHERE ${inRange}) AS ended, (SELECT max(owed) FROM ended WHERE ${inRange}) AS owed,
       count(*) FILTER (WHERE id >= @least) AS young, count(*) FILTER (WHERE ${isPart}) AS parts,
       max(id) FILTER (WHERE id < @least) AS newest FROM instance i WHERE ${inRange}`,
  ).get(place);
  const { ended = 0, owed = null, young = 0, parts = 0, newest = null } = seen ?? {};
  const kept =
    young + parts === 0 && (owed === null || owed < oldestOwed)
      ? 0
      : statement(
          db,
          `INSERT INTO outlived (ended_at, seq) SELECT e.ended_at, e.seq FROM ended e CROSS JOIN instance i ON i.seq = e.seq
             WHERE e.seq > @from AND e.seq <= @to AND ${stays}`,
        ).run(place).changes;
  const removable = `SELECT e.seq FROM ended e WHERE e.seq > @from AND e.seq <= @to
    AND NOT EXISTS (SELECT 1 FROM outlived o WHERE o.ended_at = e.ended_at AND o.seq = e.seq)`;
  if (ended > kept) removeArrivals(db, statement<[typeof place], number>(db, removable).pluck().all(place), place);
  passRange(db, from, to);
  if (newest !== null) forgetBefore(db, newest.readUIntBE(0, 6) + 1);
  return ended - kept;
}

/** From this transaction on, commits refuse unknown ids from before this time. */
function forgetBefore(db: Database, time: number): void {
  statement<[number]>(db, 'UPDATE counter SET known_since = max(known_since, ?)').run(time);
}

/** Returns the smallest id that can be made at a time. */
function minId(time: number): Buffer {
  const id = Buffer.alloc(16);
  id.writeUIntBE(time, 0, 6);
  return id;
}
