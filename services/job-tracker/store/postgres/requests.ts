/** The record of request ids; see request-store.ts. */
import { createHash } from 'node:crypto';
import { firstAnswers, type RequestRow, requestsPerStep } from '../request-store.ts';
import type { Transition } from '../transitions.ts';
import type { Row } from './commit/row-bytes.ts';
import type { otherRow } from './commit/rows.ts';
import type { RunStatement } from './connections/ordered-calls.ts';

/** Returns the row of a commit that records the request ids of its transitions, or undefined if they have none. */
export function requestsRow(transitions: readonly Transition[]): Row<typeof otherRow> | undefined {
  const rows: object[] = [];
  for (const t of transitions) {
    if ((t.kind !== 'admit' && t.kind !== 'enroll') || t.request === undefined) continue;
    rows.push({ ...t.request, id: t.id, at: t.createdAt, job_hash: createHash('sha256').update(t.job).digest('hex') });
  }
  if (rows.length === 0) return undefined;
  return {
    ord: undefined,
    kind: 'addRequests',
    part: undefined,
    group_index: undefined,
    args: { requests: rows },
    value: undefined,
  };
}

export async function findRequests(read: RunStatement, keys: readonly string[]): Promise<RequestRow[]> {
  const { rows } = await read<Omit<RequestRow, 'first'> & { answer: number }>(
    `SELECT r.key, id, type, content, answer, coalesce(related_id::text, '') AS "existingId"
     FROM unnest($1::uuid[]) k, LATERAL (SELECT * FROM lts.request WHERE key = k OFFSET 0) r`,
    [keys],
  );
  return rows.map(({ answer, ...row }) => ({ ...row, first: firstAnswers[answer] ?? 'accepted' }));
}

const purgeText = `WITH due AS MATERIALIZED (
    SELECT key, coalesce(
      (SELECT ended_at FROM lts.ended WHERE id = r.id),
      (SELECT $2::bigint FROM lts.instance WHERE id = r.id),
      (SELECT $2::bigint FROM lts.schedule WHERE id = r.id), kept_from) AS ended_at
    FROM lts.request r WHERE kept_from < $1 ORDER BY kept_from LIMIT ${requestsPerStep}
  ), kept AS (UPDATE lts.request r SET kept_from = d.ended_at FROM due d WHERE r.key = d.key AND d.ended_at >= $1),
  gone AS (DELETE FROM lts.request WHERE key = ANY (ARRAY(SELECT key FROM due WHERE ended_at < $1)))
  SELECT count(*) AS checked FROM due`;

/** Deletes the records of submissions that ended before a time. A live one is checked again after a further retention. */
export async function purgeRequests(run: RunStatement, before: number, now: number): Promise<void> {
  for (let checked = requestsPerStep; checked === requestsPerStep;)
    checked = (await run<{ checked: number }>(purgeText, [before, Math.max(before, now)])).rows[0]?.checked ?? 0;
}
