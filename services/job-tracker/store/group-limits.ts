import type { KeyLimitChange } from './key-store.ts';

/** Limits of a node group. Undefined means that the group sets no limit. */
export interface GroupLimits {
  /** Maximum number of waiting and ready jobs. More are refused. */
  backlog?: number | undefined;
  /** Maximum number of simultaneous attempts on all workers. Negative while the group is paused, see `pausedLimit`. */
  maxRunning?: number | undefined;
  /** Maximum rate of starts. It may be a fraction. */
  startsPerSecond?: number | undefined;
  /** Time for which the rates of the group, its types and its keys save unused starts. Default: a second. */
  burstMs?: number | undefined;
  /** Time at which the owner ends the pause. Undefined for an operator's pause without an end; see also `adoptionPause`. */
  pausedUntil?: number | undefined;
  /** Time from the end of a run to the erasure of its content. */
  eraseAfterMs?: number | undefined;
  /** Time for which ended runs stay, if that is longer than the retention. */
  keepMs?: number | undefined;
  /** The same for failures; see common/kept-runs.ts. */
  keepFailedMs?: number | undefined;
  /** The limits that operators have set for job types, sorted by type. Those of the code come with its workers. */
  types?: readonly (readonly [type: string, limits: TypeLimits])[] | undefined;
}

/** Limits of a job type within a group. */
export interface TypeLimits {
  maxRunning?: number | undefined;
  startsPerSecond?: number | undefined;
  isPaused?: true | undefined;
}

/** A change of the limits of a type. Null removes a limit, and omitted ones stay. */
export type TypeLimitChange = { [name in keyof TypeLimits]?: NonNullable<TypeLimits[name]> | null };

/** The `burstMs` of evenly spaced starts. Starts are committed every 10 ms at most, and a shorter one would lower high rates. */
export const evenBurstMs = 20;
/** The `burstMs` of a group with `even_starts: false`. */
export const unevenBurstMs = 1_000;

/** Returns the number of starts that a rate saves. */
export function burstOf(startsPerSecond: number, burstMs: number = evenBurstMs): number {
  return Math.max(1, startsPerSecond * (burstMs / 1_000));
}

/** Value of a paused group without a limit. -1 stands for no limit in batches. */
const pausedWithoutLimit = -2;

/** The value of `maxRunning` that pauses a group and remembers its limit. Any number of attempts exceeds it. */
export function pausedLimit(maxRunning: number | undefined): number {
  return maxRunning === undefined ? pausedWithoutLimit : pausedWithoutLimit - 1 - maxRunning;
}

/** The `pausedUntil` of the pause of an adoption, which never comes. */
export const adoptionPause: number = Number.MAX_SAFE_INTEGER;

/** Returns the time at which a pause ends by itself, or undefined. */
export function timedPauseEnd({ pausedUntil }: GroupLimits): number | undefined {
  return pausedUntil === adoptionPause ? undefined : pausedUntil;
}

/** The rest of an UPDATE of either store that pauses all groups like `pausedLimit`, and returns those that it has changed. */
export const pauseAllSql = `SET paused_until = ${adoptionPause},
  max_running = CASE WHEN max_running < 0 THEN max_running ELSE coalesce(${pausedLimit(0)} - max_running, ${pausedWithoutLimit}) END
  WHERE coalesce(max_running, 0) >= 0 OR paused_until < ${adoptionPause} RETURNING name`;

/** The condition of either store for a group that is paused without an end. */
export const isPausedSql = `max_running < 0 AND (paused_until IS NULL OR paused_until = ${adoptionPause})`;

/** The reverse of `pausedLimit`, also for groups that are not paused. */
export function splitPause({ maxRunning }: GroupLimits): { isPaused: boolean; maxRunning: number | undefined } {
  if (maxRunning === undefined || maxRunning >= 0) return { isPaused: false, maxRunning };
  const isLimited = maxRunning < pausedWithoutLimit;
  return { isPaused: true, maxRunning: isLimited ? pausedWithoutLimit - 1 - maxRunning : undefined };
}

/** Replaces the limits of a node group. An unknown group is created. */
export interface Limit {
  kind: 'limit';
  partition: number;
  nodeGroup: string;
  limits: GroupLimits;
}

export interface LimitOutcome {
  kind: 'limit';
}

/** A change of limits. Null removes a limit, and omitted ones stay. */
export type LimitChange = { [name in Exclude<keyof GroupLimits, 'types'>]?: number | null } & {
  isPaused?: boolean;
  types?: ReadonlyMap<string, TypeLimitChange>;
  /** The change of the limits for each key. */
  keys?: KeyLimitChange;
};
