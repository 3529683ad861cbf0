/** The record of request ids; see request-store.ts. */
import type { Database } from 'better-sqlite3';
import { idFromBytes } from '../../../../shared/ids.ts';
import { firstAnswers, type RequestRow, requestsPerStep } from '../request-store.ts';
import type { Transition } from '../transitions.ts';
import { statement } from './statement.ts';

/** Records the request id of an applied transition, if that has stored its job. Throws if the key is in use. */
export function addRequest(db: Database, t: Transition): void {
  if ((t.kind !== 'admit' && t.kind !== 'enroll') || t.request === undefined) return;
  statement<[string, number, number, string, Buffer]>(
    db,
    `INSERT INTO request (key, content, kept_from, id, type, answer, related_id)
     SELECT unhex(?, '-'), ?, ?, id, type, answer, related_id FROM instance WHERE id = unhex(?, '-') AND job = ?`,
  ).run(t.request.key, t.request.content, t.createdAt, t.id, t.job);
}

type StoredRequest = Pick<RequestRow, 'key' | 'type' | 'content'> & {
  id: Buffer;
  answer: number;
  related: Buffer | null;
};

export function findRequests(db: Database, keys: readonly string[]): RequestRow[] {
  const rows = statement<[string], StoredRequest>(
    db,
    `SELECT k.value AS key, r.id, r.type, content, answer, related_id AS related
     FROM json_each(?) k CROSS JOIN request r ON r.key = unhex(k.value, '-')`,
  ).all(JSON.stringify(keys));
  return rows.map(({ id, answer, related, ...row }) => ({
    ...row,
    id: idFromBytes(id),
    first: firstAnswers[answer] ?? 'accepted',
    existingId: related === null ? '' : idFromBytes(related),
  }));
}

/**
 * Deletes some records of submissions that ended before a time, and returns whether there may be more. A live one is
 * checked again after a further retention.
 */
export function purgeRequests(db: Database, before: number, now: number): boolean {
  const due = statement<[number, number], { key: Buffer; endedAt: number }>(
    db,
    `SELECT key, iif(i.seq IS NULL, kept_from, coalesce(e.ended_at, ?)) AS endedAt
     FROM request r LEFT JOIN instance i ON i.id = r.id LEFT JOIN ended e ON e.seq = i.seq
     WHERE kept_from < ? ORDER BY kept_from LIMIT ${requestsPerStep}`,
  ).all(Math.max(before, now), before);
  for (const { key, endedAt } of due)
    if (endedAt < before) statement<[Buffer]>(db, 'DELETE FROM request WHERE key = ?').run(key);
    else statement<[number, Buffer]>(db, 'UPDATE request SET kept_from = ? WHERE key = ?').run(endedAt, key);
  return due.length === requestsPerStep;
}
