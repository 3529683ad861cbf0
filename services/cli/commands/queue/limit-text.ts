import type { GroupLimits__Output } from '../../../../shared/grpc/generated/lts/v1/GroupLimits.ts';
import type { KeyLimits__Output } from '../../../../shared/grpc/generated/lts/v1/KeyLimits.ts';
import { noLimit } from '../../../../shared/job/limit-fields.ts';
import { formatDuration } from '../../../../shared/time/duration.ts';

/** Describes the limits of a group or a key in one cell. */
export function formatLimits(limits: (GroupLimits__Output & KeyLimits__Output) | null): string {
  const named = [
    ['paused', limits?.paused],
    ['backlog', limits?.backlog],
    ['running', limits?.max_running],
    ['starts/s', limits?.starts_per_second],
    ['in order', limits?.in_order],
    ['running per key', limits?.key_max_running],
    ['starts/s per key', limits?.key_starts_per_second],
    ['even starts', limits?.even_starts],
    ['keys in order', limits?.key_in_order],
  ] as const;
  return named
    .flatMap(([name, value]) => {
      if (value === undefined) return [];
      return typeof value === 'number' ? `${name} ${value}` : value ? name : `not ${name}`;
    })
    .concat(retentionRows(limits).map((row) => row.join(' ')))
    .join(', ');
}

/** Returns the names and durations of the retention that a group has set. */
export function retentionRows(limits: GroupLimits__Output | null): [string, string][] {
  return (['erase_after', 'keep_for', 'keep_failed_for'] as const).flatMap((name): [string, string][] =>
    limits?.[name] ? [[name.replaceAll('_', ' '), formatDuration(limits[name])]] : [],
  );
}

/** Converts options to the fields of a request, without those that were not given. */
export function limitFields(
  given: Record<string, number | boolean | 'none' | undefined>,
): Record<string, number | boolean> {
  return Object.fromEntries(
    Object.entries(given).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, value === 'none' ? noLimit : value]],
    ),
  );
}
