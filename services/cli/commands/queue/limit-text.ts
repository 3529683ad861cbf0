import type { GroupLimits__Output } from '../../../../shared/grpc/generated/lts/v1/GroupLimits.ts';
import type { KeyLimits__Output } from '../../../../shared/grpc/generated/lts/v1/KeyLimits.ts';
import type { Queue__Output } from '../../../../shared/grpc/generated/lts/v1/Queue.ts';
import { noLimit } from '../../../../shared/job/limit-fields.ts';
import { formatDuration } from '../../../../shared/time/duration.ts';

/** The limits of a group, with those that its workers declare for their types. */
export type AllLimits = Pick<Queue__Output, 'limits' | 'declared_limits'>;

/** Describes the limits in force for each type that has any, and says who has set them. */
export function typeRows({ limits, declared_limits: declared }: AllLimits): [string, string][] {
  const [edits, ofCode] = [new Map(Object.entries(limits?.types ?? {})), new Map(Object.entries(declared))];
  return [...new Set([...edits.keys(), ...ofCode.keys()])].toSorted().map((type) => {
    const texts = (['max_running', 'starts_per_second'] as const).flatMap((name) => {
      const [edit, code, label] = [edits.get(type)?.[name], ofCode.get(type)?.[name], name.replaceAll('_', ' ')];
      if (edit === undefined) return code === undefined ? [] : `${label} ${code} (from the code)`;
      return `${label} ${edit} (edited; the code has ${code ?? 'none'})`;
    });
    return [`type ${type}`, [...(edits.get(type)?.paused ? ['paused'] : []), ...texts].join(', ')];
  });
}

/** Describes the limits of a group or a key in one cell. */
export function formatLimits(limits: (Partial<GroupLimits__Output> & KeyLimits__Output) | null): string {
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
export function retentionRows(limits: Partial<GroupLimits__Output> | null): [string, string][] {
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
