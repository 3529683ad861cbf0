import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import type { AuditEntry, AuditEntry__Output } from '../../../../shared/grpc/generated/lts/v1/AuditEntry.ts';
import type { ListAuditRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListAuditRequest.ts';
import type { ListAuditResponse } from '../../../../shared/grpc/generated/lts/v1/ListAuditResponse.ts';
import { refuseSeconds } from '../../../../shared/job/field-checks.ts';
import type { AuditRow, WithAudit } from '../../store/audit-store.ts';
import { chosenGroups } from '../../core/reads/chosen-groups.ts';
import { pageSize, pageToken } from '../../../../shared/grpc/pages.ts';

/** Maximum number of entries that a gateway adds at once. */
const maxRecordsPerCall = 1_000;

/** Returns a page of the matching records. */
export async function listAudit(
  store: WithAudit<'listAudit'>,
  request: ListAuditRequest__Output,
): Promise<ListAuditResponse> {
  const { caller, method, target, time_from: from, time_before: until } = request;
  refuseSeconds('time_from', from);
  refuseSeconds('time_before', until);
  const { rows, nextBefore } = await store.audit.listAudit({
    caller,
    method,
    target,
    nodeGroup: chosenGroups(request.node_group, request.node_groups),
    from: Math.min(from, Number.MAX_SAFE_INTEGER),
    until: Math.min(until, Number.MAX_SAFE_INTEGER),
    before: pageToken(request.page_token),
    limit: pageSize(request.page_size, 100, 1_000),
  });
  return { entries: rows.map(toEntry), next_page_token: nextBefore === undefined ? '' : String(nextBefore) };
}

/** Returns the audit records of calls that a gateway has answered itself. Throws INVALID_ARGUMENT. */
export function toRecords(entries: readonly AuditEntry__Output[], gateway: string): Omit<AuditRow, 'seq'>[] {
  if (entries.length > maxRecordsPerCall)
    throw invalidField('entries', `entries has ${entries.length} entries; send at most ${maxRecordsPerCall}`);
  const wrong = entries.find(({ at, jobs }) => [at, jobs].some((each) => !Number.isSafeInteger(each) || each < 0));
  if (wrong !== undefined)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `an entry has at ${wrong.at} and jobs ${wrong.jobs}; use whole numbers from 0`,
    );
  return entries.map(
    ({
      node_group: nodeGroup,
      old_value: oldValue,
      new_value: newValue,
      gateway: _gateway,
      task_ids: _tasks,
      run_count: _count,
      ...entry
    }) => ({
      ...entry,
      nodeGroup,
      oldValue,
      newValue,
      via: gateway,
      taskIds: [],
      runCount: 0,
    }),
  );
}

function toEntry({ seq: _seq, via, nodeGroup, oldValue, newValue, taskIds, runCount, ...row }: AuditRow): AuditEntry {
  const runs = { task_ids: [...taskIds], run_count: runCount };
  return { ...row, ...runs, gateway: via, node_group: nodeGroup, old_value: oldValue, new_value: newValue };
}
