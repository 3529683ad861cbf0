import type { Database } from 'better-sqlite3';
import { systemClock } from '../../../../../shared/time/clock.ts';
import { blockOf } from '../search/blocks.ts';
import { endAbove, isPart, keptEnd } from './kept-parts.ts';
import type { BackgroundWork } from '../background-writes.ts';
import { forgetBlocks } from '../search/index-blocks.ts';
import { purgeRequests } from '../requests.ts';
import { statement } from '../statement.ts';
import type { Writer } from '../threads/writer.ts';
import { longestKeepSql } from '../../common/kept-runs.ts';

/** Maximum number of arrivals that one transaction deletes. Small, because a commit may have to wait for it. */
export const stepArrivals = 1_000;
/** Maximum number of runs per transaction when each needs a lookup. */
const stepRuns = 100;
/** Number of arrivals that one step skips to find one that came while the clock was right. */
const stepAhead = 20_000;
/** Minimum number of runs for which a range waits. */
const minAwaitedRuns = 50;
/** Time without attempts after which no kept record names a worker. */
const workerGraceMs = 2 * 86_400_000;

/**
 * Deletes instances that ended before a time, with all that belongs to them: up to `limit` runs, the oldest arrivals
 * first. Whole ranges cost a third of a lookup for each run. Runs of a range that still live, or ended later, stay.
 * From their end on they are in `outlived`, and are deleted by the time of their end. Parts stay as long as their run.
 * Runs that their group keeps longer are in `outlived` too, and are checked again after each retention.
 * A range in which many runs ended within `waitMs` waits for them: otherwise every run that was queued or ran for more
 * than a few seconds would be deleted alone.
 */
export function* purge(
  writer: Writer,
  before: number,
  limit: number,
  waitMs: number,
  retentionMs: number,
): BackgroundWork<number> {
  const now = systemClock.now();
  while (writer.transact(({ db }) => purgeRequests(db, before, now))) yield;
  const cutoff = writer.read(({ db }) => cutoffOf(db, before, waitMs, retentionMs));
  let deleted = 0;
  for (;;) {
    const step = Math.min(stepRuns, limit - deleted);
    const { scanned, gone } = writer.transact(({ db }) => removeOutlived(db, cutoff, now, step));
    deleted += gone;
    if (scanned < step || deleted === limit) break;
    yield;
  }
  const arrivals = new Arrivals(writer, now);
  let size = stepArrivals;
  while (size > 0 && deleted < limit) {
    size = Math.min(size, limit - deleted);
    const last = yield* arrivals.next(size);
    if (last === undefined) break;
    if (last.cameAt < before) {
      const gone = writer.transact(({ db }) => removeRange(db, last, cutoff));
      if (gone === undefined) break;
      deleted += gone;
      yield;
    } else size >>= 1;
  }
  if (deleted > 0 && deleted < limit)
    writer.transact(({ db, names }) => forgetWorkers(db, before - cutoff.longerMs, names));
  // Without commits, nobody else keeps the log short.
  if (deleted > 0) writer.checkpoint(false);
  return deleted;
}

interface Arrival {
  seq: number;
  cameAt: number;
}

/** Finds the arrivals that were not purged yet. */
export class Arrivals {
  readonly #writer: Writer;
  readonly #now: number;
  /** A range whose runs all came while the clock was ahead. They count as having come at `cameAt`. */
  #ahead = { from: 0, to: 0, cameAt: 0 };

  constructor(writer: Writer, now: number) {
    this.#writer = writer;
    this.#now = now;
  }

