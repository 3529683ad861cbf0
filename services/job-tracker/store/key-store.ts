import type { NewlyReady } from './queue-rows.ts';
import { heldUntil } from './schedule-store.ts';
import type { QueuedPlacement } from './transitions.ts';

/*
 * Limits per key (`RunPolicy.limitKey`). A run that may not start is not ready: a keyed run that becomes due is held
 * among the waiting rows, so the ready set and the dispatcher know nothing of keys, and no limit depends on the owner's memory.
 *
 * An admit that brings a slot skips all this and starts at once, if its key has a free place and nothing is ahead of it: the
 * key has no held or ready run, and no waiting row of the partition is due. Otherwise it is held, and the owner frees the
 * slot. A store may judge the admits of a batch together, before the batch's ends, and then hold some that could have started.
 * A key with a rate never starts an admit: admits that a stalled store has gathered would all start together, each by the
 * tokens of its own time.
 *
 * A transition notes the key if it holds or ends a keyed run, changes limits, or makes room by a start. The next `promote` of the
 * partition gives each noted key a turn: `planTurn` says how many places it has, its first runs by (rank, arrival)
 * among the ready and held ones become or stay ready, and its other ready ones are held again. Runs are counted in an
 * index, so no counter can drift, and a turn can be repeated. Released runs join the back of the ready order, which
 * makes keys take turns. A run that is handed over to another worker counts as running, and is never held.
 *
 * The limits of a key apply separately at each depth, the number of enclosing runs that have a key. A run keeps its place while
 * it waits for its steps and parts, but those are deeper, so no cycle of waits can form. Each depth has a counter (`counterOf`),
 * which the stores treat as a key of its own, except that it takes its limits, its pause and its rest from its main key.
 *
 * Steps and parts work in the place of their run, and can outlast its attempt. The commit that ends the attempt then stores a
 * `KeyHold`, which counts as a running run of the key until the owner removes it with `freeKey`. There are two cases:
 *
 * - A run that has begun ends CANCELLED. Its steps and parts may still be stopping.
 * - A run waits for its next attempt, and has live parts. A store may judge that after the other ends of the batch. When
 *   the run is due, it is held like any other, so a pause and a rate apply. But if its key limits the running runs, a turn
 *   takes it first and does not count its hold. Its start removes the hold. If it ends before that, the hold stays.
 *
 * The owner ends each commit of a group with keys by a `promote`. Keys that are still noted at the end of a commit are
 * stored as due, like those that wait for their rate, and `nextDue` reports them. So a kill loses no turn.
 *
 * That `promote` may bring a slot for each keyed run that ends in its commit (`Promote.slots`). A released run of the same kind
 * then starts in it, which saves a commit between two runs of a key.
 */

/** Due time of a run that is held by its key. */
export const heldByKeyUntil = heldUntil + 1;

/** Maximum number of ready runs of one key that wait for a slot, and so of its starts before that of another key. */
export const maxReadyPerKey = 32;

/** Maximum number of keys that one `promote` wakes for their time. It serves all noted ones besides. */
export const maxWokenKeys = 256;

/** Number of first ready rows of a group whose keys get a turn when the limits for all keys change. */
export const maxTouchedRows = 10_000;

/** Maximum depth at which the limits of keys apply. The name of a counter has one digit for it. */
export const maxKeyDepth = 8;

/** The name under which the limits for all keys of a group are stored. */
export const allKeys = '';

/** Returns the name under which the stores have a key. It has only the characters of a task id, and %. */
export function storedKeyOf(text: string): string {
  return text.replaceAll(/[^\w.:/@+=, -]+/g, (other) => Buffer.from(other).toString('hex').replaceAll(/../g, '%$&'));
}

/** The reverse of `storedKeyOf`. */
export function keyTextOf(stored: string): string {
  return decodeURIComponent(mainKeyOf(stored));
}

/**
 * Returns the key of the steps that have none, but run under a key. It takes turns and follows the pause and the rest of its main
 * key, but has no limits: their run has the place already, and would wait for itself. These keys sort after all others.
 */
export function stepKeyOf(key: string): string {
  return `~${mainKeyOf(key)}`;
}

export function isStepKey(key: string): boolean {
  return key.startsWith('~');
}

/** Returns the counter of a main key at a depth, such as ^1^acme. Without a known depth, only a key of steps is safe. */
export function counterOf(key: string, depth: number | undefined): string {
  if (depth === undefined || depth > maxKeyDepth) return stepKeyOf(key);
  return depth === 0 ? key : `^${depth}^${key}`;
}

/** Returns the depth of a counter. It is 0 for other keys. */
export function depthOfCounter(key: string): number {
  return key.startsWith('^') ? Number(key[1]) : 0;
}

/** The reverse of `stepKeyOf` and `counterOf`. Other keys stay. */
export function mainKeyOf(key: string): string {
  return isStepKey(key) ? key.slice(1) : key.startsWith('^') ? key.slice(3) : key;
}

/** Returns a main key and all keys that follow its pause and its rest. */
export function familyOf(key: string): string[] {
  return [...Array.from({ length: maxKeyDepth + 1 }, (_, depth) => counterOf(key, depth)), stepKeyOf(key)];
}

