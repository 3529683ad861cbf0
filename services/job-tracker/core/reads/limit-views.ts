import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { GroupLimits as GroupLimitsView } from '../../../../shared/grpc/generated/lts/v1/GroupLimits.ts';
import type { KeyLimits as KeyLimitsView } from '../../../../shared/grpc/generated/lts/v1/KeyLimits.ts';
import type { SetGroupLimitsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/SetGroupLimitsRequest.ts';
import type { SetKeyLimitsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/SetKeyLimitsRequest.ts';
import type {
  TypeLimits as TypeLimitsView,
  TypeLimits__Output,
} from '../../../../shared/grpc/generated/lts/v1/TypeLimits.ts';
import { groupCheck, groupForm, requiredKeyCheck } from '../../../../shared/job/job-names.ts';
import { type FieldCheck, texts, whole } from '../../../../shared/job/field-checks.ts';
import {
  groupLimitChecks,
  keyLimitChecks,
  maxLimitedTypes,
  maxPauseMs,
  noLimit,
  typeLimitChecks,
} from '../../../../shared/job/limit-fields.ts';
import type { GroupQueue } from '../queue/owned-groups.ts';
import type { DeclaredTypes } from '../dispatch/declared-types.ts';
import {
  type GroupLimits,
  type LimitChange,
  splitPause,
  timedPauseEnd,
  type TypeLimitChange,
  unevenBurstMs,
} from '../../store/group-limits.ts';
import type { KeyLimitChange, KeyLimits } from '../../store/key-store.ts';

/** Returns the members that are not undefined, or undefined if there is none. */
function given<T extends object>(values: T): { [K in keyof T]?: Exclude<T[K], undefined> } | undefined {
  const entries = Object.entries(values).filter(([, value]) => value !== undefined);
  return entries.length === 0 ? undefined : (Object.fromEntries(entries) as never);
}

/** Converts the limits of a group to their message. Returns undefined if it has none of its own. */
export function toLimits(group: Pick<GroupQueue, 'gate' | 'keyLimits'> | undefined): GroupLimitsView | undefined {
  const limits = group?.gate.limits ?? {};
  const { isPaused, maxRunning } = splitPause(limits);
  return given({
    backlog: limits.backlog,
    max_running: maxRunning,
    starts_per_second: limits.startsPerSecond,
    paused: isPaused || undefined,
    even_starts: limits.burstMs === unevenBurstMs ? false : undefined,
    key_max_running: group?.keyLimits?.maxRunning,
    key_starts_per_second: group?.keyLimits?.startsPerSecond,
    key_in_order: group?.keyLimits?.inOrder,
    erase_after: limits.eraseAfterMs,
    keep_for: limits.keepMs,
    keep_failed_for: limits.keepFailedMs,
    types: toTypeLimits(limits.types ?? []),
  });
}

/** Returns the limits that workers declare for their types, as a field of a reply. */
export function declaredLimitsOf({ declared }: { declared: DeclaredTypes }): {
  declared_limits?: Record<string, TypeLimitsView>;
} {
  return given({ declared_limits: toTypeLimits(Array.from(declared, ([type, { limits }]) => [type, limits])) }) ?? {};
}

function toTypeLimits(types: NonNullable<GroupLimits['types']>): Record<string, TypeLimitsView> | undefined {
  const views = types.map(([type, { maxRunning, startsPerSecond, isPaused }]) => [
    type,
    given({ max_running: maxRunning, starts_per_second: startsPerSecond, paused: isPaused }),
  ]);
  return given(Object.fromEntries(views) as Record<string, TypeLimitsView>) as
    | Record<string, TypeLimitsView>
    | undefined;
}

/** Returns the end of a timed pause as a field of a reply. */
export function pauseEndOf(group: Pick<GroupQueue, 'gate'> | undefined): { paused_until?: number } {
  return given({ paused_until: group && timedPauseEnd(group.gate.limits) }) ?? {};
}

/** Converts the limits of a key to their message. Returns undefined if there is none. */
export function toKeyLimits({ maxRunning, startsPerSecond, inOrder, isPaused }: KeyLimits): KeyLimitsView | undefined {
  return given({ max_running: maxRunning, starts_per_second: startsPerSecond, in_order: inOrder, paused: isPaused });
}

/** Converts a request to a change of limits. Throws INVALID_ARGUMENT. */
export function toLimitChange(
  { node_group: group, limits, pause_for: pauseMs }: SetGroupLimitsRequest__Output,
  now: number,
): LimitChange {
  if (!groupForm.test(group))
    throw invalidField('node_group', `node_group is ${quoted(group)}; name the group whose limits to set`);
  checkPause(pauseMs, limits);
  const types = toTypeChanges(limits?.types ?? {});
  if (pauseMs && types)
    throw invalidField('pause_for', 'pause_for pauses the whole group; change its types in another call');
  const change = given({
    types,
    backlog: checked(groupLimitChecks, limits, 'backlog'),
    maxRunning: checked(groupLimitChecks, limits, 'max_running'),
    startsPerSecond: checked(groupLimitChecks, limits, 'starts_per_second'),
    burstMs: limits?.even_starts === undefined ? undefined : limits.even_starts ? null : unevenBurstMs,
    isPaused: pauseMs ? true : limits?.paused,
    pausedUntil: pauseMs && now + pauseMs,
    eraseAfterMs: checked(groupLimitChecks, limits, 'erase_after'),
    keepMs: checked(groupLimitChecks, limits, 'keep_for'),
    keepFailedMs: checked(groupLimitChecks, limits, 'keep_failed_for'),
    keys: given({
      maxRunning: checked(groupLimitChecks, limits, 'key_max_running'),
      startsPerSecond: checked(groupLimitChecks, limits, 'key_starts_per_second'),
      inOrder: trueOrRemoved(limits?.key_in_order),
    }),
  });
  if (change !== undefined) return change;
  throw new LtsError(
    'INVALID_ARGUMENT',
    'limits names no limit; set backlog, max_running, starts_per_second, paused, a limit for each key or one of a type',
  );
}

function checkPause(pauseMs: number | undefined, limits: { paused?: boolean | undefined } | null): void {
  if (pauseMs === undefined) return;
  whole(1, maxPauseMs, ' ms')(pauseMs, 'pause_for');
  if (limits?.paused === false) throw invalidField('pause_for', 'pause_for contradicts paused: false; leave out one');
}

function toTypeChanges(types: Record<string, TypeLimits__Output>): LimitChange['types'] {
  texts(maxLimitedTypes)(Object.keys(types), 'limits.types');
  const changes = Object.entries(types).map(([type, limits]): [string, TypeLimitChange] => {
    const field = `limits.types.${type}`;
    const change = given({
      maxRunning: checked(typeLimitChecks, limits, 'max_running', field),
      startsPerSecond: checked(typeLimitChecks, limits, 'starts_per_second', field),
      isPaused: trueOrRemoved(limits.paused),
    });
    if (change !== undefined) return [type, change];
    throw invalidField(field, `${field} names no limit; set max_running, starts_per_second or paused`);
  });
  return changes.length === 0 ? undefined : new Map(changes);
}

/** Converts a request to a change of the own limits of a key. Throws INVALID_ARGUMENT. */
export function toKeyLimitChange(request: SetKeyLimitsRequest__Output, now: number): KeyLimitChange {
  const { limits, clear, pause_for: pauseMs } = request;
  groupCheck(request.node_group, 'node_group');
  requiredKeyCheck(request.limit_key, 'limit_key');
  checkPause(pauseMs, limits);
  const change = given({
    maxRunning: checked(keyLimitChecks, limits, 'max_running'),
    startsPerSecond: checked(keyLimitChecks, limits, 'starts_per_second'),
    inOrder: limits?.in_order,
    isPaused: pauseMs ? undefined : trueOrRemoved(limits?.paused),
    pausedUntil: pauseMs && now + pauseMs,
  });
  if (clear) return { maxRunning: null, startsPerSecond: null, inOrder: null, ...change };
  if (change !== undefined) return change;
  throw new LtsError(
    'INVALID_ARGUMENT',
    'limits names no limit; set max_running, starts_per_second, in_order or paused',
  );
}

function trueOrRemoved(flag: boolean | undefined): true | null | undefined {
  return flag === false ? null : flag;
}

/** Returns a numeric limit of a request, or null if it is removed. */
function checked<Name extends string>(
  checks: Record<Name, FieldCheck>,
  limits: { [name in NoInfer<Name>]?: unknown } | null,
  name: NoInfer<Name>,
  field = 'limits',
): number | null | undefined {
  const value = limits?.[name];
  if (value === undefined) return undefined;
  return value === noLimit ? null : (checks[name](value, `${field}.${name}`) as number);
}