  /** Returns the last of the next arrivals, up to a maximum, and its arrival time. */
  *next(max: number): BackgroundWork<Arrival | undefined> {
    const last = this.#writer.read(({ db }) => lastOfNext(db, max));
    if (last !== undefined && last.cameAt > this.#now) last.cameAt = yield* this.#beforeNext(last.seq);
    return last;
  }

  /**
   * Returns the time that counts for an arrival from while the clock was ahead: that of the next arrival with a right
   * time.
   */
  *#beforeNext(seq: number): BackgroundWork<number> {
    if (seq >= this.#ahead.from && seq < this.#ahead.to) return this.#ahead.cameAt;
    let passed = seq;
    for (;;) {
      const until = passed + stepAhead;
      const found = this.#writer.read(({ db }) =>
        statement<[number, number, number], { next: number | null; cameAt: number; last: number }>(
          db,
          `SELECT min(seq) AS next, created_at AS cameAt, (SELECT last_seq FROM counter) AS last FROM instance
             WHERE seq > ? AND seq <= ? AND created_at <= ?`,
        ).get(passed, until, this.#now),
      );
      const next = found?.next ?? undefined;
      if (found === undefined || next !== undefined || until >= found.last) {
        this.#ahead = {
          from: seq,
          to: next ?? Infinity,
          cameAt: next === undefined ? this.#now : (found?.cameAt ?? this.#now),
        };
        return this.#ahead.cameAt;
      }
      passed = until;
      yield;
    }
  }
}

/** Returns the last of the next arrivals that were not purged yet, up to a maximum, with its stored arrival time. */
export function lastOfNext(db: Database, max: number): Arrival | undefined {
  // Nearly all numbers are in use: this is a lookup, not a count.
  return statement<[number], Arrival>(
    db,
    `SELECT seq, created_at AS cameAt FROM instance
       WHERE seq < ? + (SELECT min(seq) FROM instance WHERE seq > (SELECT purged_seq FROM counter)) ORDER BY seq DESC LIMIT 1`,
  ).get(max);
}

/** The bounds that decide which runs are old. */
export interface Cutoff {
  before: number;
  /** Results with lower numbers are delivered. */
  oldestOwed: number;
  /** A range waits for runs that ended within this time after it came. */
  waitMs: number;
  retentionMs: number;
  /** Longest time for which a group keeps runs beyond the retention. */
  longerMs: number;
}

export function cutoffOf(db: Database, before: number, waitMs: number, retentionMs: number): Cutoff {
  const longest = statement<[], number>(db, longestKeepSql('')).pluck().get() ?? 0;
  return { before, waitMs, retentionMs, oldestOwed: minOwed(db), longerMs: Math.max(0, longest - retentionMs) };
}

/**
 * Deletes the old runs from the last purged arrival up to this one, and returns their number. Returns undefined if the
 * range has to wait.
 */
export function removeRange(
  db: Database,
  { seq: to, cameAt }: Arrival,
  { before, oldestOwed, waitMs, retentionMs, longerMs }: Cutoff,
): number | undefined {
  const from = statement<[], number>(db, 'SELECT purged_seq FROM counter').pluck().get() ?? 0;
  const place = { from, to, before };
  const seen = statement<[typeof place], { ended: number; old: string }>(
    db,
    `SELECT count(*) AS ended, json_group_array(seq) FILTER (WHERE ended_at < @before) AS old FROM ended WHERE ${inRange}`,
  ).get(place);
  const expired = JSON.parse(seen?.old ?? '[]') as number[];
  const mayWait = (seen?.ended ?? 0) - expired.length >= minAwaitedRuns;
  if (mayWait && countEnds(db, { ...place, waitsUntil: cameAt + waitMs }) >= minAwaitedRuns) return undefined;
  const hasParts = statement(db, `SELECT 1 FROM instance i WHERE ${inRange} AND ${isPart}`).get(place) !== undefined;
  // Parts must not go before their run, which may be old and still in `outlived`: a rerun needs their results.
  if (hasParts && statement(db, 'SELECT 1 FROM outlived WHERE ended_at < @before').get(place) !== undefined)
    return undefined;
  const kept = hasParts || longerMs > 0 ? keptRuns(db, { ...place, retentionMs }, longerMs > 0) : [];
  const keptSeqs = new Set(kept.map(({ seq }) => seq));
  const old = kept.length === 0 ? expired : expired.filter((seq) => !keptSeqs.has(seq));
  if (old.length > 0) {
    // The feedback row is found through the others, so it is deleted first.
    if (oldestOwed < Infinity)
      statement(db, deleteFeedback).run({ ...place, oldestOwed, kept: JSON.stringify([...keptSeqs]) });
    removeArrivals(db, old, place);
  }
  if ((seen?.ended ?? 0) > old.length)
    statement(
      db,
      `INSERT INTO outlived (ended_at, seq) SELECT ended_at, seq FROM ended WHERE ${inRange} AND ended_at >= @before
         UNION ALL SELECT value ->> 'endedAt', value ->> 'seq' FROM json_each(@kept)`,
    ).run({ ...place, kept: JSON.stringify(kept) });
  passRange(db, from, to);
  return old.length;
}

