import { erasedColumns } from '../../../services/job-tracker/store/common/erased-columns.ts';
import { policyOf, policyText } from '../../../services/job-tracker/store/common/policy-text.ts';
import { isManual, isPartKey } from '../../../services/job-tracker/store/task-key.ts';
import { type Row, type Tables, taskKey } from './rows.ts';

export function erase(tables: Tables, id: string): void {
  const row = tables.byId.get(id);
  if (row === undefined || tables.live.has(row.seq)) return;
  const stored = { job: row.job, policy: policyText(row.policy), checkpoint: row.kept?.checkpoint ?? null };
  const { job, policy, checkpoint } = erasedColumns({ ...stored, message: '', end_cause: null });
  Object.assign(row, { job, policy: policyOf(policy), message: '', kept: { checkpoint: checkpoint ?? undefined } });
  for (const record of row.records) Object.assign(record, { message: '', lateMessage: '' });
  row.lines = undefined;
  tables.logs.delete(id);
  tables.feedback.delete(id);
}

/** Returns the time for which the group of a row keeps it after its end. */
export function keepMsOf(tables: Tables, row: Row): number {
  if (row.state === 'IGNORED' || isPartKey(row.key)) return 0;
  const { keepMs = 0, keepFailedMs = 0 } = tables.groups.get(row.nodeGroup)?.limits ?? {};
  const mayRepair = isManual(row.key) || tables.pastPeriods.has(taskKey({ ...row, taskId: row.key }));
  return Math.max(keepMs, mayRepair || ['FAILED', 'LOST', 'MISSED'].includes(row.state) ? keepFailedMs : 0);
}
