import type { Database } from 'better-sqlite3';
import { gapText } from '../../../../shared/log/run-log-limit.ts';
import { droppingLines, type FeedbackSettlement, type LogRow } from '../log-and-feedback-rows.ts';
import { levelCodes } from '../common/codes.ts';
import type { Writer } from './threads/writer.ts';
import { policyOf } from '../common/policy-text.ts';

/**
 * Maximum number of rows in one transaction of the background queue. Small, because a commit may have to wait for it.
 */
const stepRows = 200;
/**
 * Maximum number of settled results in one transaction. They are cheaper than log lines, and every result needs one.
 */
const stepSettlements = 500;
const stepBytes = 256 * 1024;

/** Work of the background queue. Every step is one small transaction, and commits may run between two steps. */
export type BackgroundWork<T> = Generator<void, T>;

type Statements = Record<string, (db: Database, ...args: never[]) => unknown>;
type Transactions<T extends Statements> = {
  [K in keyof T]: T[K] extends (db: Database, ...args: infer A) => infer R ? (...args: A) => BackgroundWork<R> : never;
};

/** Returns calls for the background queue that each run in one transaction. */
export function inTransactions<T extends Statements>(writer: Writer, calls: T): Transactions<T> {
  function* transact(run: Statements[string], ...args: never[]): BackgroundWork<unknown> {
    const result = writer.transact(({ db }) => run(db, ...args));
    yield;
    return result;
  }
  const bound = Object.entries(calls).map(([name, run]) => [name, transact.bind(undefined, run)]);
  return Object.fromEntries(bound) as Transactions<T>;
}

/** Appends log lines. Lines of unknown or erased instances, and of other groups, are dropped. */
export function* appendLogs(writer: Writer, nodeGroup: string, lines: readonly LogRow[]): BackgroundWork<void> {
  let from = 0;
  while (from < lines.length) {
    const to = stepEnd(lines, from);
    const step = lines.slice(from, to);
    writer.transact(({ db, sql }) => {
      const last = db.prepare<[number], number>('SELECT coalesce(max(line), 0) FROM log WHERE seq = ?').pluck();
      const add = db.prepare(
        'INSERT INTO log (seq, line, attempt, at, level, text, truncated, tail_number, emitted) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)',
      );
      const groupId = db
        .prepare<[string], number>('SELECT group_id FROM node_group WHERE name = ?')
        .pluck()
        .get(nodeGroup);
      const places = new Map<string, { seq: number; line: number } | undefined>();
      for (const row of step) {
        if (!places.has(row.id)) {
          const found = sql.seqById.get(row.id);
          const isOurs =
            found !== undefined && found.groupId === groupId && !policyOf(sql.policyOf.get(found.seq) ?? null).erased;
          places.set(row.id, isOurs ? { seq: found.seq, line: last.get(found.seq) ?? 0 } : undefined);
        }
        const place = places.get(row.id);
        if (place !== undefined)
          add.run(
            place.seq,
            ++place.line,
            row.attempt,
            row.at,
            levelCodes[row.level],
            row.text,
            row.truncated ? 1 : 0,
            row.tailNumber ?? null,
            row.emitted ?? null,
          );
      }
      for (const { id, attempt, dropThrough } of droppingLines(step)) {
        const place = places.get(id);
        if (place !== undefined) dropLines(db, { seq: place.seq, attempt, through: dropThrough });
      }
    });
    from = to;
    yield;
  }
}

/** Replaces the oldest lines of an attempt's tail with the mark of a gap. */
function dropLines(db: Database, tail: { seq: number; attempt: number; through: number }): void {
  const dropped = 'seq = @seq AND attempt = @attempt AND tail_number <= @through';
  const newest = db.prepare<[object], number>(
    `SELECT line FROM log WHERE ${dropped} ORDER BY tail_number DESC, line DESC LIMIT 1`,
  );
  const line = newest.pluck().get(tail);
  if (line === undefined) return;
  db.prepare(`DELETE FROM log WHERE ${dropped} AND line <> @line`).run({ ...tail, line });
  db.prepare(
    `UPDATE log SET level = ${levelCodes.WARN}, truncated = 1, text = @text, dropped = @through, tail_number = @through
     WHERE seq = @seq AND line = @line`,
  ).run({ ...tail, line, text: gapText(tail.through) });
}

function stepEnd(lines: readonly LogRow[], from: number): number {
  let bytes = 0;
  let to = from;
  while (to < lines.length && to - from < stepRows && bytes < stepBytes) bytes += (lines[to++] as LogRow).text.length;
  return to;
}

/** Removes delivered results and records failed deliveries. */
export function* settleFeedback(writer: Writer, settled: FeedbackSettlement): BackgroundWork<void> {
  for (let from = 0; from < settled.taken.length; from += stepSettlements) {
    const step = settled.taken.slice(from, from + stepSettlements);
    writer.transact(({ db }) => {
      const take = db.prepare(`DELETE FROM feedback WHERE (client_id, dead, owed) IN (${owedKeys})`);
      for (const id of step) take.run(id);
    });
    yield;
  }
  for (let from = 0; from < settled.failed.length; from += stepSettlements) {
    const step = settled.failed.slice(from, from + stepSettlements);
    writer.transact(({ db }) => {
      const fail = db.prepare(
        `UPDATE feedback SET deliveries = deliveries + 1, last_error = ?, next_at = ?, dead = ? WHERE (client_id, dead, owed) IN (${owedKeys})`,
      );
      for (const { id, message, nextAt, dead } of step) fail.run(message, nextAt, dead ? 1 : 0, id);
    });
    yield;
  }
}

/** The two possible keys of the result that an instance owes, for a live and a dead one. */
const owedKeys = `SELECT i.client_id, d.dead, e.owed FROM instance i CROSS JOIN ended e ON e.seq = i.seq CROSS JOIN (SELECT 0 AS dead UNION ALL SELECT 1) d
  WHERE i.id = unhex(?, '-') AND e.owed IS NOT NULL`;

/** Makes dead results deliverable again and returns their number. */
export function* resendFeedback(
  writer: Writer,
  ids: readonly string[],
  submitNodeGroup: string,
  now: number,
): BackgroundWork<number> {
  const again = 'UPDATE feedback SET dead = 0, deliveries = 0, next_at = ?';
  if (ids.length === 0) {
    let total = 0;
    for (;;) {
      const changed = writer.transact(
        ({ db }) =>
          db
            .prepare(
              `${again} WHERE (client_id, dead, owed) IN
               (SELECT f.client_id, f.dead, f.owed FROM client_group c CROSS JOIN feedback f ON f.client_id = c.client_id AND f.dead = 1 WHERE c.name = ? LIMIT ?)`,
            )
            .run(now, submitNodeGroup, stepRows).changes,
      );
      total += changed;
      if (changed < stepRows) return total;
      yield;
    }
  }
  let total = 0;
  for (let from = 0; from < ids.length; from += stepRows) {
    const step = ids.slice(from, from + stepRows);
    total += writer.transact(({ db }) => {
      const resend = db.prepare(`${again} WHERE (client_id, dead, owed) IN (${owedKeys}) AND dead = 1`);
      return step.reduce((sum, id) => sum + resend.run(now, id).changes, 0);
    });
    yield;
  }
  return total;
}

export function keepLastRuns(db: Database, sched: number, text: string): void {
  db.prepare('UPDATE schedule SET last_runs = ? WHERE sched = ?').run(text, sched);
}
