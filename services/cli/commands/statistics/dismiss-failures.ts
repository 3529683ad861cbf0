import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { DismissFailuresRequest } from '../../../../shared/grpc/generated/lts/v1/DismissFailuresRequest.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import { maxTime } from '../../../../shared/job/field-checks.ts';
import { withPartError } from '../../../../shared/problems/common-text.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientCall, ClientHandler } from '../../command.ts';
import { parsePeriod } from '../../options/parse-time.ts';
import { refuseRepeats } from '../../options/repeated-flags.ts';
import type { Column } from '../../output/columns.ts';
import { formatTime } from '../../output/output.ts';
import { printPages } from '../../output/print-pages.ts';
import { failureOf, readInstance, withJobIdentityOnly } from '../../runs/instances.ts';
import { UsageError } from '../../usage-error.ts';
import type { dismissFailuresOptions } from './options.ts';

type DismissOptions = ValuesOf<typeof dismissFailuresOptions>;

const columns: readonly Column<Instance__Output>[] = [
  ['instance id', ({ instance_id: id }) => id],
  ['task id', ({ job }) => job?.task_id ?? ''],
  ['type', ({ job }) => job?.type ?? ''],
  ['ended', ({ ended_at: at }) => formatTime(at)],
  ['message', ({ message }) => withPartError(message)],
];

/** lts failure dismiss: dismisses the open failure of one run, or all that match the filters. */
export const dismissFailures: ClientHandler<DismissOptions> = async (call) => {
  const { args, options, target, output } = call;
  const [id] = args;
  const run = id
    ? await readInstance(target, { instance_id: id, task_id: '', node_group: options.group ?? '' })
    : undefined;
  const request = { ...selectionOf(call, run), note: options.note ?? '', undo: options.undo, dry_run: options.dryRun };
  if (!options.dryRun) output.surviveClosedOutput();
  const count = await printPages(output, { columns, limit: Infinity, toData: withJobIdentityOnly }, async (place) => {
    const page = await target.call('JobService/DismissFailures', { ...request, page_token: place.page_token });
    return { items: page.instances, next_page_token: page.next_page_token };
  });
  const [before, after] = options.undo ? ['dismissed', 'opened again'] : ['open', 'dismissed'];
  const failures = counted(count, `${before} failure`);
  if (run && count === 0)
    output.message(`nothing was changed, because the failure is ${failureOf(run) || `not ${before}`}`);
  else output.message(options.dryRun ? `${failures} would be ${after}; none was changed` : `${failures} ${after}`);
  return 'ok';
};

/** @param run the run that the argument names, if there is one */
function selectionOf(
  { args, options, repeated }: ClientCall<DismissOptions>,
  run: Instance__Output | undefined,
): DismissFailuresRequest {
  const { group, cause, taskId, type, worker, endedFrom, endedBefore, all } = options;
  const filters = [cause, taskId, type, worker, endedFrom, endedBefore].filter((value) => value !== undefined);
  const hasFilter = all || filters.length > 0;
  if (run && !hasFilter) return { instance_id: run.instance_id, node_group: run.job?.node_group ?? '' };
  if (args[0] !== undefined || !hasFilter || !group)
    throw new UsageError(
      'give an instance id, or --group with --cause, --task-id, --type, --worker, --ended-from, --ended-before or --all',
    );
  if (filters.includes('')) throw new UsageError('a filter is empty; is a shell variable unset?');
  refuseRepeats(repeated);
  const now = systemClock.now();
  const period = parsePeriod(endedFrom, endedBefore, now, '--ended-');
  return {
    node_group: group,
    cause: cause ?? '',
    task_id: taskId ?? '',
    type: type ?? '',
    task_tracker: worker ?? '',
    ended_from: period.time_from,
    // The server takes no request without a filter.
    ended_before: filters.length === 0 ? maxTime : period.time_before,
  };
}