/** Counts the runs of a range that are not old yet, but will be before its wait is over. */
function countEnds(db: Database, place: { from: number; to: number; before: number; waitsUntil: number }): number {
  return (
    statement<[typeof place], number>(
      db,
      `SELECT count(*) FROM ended WHERE ${inRange} AND ended_at >= @before AND ended_at < @waitsUntil`,
    )
      .pluck()
      .get(place) ?? 0
  );
}

/** Deletes these arrivals of a range. Those that follow each other go in one pass, without a lookup for each. */
export function removeArrivals(db: Database, seqs: readonly number[], range: { from: number; to: number }): void {
  const spans: { first: number; last: number }[] = [];
  for (const seq of seqs) {
    const span = spans.at(-1);
    if (span?.last === seq - 1) span.last = seq;
    else spans.push({ first: seq, last: seq });
  }
  for (const table of runTables) {
    if (statement(db, `SELECT 1 FROM ${table} WHERE ${inRange}`).get(range) === undefined) continue;
    const remove = statement<[number, number]>(db, `DELETE FROM ${table} WHERE seq BETWEEN ? AND ?`);
    for (const { first, last } of spans) remove.run(first, last);
  }
}

/** Returns the old runs of a range that stay for their run or their group, with the end that counts for them, or now. */
function keptRuns(
  db: Database,
  place: Record<'from' | 'to' | 'before' | 'retentionMs', number>,
  hasKeeps: boolean,
): OutlivedRun[] {
  const values = { ...place, now: systemClock.now() };
  const ofGroups = hasKeeps
    ? 'OR i.group_id IN (SELECT group_id FROM node_group WHERE coalesce(keep_ms, keep_failed_ms))'
    : '';
  return statement<[typeof values], OutlivedRun>(
    db,
    `SELECT seq, min(above, @now) AS endedAt FROM (
         SELECT e.seq, ${hasKeeps ? keptEnd : endAbove} AS above FROM ended e CROSS JOIN instance i ON i.seq = e.seq
           WHERE e.seq > @from AND e.seq <= @to AND e.ended_at < @before AND (${isPart} ${ofGroups}))
       WHERE above >= @before`,
  ).all(values);
}

const inRange = 'seq > @from AND seq <= @to';
const runTables = ['chunk', 'message', 'log', 'attempt', 'ended_late', 'instance', 'ended'];

/** Marks a range as removed, except for live runs and those in `outlived`. */
export function passRange(db: Database, from: number, to: number): void {
  // A commit may have passed the range since it was chosen.
  statement<[number]>(db, 'UPDATE counter SET purged_seq = max(purged_seq, ?)').run(to);
  // The index entries of the last block are deleted with the next range.
  if (blockOf(from) < blockOf(to)) forgetBlocks(db, [blockOf(from)]);
}

