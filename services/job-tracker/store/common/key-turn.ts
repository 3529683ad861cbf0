import { urgentPriority } from '../../../../shared/job/limit-fields.ts';
import { isStepKey, type KeyLimits, maxReadyPerKey } from '../key-store.ts';
import type { ReadyKey } from '../queue-rows.ts';
import { heldUntil } from '../schedule-store.ts';
import type { QueuedPlacement } from '../transitions.ts';
import { burstOf } from '../group-limits.ts';

/*
 * The rules for the turn of a key. postgres/functions/keys/ has the same in SQL, and the store's suite compares both.
 *
 * The rate is a token bucket that holds the starts of `burstMs`, and at least one. It is stored as the time at which it
 * is full again. A start spends a token, and a ready run reserves one.
 */

/** Tolerance for the rounding of fractions of milliseconds. */
const roundingMs = 0.01;
/** Minimum sleep of a key that has reached its rate, so that its starts are committed together. */
const minSleepMs = 10;
/** Maximum time for which a bucket stays below empty, such as after its rate was raised. */
const maxDebtMs = 1_000;

/** Returns the priority of a run within its key, where runs that have begun come first. */
export function rankInKey(priority: number, attempts: number): number {
  return attempts > 0 ? priority - 2 ** 32 : priority;
}

const urgentRanks = [rankInKey(urgentPriority, 0), rankInKey(urgentPriority, 1)];

/** The stored facts of a key at its turn. */
export interface KeyFacts {
  limits: KeyLimits;
  running: number;
  /** Whether one of its runs waits for a retry. */
  isRetrying: boolean;
  /** Time at which its bucket is full. */
  fullAt: number | undefined;
  restsUntil?: number | undefined;
  /** That of its group. */
  burstMs?: number | undefined;
  /** `Promote.room`, if no other key gets a turn. */
  room?: number | undefined;
}

/** The limits in force for a key, and its rest. */
export type KeyRules = Pick<KeyFacts, 'limits' | 'restsUntil'>;

export interface TurnPlan {
  /** Number of runs that may be ready. */
  places: number;
  fullAt: number | undefined;
  /** Time of its next turn. `heldUntil` means at the next change of limits. */
  wakeAt: number | undefined;
}

export function planTurn(facts: KeyFacts, now: number): TurnPlan {
  const [plan, { restsUntil = 0 }] = [planByLimits(facts, now), facts];
  return restsUntil > now ? { ...plan, places: 0, wakeAt: restsUntil } : plan;
}

/** Returns how many admits of a key may start at once, if none of its runs is held or ready. */
export function placesForAdmits(facts: KeyFacts, now: number): number {
  return facts.limits.startsPerSecond === undefined ? planTurn({ ...facts, room: Infinity }, now).places : 0;
}

/**
 * Returns what a counter or a key of steps takes from the rules in force for its main key. Under a pause it waits for the
 * next change of limits.
 */
export function inheritedRules(key: string, { limits, restsUntil }: KeyRules): KeyRules {
  const { isPaused } = limits;
  return { limits: isStepKey(key) ? { isPaused } : limits, restsUntil: isPaused ? heldUntil : restsUntil };
}

function planByLimits(
  { limits, running, isRetrying, fullAt: stored, burstMs, room = 0 }: KeyFacts,
  now: number,
): TurnPlan {
  const { maxRunning = Infinity, startsPerSecond: rate, inOrder, isPaused } = limits;
  const isKept = inOrder === true && isRetrying;
  const maxReady = Math.max(maxReadyPerKey, room);
  const free = isPaused || isKept ? 0 : Math.max(0, Math.min(maxReady, (inOrder ? 1 : maxRunning) - running));
  const [burst, intervalMs] = [burstOf(rate ?? Infinity, burstMs), 1_000 / (rate ?? Infinity)];
  if (rate === undefined || stored === undefined || stored <= now)
    return { places: Math.min(free, Math.floor(burst)), fullAt: undefined, wakeAt: isKept ? heldUntil : undefined };
  const fullAt = Math.min(stored, now + burst * intervalMs + maxDebtMs);
  const tokens = Math.max(0, Math.floor(burst - Math.max(0, fullAt - now - roundingMs) / intervalMs));
  const nextTokenAt = fullAt - Math.max(0, burst - tokens - 1) * intervalMs;
  return { places: Math.min(free, tokens), fullAt, wakeAt: Math.max(now + minSleepMs, Math.ceil(nextTokenAt)) };
}

/**
 * Whether a key needs a turn after a start. A rate needs it to plan its next starts. Otherwise a turn could only fill the place
 * that the run has left in the ready order, which a low limit on running runs keeps taken.
 */
export function needsTurnAfterStart({ maxRunning = Infinity, startsPerSecond, inOrder }: KeyLimits): boolean {
  return startsPerSecond !== undefined || (!inOrder && maxRunning > maxReadyPerKey);
}

/** Returns the time at which a bucket is full after a start. */
export function afterStart(fullAt: number | undefined, at: number, startsPerSecond: number): number {
  return Math.max(fullAt ?? at, at) + 1_000 / startsPerSecond;
}

/** Number of first held runs that a turn must look at: one more than can be added, since it may outrank a ready one. */
export function heldToRead(places: number, ready: number): number {
  return Math.min(places, Math.max(0, places - ready) + 1);
}

/** Whether a key limits its running runs, so that its holds matter. */
export function limitsRunning({ maxRunning, inOrder }: KeyLimits): boolean {
  return inOrder === true || maxRunning !== undefined;
}

/**
 * Chooses the held runs that become ready, and the ready runs that are held again. `priority` is `rankInKey`.
 *
 * @param holders the arrivals of the runs that have a `KeyHold`, which come before all others
 */
export function chooseMoves<Run extends Omit<ReadyKey, 'dueAt'>>(
  ready: readonly Run[],
  held: readonly Run[],
  places: number,
  { isPaused, inOrder }: KeyLimits,
  holders: ReadonlySet<number>,
): { released: Run[]; takenBack: Run[] } {
  if (ready.length + held.length <= places) return { released: [...held], takenBack: [] };
  const compare = (a: Run, b: Run): number =>
    Number(holders.has(b.seq)) - Number(holders.has(a.seq)) || a.priority - b.priority || a.seq - b.seq;
  const first = new Set([...ready, ...held].sort(compare).slice(0, places));
  return {
    released: held.filter((run) => first.has(run)),
    takenBack: ready.filter((run) => !first.has(run) && (isPaused || inOrder || !urgentRanks.includes(run.priority))),
  };
}

/** Returns where a hurried run goes, or undefined if it stays. `limits` are those of its key. */
export function planHurry(
  run: { placement: QueuedPlacement; priority: number; attempts: number },
  { inOrder, isPaused }: KeyLimits,
): { placement: 'ready' | 'heldByKey'; priority: number } | undefined {
  const keepsOrder = inOrder === true && run.placement !== 'ready';
  const placement = isPaused || keepsOrder ? 'heldByKey' : 'ready';
  const priority = keepsOrder && run.attempts === 0 ? run.priority : urgentPriority;
  return placement === run.placement && priority === run.priority ? undefined : { placement, priority };
}

/** Plans a `Hurry` with `onlyWakes`. Undefined if nothing changes. */
export function planWake(
  run: { placement: QueuedPlacement; priority: number; dueAt: number },
  key: string | undefined,
): ReturnType<typeof planHurry> {
  if (run.placement !== 'waiting' || run.dueAt >= heldUntil) return undefined;
  return { placement: key === undefined ? 'ready' : 'heldByKey', priority: run.priority };
}
