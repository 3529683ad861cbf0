import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import { counted } from '../../../../shared/text/counted.ts';
import type { ClientCall } from '../../command.ts';
import type { ExitName } from '../../exit-codes.ts';
import { refuseRepeats } from '../../options/repeated-flags.ts';
import type { Column } from '../../output/columns.ts';
import { formatTime } from '../../output/output.ts';
import { printPages } from '../../output/print-pages.ts';
import { withJobIdentityOnly } from '../../runs/instances.ts';
import { UsageError } from '../../usage-error.ts';
import type { runNowOptions } from './options.ts';

const columns: readonly Column<Instance__Output>[] = [
  ['instance id', ({ instance_id: id }) => id],
  ['task id', ({ job }) => job?.task_id ?? ''],
  ['type', ({ job }) => job?.type ?? ''],
  ['was due', ({ due_at: at }) => formatTime(at)],
  ['message', ({ message }) => message],
];

/** lts job run-now with a filter: ends the backoffs of the matching jobs, and prints them page by page. */
export async function runBackoffsNow(call: ClientCall<ValuesOf<typeof runNowOptions>>): Promise<ExitName> {
  const { args, options, target, output } = call;
  const { group, taskId, type, dryRun } = options;
  if (args[0] !== undefined || options.requestId !== undefined)
    throw new UsageError('an id selects one job; leave out --in-backoff, --type and --dry-run');
  if (!options.inBackoff && type === undefined) throw new UsageError('--dry-run goes with --in-backoff or --type');
  if (!group) throw new UsageError('name the group of the jobs: --group');
  if (taskId === '' || type === '') throw new UsageError('--task-id or --type is empty; is a shell variable unset?');
  refuseRepeats(call.repeated);
  if (!dryRun) output.surviveClosedOutput();
  const request = { node_group: group, task_id: taskId ?? '', type: type ?? '', dry_run: dryRun };
  const count = await printPages(output, { columns, limit: Infinity, toData: withJobIdentityOnly }, async (place) => {
    const page = await target.call('JobService/RunBackoffsNow', { ...request, page_token: place.page_token });
    return { items: page.instances, next_page_token: page.next_page_token };
  });
  output.message(
    dryRun
      ? `${counted(count, 'job is', 'jobs are')} in a backoff; none was changed`
      : `${counted(count, 'job in a backoff was', 'jobs in a backoff were')} moved to the front`,
  );
  return 'ok';
}
