import type { CancelJobsRequest } from '../../../../shared/grpc/generated/lts/v1/CancelJobsRequest.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Page, PageRequest } from '../../output/print-pages.ts';
import type { Target } from '../../target.ts';

/**
 * Cancels one page of the matching runs of a task, each by its id. A filter by task in CancelJobs would make an older
 * tracker cancel the whole group. The newest run comes first, so that none starts in the place of a cancelled one.
 */
export async function cancelRunsOfTask(
  target: Target,
  taskId: string,
  request: CancelJobsRequest & PageRequest,
): Promise<Page<Instance__Output>> {
  const { node_group = '', type = '', states = [], page_size, page_token } = request;
  const { instances, next_page_token } = await target.call('AdminService/ListInstances', {
    node_group,
    task_id: taskId,
    type,
    states: states.length > 0 ? states : ['INSTANCE_STATE_WAITING', 'INSTANCE_STATE_READY', 'INSTANCE_STATE_EXECUTING'],
    page_size,
    page_token,
  });
  const [from, before] = [Number(request.due_from ?? 0), Number(request.due_before) || Infinity];
  const found = instances.filter(({ due_at: at }) => at >= from && at < before);
  if (request.dry_run) return { items: found, next_page_token };
  const items: Instance__Output[] = [];
  for (const run of found) {
    const { outcome } = await target.call('JobService/CancelJob', { node_group, instance_id: run.instance_id });
    if (outcome === 'CANCEL_OUTCOME_ALREADY_ENDED') continue;
    items.push({
      ...run,
      state: outcome === 'CANCEL_OUTCOME_CANCELLED' ? 'INSTANCE_STATE_CANCELLED' : 'INSTANCE_STATE_CANCELLING',
    });
  }
  return { items, next_page_token };
}