/** Holds the runs of a key until a time, unless it rests longer already. */
export interface Rest {
  kind: 'rest';
  partition: number;
  nodeGroup: string;
  key: string;
  until: number;
}

/** The place that a run keeps in its key for its steps and parts, while it is not on a worker. */
export interface KeyHold {
  nodeGroup: string;
  key: string;
  /** Id of the run. */
  id: string;
}

/** Whether a run can leave a hold. Keys of steps have no limits, and so need none. */
export function leavesHold(key: string | undefined, attempts: number): key is string {
  return key !== undefined && attempts > 0 && !isStepKey(key);
}

/** Removes a hold, if it exists. */
export interface FreeKey extends KeyHold {
  kind: 'freeKey';
  partition: number;
  /** Removes it only if its run is live, and has no live part. */
  ifOutlivesParts?: true | undefined;
}

/** Limits of a key. Undefined means those for all keys, or none. */
export interface KeyLimits {
  maxRunning?: number | undefined;
  startsPerSecond?: number | undefined;
  /** One run at a time, and a run that waits for its retry keeps the place. */
  inOrder?: boolean | undefined;
  isPaused?: boolean | undefined;
}

/** A change of the limits of a key. Null removes a limit, and omitted ones stay. */
export type KeyLimitChange = { [name in keyof KeyLimits]?: NonNullable<KeyLimits[name]> | null } & {
  /** End of a pause, which is stored as a rest, in place of an earlier one. */
  pausedUntil?: number;
};

/** Replaces the limits of one main key, or of `allKeys`. An unknown group is created. */
export interface LimitKey {
  kind: 'limitKey';
  partition: number;
  nodeGroup: string;
  key: string;
  limits: KeyLimits;
  /** Whether a rest of the key ends. */
  endsRest?: true | undefined;
}

/**
 * Makes a queued run due at once with `urgentPriority`, and ready unless its key is paused. In a key in order only a
 * run that is ready or has begun gets that priority, and only a ready one is not held. A run that is blocked, held by
 * its schedule, or would stay where it is does not change.
 */
export interface Hurry {
  kind: 'hurry';
  partition: number;
  nodeGroup: string;
  id: string;
  at: number;
  /** Replaces the checkpoint of a run that moves. If the stored one is not `from`, nothing changes. */
  checkpoint?: { from: string; to: string } | undefined;
  /** Only makes a run due that waits for a time. It keeps its priority, and its key holds it as usual. */
  onlyWakes?: true | undefined;
}

export interface HurryOutcome {
  kind: 'hurry';
  /** The place that the run has left. Missing if nothing changed. */
  left?: { seq: number; placement: QueuedPlacement } | undefined;
  /** The row that became ready. Missing if the run is held by its key. */
  ready?: NewlyReady | undefined;
}

/** A run that a `promote` has held. */
export interface HeldRun {
  nodeGroup: string;
  id: string;
  seq: number;
  wasReady: boolean;
}

/** A key with its live runs, each kind counted up to a maximum. */
export interface KeyRow {
  key: string;
  ownLimits: KeyLimits;
  /** Runs that wait for their first time, or for another run of their schedule. */
  notDue: number;
  /** Runs that wait for their retry. */
  retrying: number;
  held: number;
  ready: number;
  /** Runs on workers or between two workers, and the holds of runs that are neither held nor ready. */
  running: number;
  /** Time of its next turn, if it waits for one. */
  wakeAt: number | undefined;
  /** End of its last rest. */
  restsUntil?: number | undefined;
  /** Id of a run that has one of its places: a running one, else one with a hold, a ready one, or one before its retry. */
  holder: string | undefined;
  /** Id of the oldest ended run that has a hold on it. */
  endedHolder?: string | undefined;
  /** Id of the oldest run that has a hold on it, and whose next attempt is not due yet. */
  waitingHolder?: string | undefined;
}

/** The trait by which keys are listed: live runs, own limits, or a pause or a rest, which may be over. */
export type KeyTrait = 'runs' | 'limits' | 'pause';

/** A maximum for `findKeys` that no count reaches. */
export const countsAll = 2 ** 31 - 1;

/** Status reads of keys. They run beside the commits. */
export interface KeyQueries {
  /** Lists the names of keys after a name. */
  listKeys(nodeGroup: string, having: KeyTrait, after: string, limit: number): Promise<string[]>;
  /**
   * Lists the main keys that have held, ready or running runs: first those with the most held and ready ones at all depths, then
   * those with the most running ones, then by name. It reads all keyed runs of the group.
   */
  listLargestKeys(nodeGroup: string, limit: number): Promise<string[]>;
  /** Returns a row for each of these keys, in their order. Empty if the group is unknown. */
  findKeys(nodeGroup: string, keys: readonly string[], maxCounted: number): Promise<KeyRow[]>;
  /** Lists the holds of all groups, in the order of their ids. */
  listKeyHolds(): Promise<KeyHold[]>;
}

/** Returns the limits in force for a key. */
export function limitsInForce(own: KeyLimits, ofAll: KeyLimits): KeyLimits {
  return {
    maxRunning: own.maxRunning ?? ofAll.maxRunning,
    startsPerSecond: own.startsPerSecond ?? ofAll.startsPerSecond,
    inOrder: own.inOrder ?? ofAll.inOrder,
    isPaused: own.isPaused,
  };
}
