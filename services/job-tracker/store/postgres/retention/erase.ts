/** Erasure of ended runs, and its reads. */
import { arrivalsPerPage, type ContentColumns, erasedColumns, erasedPerStep } from '../../common/erased-columns.ts';
import type { DuplicatePage } from '../../status-store.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { sqlCodes } from '../sql-codes.ts';

type Content = ContentColumns & { id: string };

const readSql = `SELECT id, i.job, i.policy, e.checkpoint
  FROM lts.instance i JOIN lts.ended e USING (id) WHERE i.id = ANY ($1::uuid[]) AND e.id = ANY ($1)`;

const eraseSql = `WITH feedback AS (DELETE FROM lts.feedback WHERE id = ANY ($1::uuid[])), log AS (DELETE FROM lts.log WHERE id = ANY ($1)),
  chunk AS (DELETE FROM lts.chunk WHERE id = ANY ($1)), message AS (DELETE FROM lts.message WHERE id = ANY ($1)),
  n AS (SELECT * FROM json_to_recordset($2) r (id uuid, job text, policy text, checkpoint text)),
  attempt AS (UPDATE lts.attempt SET message = '', late_message = NULL WHERE id = ANY ($1)),
  ended AS (UPDATE lts.ended e SET message = '', result = NULL, lines = NULL, late_message = NULL, signals = NULL, unseen = NULL, checkpoint = n.checkpoint
    FROM n WHERE e.id = ANY ($1) AND e.id = n.id)
  UPDATE lts.instance i SET job = decode(n.job, 'base64'), policy = n.policy, is_erased = true FROM n WHERE i.id = ANY ($1) AND i.id = n.id`;

export async function erase(run: RunStatement, ids: readonly string[]): Promise<void> {
  for (let from = 0; from < ids.length; from += erasedPerStep) {
    const { rows } = await run<Content>(readSql, [ids.slice(from, from + erasedPerStep)]);
    const erased = rows.map(erasedColumns).map(({ job, ...row }) => ({ ...row, job: job.toString('base64') }));
    await run(eraseSql, [rows.map(({ id }) => id), JSON.stringify(erased)]);
  }
}

export async function findOwed(read: RunStatement, ids: readonly string[]): Promise<string[]> {
  const { rows } = await read<{ id: string }>('SELECT id FROM lts.feedback WHERE id = ANY ($1::uuid[])', [ids]);
  return rows.map(({ id }) => id);
}

const pageEndSql = `SELECT max(seq) AS seq FROM (SELECT seq, created_at FROM lts.instance WHERE seq > $1 ORDER BY seq LIMIT ${arrivalsPerPage}) i WHERE created_at < $2`;
const duplicatesSql = `SELECT id, related_id AS "existingId" FROM lts.instance JOIN lts.node_group g USING (group_id)
  WHERE seq > $1 AND seq <= $2 AND answer = ${sqlCodes.ANSWER_DUPLICATE} AND g.name = $3`;

export async function listDuplicates(
  read: RunStatement,
  group: string,
  after: number,
  until: number,
): Promise<DuplicatePage> {
  const nextAfter = (await read<{ seq: number | null }>(pageEndSql, [after, until])).rows[0]?.seq ?? undefined;
  const { rows } = await read<DuplicatePage['rows'][number]>(duplicatesSql, [after, nextAfter ?? after, group]);
  return { rows, nextAfter };
}