export const owedOf = `SELECT i.client_id, d.dead, e.owed FROM ended e CROSS JOIN instance i ON i.seq = e.seq CROSS JOIN (SELECT 0 AS dead UNION ALL SELECT 1) d`;
const deleteFeedback = `DELETE FROM feedback WHERE (client_id, dead, owed) IN
  (${owedOf} WHERE e.seq > @from AND e.seq <= @to AND e.ended_at < @before AND e.owed >= @oldestOwed
    AND e.seq NOT IN (SELECT value FROM json_each(@kept)))`;

/** Returns the lowest number of a result that waits to be delivered. */
export function minOwed(db: Database): number {
  const least = statement<[], number | null>(
    db,
    `SELECT min((SELECT owed FROM feedback f WHERE f.client_id = c.client_id AND f.dead = d.dead ORDER BY owed LIMIT 1))
       FROM client_group c CROSS JOIN (SELECT 0 AS dead UNION ALL SELECT 1) d`,
  )
    .pluck()
    .get();
  return least ?? Infinity;
}

/**
 * Removes runs that outlived their range and are old by now, except parts whose run is not. Those are checked again
 * when that run may be old. Returns how many it has scanned, and how many it has removed.
 */
function removeOutlived(
  db: Database,
  { before, retentionMs, longerMs }: Cutoff,
  now: number,
  limit: number,
): { scanned: number; gone: number } {
  // These runs ended while the clock was ahead.
  statement(db, 'UPDATE outlived SET ended_at = @now WHERE ended_at > @now').run({ now });
  const runs = statement<[object], OutlivedRun & { above: number | null }>(
    db,
    `SELECT o.ended_at AS endedAt, o.seq, ${longerMs > 0 ? keptEnd : endAbove} AS above FROM outlived o CROSS JOIN instance i ON i.seq = o.seq
       WHERE o.ended_at < @before ORDER BY o.ended_at, o.seq LIMIT @limit`,
  ).all({ before, limit, retentionMs });
  const old = runs.filter(({ above }) => (above ?? 0) < before);
  const postpone = statement<[number, number, number]>(
    db,
    'UPDATE outlived SET ended_at = ? WHERE ended_at = ? AND seq = ?',
  );
  for (const { above, endedAt, seq } of runs)
    if ((above ?? 0) >= before) postpone.run(Math.max(before, Math.min(above ?? 0, now)), endedAt, seq);
  if (old.length > 0) removeRuns(db, old);
  return { scanned: runs.length, gone: old.length };
}

/** A row of `outlived`. */
export interface OutlivedRun {
  endedAt: number;
  seq: number;
}

/** Removes runs that outlived their range, with all that belongs to them. */
export function removeRuns(db: Database, runs: readonly OutlivedRun[]): void {
  const these = "IN (SELECT value ->> 'seq' FROM json_each(@runs))";
  const values = { runs: JSON.stringify(runs) };
  statement(
    db,
    `DELETE FROM feedback WHERE (client_id, dead, owed) IN (${owedOf} WHERE e.seq ${these} AND e.owed IS NOT NULL)`,
  ).run(values);
  statement(
    db,
    "DELETE FROM outlived WHERE (ended_at, seq) IN (SELECT value ->> 'endedAt', value ->> 'seq' FROM json_each(@runs))",
  ).run(values);
  for (const table of runTables) statement(db, `DELETE FROM ${table} WHERE seq ${these}`).run(values);
  forgetBlocks(
    db,
    runs.map(({ seq }) => blockOf(seq)),
  );
}

/** Workers with a running attempt count as used now, so that their names outlive the attempt by the retention. */
function forgetWorkers(db: Database, before: number, names: { clear(): void }): void {
  db.prepare('UPDATE worker SET used_at = max(used_at, ?) WHERE worker_id IN (SELECT worker_id FROM executing)').run(
    systemClock.now(),
  );
  if (db.prepare('DELETE FROM worker WHERE used_at < ?').run(before - workerGraceMs).changes > 0) names.clear();
}
