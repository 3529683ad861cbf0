import type { Database } from 'better-sqlite3';
import type { Revocation } from '../../../../shared/access/tokens/revocations.ts';
import { type AuditFilter, maxAuditScan, type AuditRow, auditStep } from '../audit-store.ts';
import { type AuditData, listedTasksColumn, tasksText, toAuditRow } from '../common/audit-tasks.ts';
import { hasChosen, patternsOf } from './reads/chosen-groups.ts';
import type { BackgroundWork } from './background-writes.ts';
import type { Writer } from './threads/writer.ts';

const columns = `at, jobs, caller, via, address, method, node_group AS nodeGroup, target, old_value AS oldValue, new_value AS newValue,
  reason, message, run_count AS "runCount", ${listedTasksColumn}`;
const addText = `INSERT INTO audit (at, jobs, caller, via, address, method, node_group, target, old_value, new_value, reason, message, run_count, task_ids)
  VALUES (@at, @jobs, @caller, @via, @address, @method, @nodeGroup, @target, @oldValue, @newValue, @reason, @message, @runCount, @taskIds)`;

export function* appendAudit(writer: Writer, rows: readonly Omit<AuditRow, 'seq'>[]): BackgroundWork<void> {
  for (let from = 0; from < rows.length; from += auditStep) {
    writer.transact(({ db }) => {
      const add = db.prepare(addText);
      for (const row of rows.slice(from, from + auditStep)) add.run({ ...row, taskIds: tasksText(row.taskIds) });
    });
    yield;
  }
}

export function* forgetAudit(writer: Writer, before: number, keep: number): BackgroundWork<number> {
  const text = `DELETE FROM audit WHERE seq IN (SELECT seq FROM audit ORDER BY seq LIMIT ${auditStep})
    AND (at < ? OR seq <= (SELECT max(seq) FROM audit) - ?)`;
  const forgotten = writer.transact(({ db }) => db.prepare(text).run(before, keep).changes);
  yield;
  return forgotten;
}

export function* revoke(writer: Writer, { name, tokenId, revokedAt }: Revocation): BackgroundWork<void> {
  const text = 'INSERT OR REPLACE INTO revoked (name, token_id, revoked_at) VALUES (?, ?, ?)';
  writer.transact(({ db }) => db.prepare(text).run(name, tokenId, revokedAt));
  yield;
}

export function listAudit(
  db: Database,
  { before = Number.MAX_SAFE_INTEGER, ...filter }: AuditFilter,
): { rows: AuditRow[]; nextBefore: number | undefined } {
  const first = db
    .prepare<[number, number], number>('SELECT seq FROM audit WHERE seq < ? ORDER BY seq DESC LIMIT 1 OFFSET ?')
    .pluck()
    .get(before, maxAuditScan - 1);
  const rows = db
    .prepare<[object], AuditData>(
      `SELECT seq, ${columns} FROM audit WHERE seq < @before AND seq >= @first AND (@caller = '' OR caller = @caller)
         AND (@method = '' OR method = @method) AND ${hasChosen('node_group')}
         AND (@target = '' OR target = @target OR instr(task_ids, char(10) || @target || char(10)) > 0)
         AND at >= @from AND (@until = 0 OR at < @until) ORDER BY seq DESC LIMIT @limit`,
    )
    .all({ ...filter, groups: patternsOf(filter.nodeGroup), before, first: first ?? 0 });
  return { rows: rows.map(toAuditRow), nextBefore: rows.length === filter.limit ? rows.at(-1)?.seq : first };
}

export function listRevocations(db: Database): Revocation[] {
  return db
    .prepare<[], Revocation>(
      'SELECT name, token_id AS tokenId, revoked_at AS revokedAt FROM revoked ORDER BY revoked_at DESC, name, token_id',
    )
    .all();
}
