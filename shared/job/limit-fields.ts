import { LtsError } from '../errors/lts-error.ts';
import type { GroupLimits } from '../grpc/generated/lts/v1/GroupLimits.ts';
import type { KeyLimits } from '../grpc/generated/lts/v1/KeyLimits.ts';
import type { TypeLimits } from '../grpc/generated/lts/v1/TypeLimits.ts';
import { type FieldCheck, flag, refuse, whole } from './field-checks.ts';

/*
 * The limits of groups, types and keys with their ranges, for the tracker, the library and the files of `lts apply`.
 */

/** The value that removes a numeric limit in a request. */
export const noLimit = -1;

/** Maximum starts per second of a group. */
export const maxGroupRate = 1_000_000;
/** Maximum starts per second of a key. */
export const maxKeyRate = 10_000;
export const minRate = 0.000_001;

export const maxRunningLimit = 2 ** 31 - 1;

/** Priority of a run that was hurried. Only a pause or the order of its key holds such a run again. */
export const urgentPriority = -(2 ** 31);

/** Wait of a ready run from which lists and problems say why it waits, in milliseconds. */
export const stuckMs = 10_000;

/** Maximum duration of a pause with an end, in milliseconds. */
export const maxPauseMs = 366 * 86_400_000;

/** Range of the times after which a group erases or deletes its runs, in milliseconds. */
export const retentionRange = { min: 60_000, max: 3_660 * 86_400_000 } as const;
const retention = whole(retentionRange.min, retentionRange.max, ' (milliseconds)');

function rate(max: number): FieldCheck {
  return (value, field) =>
    typeof value === 'number' && value >= minRate && value <= max
      ? value
      : refuse(field, value, `use ${minRate} to ${max.toLocaleString('en')}; to stop all starts, set paused`);
}

type LimitChecks<Limits> = Record<Exclude<keyof Limits, `_${string}`>, FieldCheck>;

export const keyLimitChecks: LimitChecks<KeyLimits> = {
  max_running: whole(1, maxRunningLimit, ''),
  starts_per_second: rate(maxKeyRate),
  in_order: flag,
  paused: flag,
};

/** Maximum number of types of a group for which operators have set limits. */
export const maxLimitedTypes = 1_000;

export const typeLimitChecks: LimitChecks<TypeLimits> = {
  max_running: whole(1, maxRunningLimit, ''),
  starts_per_second: rate(maxGroupRate),
  paused: flag,
};

export const groupLimitChecks: LimitChecks<Omit<GroupLimits, 'types'>> = {
  max_running: whole(0, maxRunningLimit, ''),
  starts_per_second: rate(maxGroupRate),
  backlog: whole(0, Number.MAX_SAFE_INTEGER, ''),
  key_max_running: keyLimitChecks.max_running,
  key_starts_per_second: keyLimitChecks.starts_per_second,
  key_in_order: flag,
  even_starts: flag,
  erase_after: retention,
  keep_for: retention,
  keep_failed_for: retention,
  paused: flag,
};

export function noKeyToRest(runId: string): LtsError {
  return new LtsError('INVALID_ARGUMENT', `run ${runId} has no key that could rest; give its job a limit_key`);
}
