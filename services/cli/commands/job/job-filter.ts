/** The filter that `lts job list`, `retry` and `cancel` share. */
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { ListInstancesRequest } from '../../../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { parsePeriod } from '../../options/parse-time.ts';
import { UsageError } from '../../usage-error.ts';
import type { listJobsOptions } from './options.ts';

type FilterOptions = Pick<
  ValuesOf<typeof listJobsOptions>,
  'taskId' | 'type' | 'worker' | 'limitKey' | 'minDuration' | 'text' | 'payloads' | 'from' | 'before'
>;
type SharedFields = 'task_id' | 'type' | 'task_tracker' | 'limit_key' | 'min_duration' | 'text' | 'in_payloads';

/** Whether one of these options, other than the task, narrows the selection. */
export function hasSharedFilter({
  type,
  worker,
  limitKey,
  minDuration,
  text,
  payloads,
  from,
  before,
}: FilterOptions): boolean {
  return payloads || [type, worker, limitKey, minDuration, text, from, before].some((value) => value !== undefined);
}

/** Returns the fields of the request, without the times. Throws UsageError. */
export function sharedFilter(options: FilterOptions): Pick<ListInstancesRequest, SharedFields> {
  if (options.payloads && options.text === undefined)
    throw new UsageError('--payloads goes with --text; to print payloads, use -o json');
  return {
    task_id: options.taskId ?? '',
    type: options.type ?? '',
    task_tracker: options.worker ?? '',
    limit_key: options.limitKey ?? '',
    min_duration: options.minDuration ?? 0,
    text: options.text ?? '',
    in_payloads: options.payloads,
  };
}

/** Like `sharedFilter`, for a change, which a duration of 0 must not extend to all jobs. */
export function filterOfChange(options: FilterOptions): Pick<ListInstancesRequest, SharedFields> {
  if (options.minDuration === 0)
    throw new UsageError('--min-duration 0 matches every job; for all jobs there is --all');
  return sharedFilter(options);
}

/** Reads --from and --before, or the command's own names for them, which begin with `prefix`. Throws UsageError. */
export function periodOfChange(
  { from, before }: FilterOptions,
  prefix: string,
  [ownFrom, ownBefore]: [string | undefined, string | undefined],
): ReturnType<typeof parsePeriod> {
  if ((ownFrom ?? ownBefore) === undefined) return parsePeriod(from, before, systemClock.now());
  if ((from ?? before) !== undefined)
    throw new UsageError(`give --from and --before, or ${prefix}from and ${prefix}before, not both kinds`);
  return parsePeriod(ownFrom, ownBefore, systemClock.now(), prefix);
}
