import type { Revocation } from '../../../../shared/access/tokens/revocations.ts';
import { type AuditFilter, maxAuditScan, type AuditRow, auditStep } from '../audit-store.ts';
import { type AuditData, listedTasksColumn, tasksText, toAuditRow } from '../common/audit-tasks.ts';
import type { RunStatement } from './connections/ordered-calls.ts';
import { own } from './function-sets.ts';

const columns = `at, jobs, caller, via, address, method, node_group AS "nodeGroup", target, old_value AS "oldValue", new_value AS "newValue",
  reason, message, run_count AS "runCount", ${listedTasksColumn}`;
const addText = `INSERT INTO lts.audit (at, jobs, caller, via, address, method, node_group, target, old_value, new_value, reason, message, run_count, task_ids)
  SELECT * FROM unnest($1::bigint[], $2::bigint[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[], $8::text[], $9::text[],
    $10::text[], $11::text[], $12::text[], $13::bigint[], $14::text[])`;
const listText = `SELECT seq, ${columns} FROM lts.audit WHERE seq < $1 AND seq >= $2 AND ($3 = '' OR caller = $3) AND ($4 = '' OR method = $4)
  AND ${own}is_chosen(node_group, $5) AND ($6 = '' OR target = $6 OR strpos(task_ids, chr(10) || $6 || chr(10)) > 0)
  AND at >= $7 AND ($8::bigint = 0 OR at < $8) ORDER BY seq DESC LIMIT $9`;

export async function appendAudit(background: RunStatement, rows: readonly Omit<AuditRow, 'seq'>[]): Promise<void> {
  for (let from = 0; from < rows.length; from += auditStep) {
    const step = rows.slice(from, from + auditStep);
    const texts = (
      [
        'caller',
        'via',
        'address',
        'method',
        'nodeGroup',
        'target',
        'oldValue',
        'newValue',
        'reason',
        'message',
      ] as const
    ).map((name) => step.map((row) => row[name]));
    const runs = [step.map(({ runCount }) => runCount), step.map(({ taskIds }) => tasksText(taskIds))];
    await background(addText, [step.map(({ at }) => at), step.map(({ jobs }) => jobs), ...texts, ...runs]);
  }
}

export async function forgetAudit(background: RunStatement, before: number, keep: number): Promise<number> {
  const text = `DELETE FROM lts.audit WHERE seq IN (SELECT seq FROM lts.audit ORDER BY seq LIMIT ${auditStep})
    AND (at < $1 OR seq <= (SELECT max(seq) FROM lts.audit) - $2::bigint)`;
  return (await background(text, [before, keep])).rowCount ?? 0;
}

export async function revoke(background: RunStatement, { name, tokenId, revokedAt }: Revocation): Promise<void> {
  const text = `INSERT INTO lts.revoked (name, token_id, revoked_at) VALUES ($1, $2, $3)
    ON CONFLICT (name, token_id) DO UPDATE SET revoked_at = excluded.revoked_at`;
  await background(text, [name, tokenId, revokedAt]);
}

export async function listAudit(
  read: RunStatement,
  { before = Number.MAX_SAFE_INTEGER, caller, method, nodeGroup, target, from, until, limit }: AuditFilter,
): Promise<{ rows: AuditRow[]; nextBefore: number | undefined }> {
  const bound = 'SELECT seq FROM lts.audit WHERE seq < $1 ORDER BY seq DESC LIMIT 1 OFFSET $2';
  const first = (await read<{ seq: number }>(bound, [before, maxAuditScan - 1])).rows[0]?.seq;
  const values = [before, first ?? 0, caller, method, nodeGroup, target, from, until, limit];
  const { rows } = await read<AuditData & Record<string, unknown>>(listText, values);
  return { rows: rows.map(toAuditRow), nextBefore: rows.length === limit ? rows.at(-1)?.seq : first };
}

export async function listRevocations(read: RunStatement): Promise<Revocation[]> {
  const text = `SELECT name, token_id AS "tokenId", revoked_at AS "revokedAt" FROM lts.revoked ORDER BY revoked_at DESC, name, token_id`;
  return (await read<Revocation & Record<string, unknown>>(text, [])).rows;
}
