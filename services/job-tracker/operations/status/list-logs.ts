import { invalidField } from '../../../../shared/errors/lts-error.ts';
import type { ListLogsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListLogsRequest.ts';
import type { ListLogsResponse } from '../../../../shared/grpc/generated/lts/v1/ListLogsResponse.ts';
import { logFilter } from '../../../../shared/job/log-filter.ts';
import { type LogStore, RunLog } from '../../core/reads/run-log.ts';
import { findInstance, type FindDeps } from '../../core/reads/find-instance.ts';
import { toLogLine } from '../../core/reads/instance-views.ts';
import { pageSize, pageToken } from '../../../../shared/grpc/pages.ts';

const maxTailLines = 100_000;

/** Returns a page of the log of an instance. Tokens are the numbers of lines. */
export async function listLogs(
  deps: FindDeps & { store: LogStore },
  { attempt, instance_id, ...request }: ListLogsRequest__Output,
): Promise<ListLogsResponse> {
  if (attempt < 0) throw invalidField('attempt', `attempt is ${attempt}; use its number, or 0 for all`);
  const last = pageSize(request.last, 0, maxTailLines, 'last');
  const [place, limit] = [pageToken(request.page_token), pageSize(request.page_size, 1_000, 10_000)];
  const { id } = await findInstance(deps, { instance_id, task_id: '', node_group: '' });
  const log = await RunLog.open(deps.store, id, attempt);
  const end = last === 0 ? undefined : (place ?? (await log.lastLine(0)));
  const after = end === undefined ? (place ?? 0) : await log.lastLine(last, end);
  const page = await log.page(after, limit, end);
  return {
    lines: page.rows.map(toLogLine).filter(logFilter(request)),
    next_page_token: page.nextAfter === undefined ? '' : String(page.nextAfter),
    start_token: end === undefined || after === 0 ? '' : String(after),
  };
}
