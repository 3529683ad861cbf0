import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { filterOfChange, hasSharedFilter, periodOfChange } from './job-filter.ts';
import type { CancelJobsRequest } from '../../../../shared/grpc/generated/lts/v1/CancelJobsRequest.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { InstanceState } from '../../../../shared/grpc/generated/lts/v1/InstanceState.ts';
import { scheduleCancelRefusal } from '../../../../shared/job/new-input/schedule-cancel.ts';
import { liveSchedule } from '../schedule/schedule-changes.ts';
import type { Column } from '../../output/columns.ts';
import type { ClientCall } from '../../command.ts';
import type { cancelOptions } from './options.ts';
import { counted } from '../../../../shared/text/counted.ts';
import type { ExitName } from '../../exit-codes.ts';
import { refuseEmptyState, stateOf, withJobIdentityOnly } from '../../runs/instances.ts';
import { formatTime } from '../../output/output.ts';
import { printPages } from '../../output/print-pages.ts';
import { refuseRepeats } from '../../options/repeated-flags.ts';
import { UsageError } from '../../usage-error.ts';
import { originalTaskId } from '../../../../shared/job/names/shown-task-id.ts';

type CancelOptions = ValuesOf<typeof cancelOptions>;

const columns: readonly Column<Instance__Output>[] = [
  ['instance id', ({ instance_id: id }) => id],
  ['task id', ({ job }) => job?.task_id ?? ''],
  ['original id', ({ job }) => originalTaskId(job), 'rareText'],
  ['type', ({ job }) => job?.type ?? ''],
  ['state', stateOf],
  ['due', ({ due_at: at }) => formatTime(at)],
];

/** Whether the options select jobs by a filter instead of by id. */
export function hasFilter(options: CancelOptions): boolean {
  return options.all || options.dryRun || options.parts || options.limit !== undefined || isNarrowed(options);
}

function isNarrowed(options: CancelOptions): boolean {
  const { state, dueFrom, dueBefore, parent, inBackoff } = options;
  return (
    hasSharedFilter(options) || inBackoff || [state, dueFrom, dueBefore, parent].some((value) => value !== undefined)
  );
}

/** lts job cancel with a filter: prints the cancelled jobs page by page. */
export async function cancelMatching({
  args,
  options,
  repeated,
  target,
  output,
}: ClientCall<CancelOptions>): Promise<ExitName> {
  const { group, taskId, state, dueFrom, dueBefore, all, limit = Infinity, dryRun } = options;
  if (args[0] !== undefined) throw new UsageError('an instance id selects the job already; leave out the filters');
  if (options.requestId !== undefined)
    throw new UsageError('--request-id selects the job already; leave out the filters');
  if (group === undefined) throw new UsageError('name the group of the jobs: --group');
  const isUnfiltered = !all && !isNarrowed(options);
  if (taskId === '') throw new UsageError('--task-id is empty; name the task');
  if (isUnfiltered && taskId === undefined)
    throw new UsageError('say which jobs: a filter of lts job list, such as --type, --state or --limit-key, or --all');
  if (isUnfiltered && options.limit === undefined && taskId !== undefined) {
    const schedule = await liveSchedule({ node_group: group, task_id: taskId }, target);
    if (schedule !== undefined) throw scheduleCancelRefusal(group, taskId);
  }
  refuseEmptyState(options);
  refuseRepeats(repeated);
  const period = periodOfChange(options, '--due-', [dueFrom, dueBefore]);
  const request: CancelJobsRequest = {
    node_group: group,
    ...filterOfChange(options),
    in_backoff: options.inBackoff,
    parent: options.parent ?? '',
    with_parts: options.parts,
    states: (state ?? []).map((name): InstanceState => `INSTANCE_STATE_${name}`),
    due_from: period.time_from,
    due_before: period.time_before,
    dry_run: dryRun,
    skip_handlers: options.skipHandlers,
  };
  if (!dryRun) output.surviveClosedOutput();
  const count = await printPages(output, { columns, limit, toData: withJobIdentityOnly }, async (place) => {
    const page = await target.call('JobService/CancelJobs', { ...request, ...place });
    return { items: page.instances, next_page_token: page.next_page_token };
  });
  if (count === 0 && !request.with_parts && request.limit_key) output.message('parts of runs match only with --parts');
  output.message(
    dryRun
      ? `${counted(count, 'job matches', 'jobs match')}, none was changed`
      : counted(
          count,
          'job was cancelled, or its worker was asked to stop it',
          'jobs were cancelled, or their workers were asked to stop them',
        ),
  );
  return 'ok';
}
