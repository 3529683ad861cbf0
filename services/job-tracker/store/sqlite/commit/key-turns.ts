import { keyLimitsOf, keyPhases } from '../../common/key-limit-columns.js';
import { afterStart, chooseMoves, heldToRead, planTurn } from '../../common/key-turn.js';
import {
  allKeys,
  heldByKeyUntil,
  type KeyLimits,
  type LimitKey,
  limitsInForce,
  type HeldRun,
} from '../../key-store.js';
import type { Promote, PromoteOutcome } from '../../transitions.js';
import type { Facts } from './facts-cache.js';
import type { NotedKey, StoredKey } from './key-sql.js';
import { storedId } from './known-ids.js';
import { countsOf, leaveQueue } from './queued.js';
import type { Counts } from './writer-sql.js';
import { freshFactsOf, newlyReady, noteKey, putInQueue, type WriterState } from './writer-state.js';

/** Returns the limits in force for a key. */
export function limitsOfKey(w: WriterState, groupId: number, own: StoredKey | undefined): KeyLimits {
  return limitsInForce(keyLimitsOf(own), keyLimitsOf(w.keys.stored.get(groupId, allKeys)));
}

/** Records the start of a run in its key, if it has one. */
export function startInKey(w: WriterState, facts: Facts, at: number): void {
  const { groupId, limitKey: key, partition } = facts;
  if (key === undefined) return;
  w.keys.setRunning.run(groupId, facts.taskId);
  noteKey(w, facts);
  const stored = w.keys.stored.get(groupId, key);
  const rate = limitsOfKey(w, groupId, stored).startsPerSecond;
  if (rate === undefined) return;
  const fullAt = afterStart(stored?.fullAt ?? undefined, at, rate);
  w.keys.setTimes.run(groupId, key, partition, fullAt, stored?.wakeAt ?? null);
}

/** Sets the limits of a key, or of all keys. */
export function limitKey(w: WriterState, { nodeGroup, partition, key, limits }: LimitKey): { kind: 'limitKey' } {
  const groupId = w.names.group(nodeGroup, partition);
  const { maxRunning = null, startsPerSecond = null, inOrder, isPaused } = limits;
  const flags = [inOrder, isPaused].map((flag) => (flag === undefined ? null : Number(flag)));
  w.keys.setLimits.run(groupId, key, partition, maxRunning, startsPerSecond, ...flags);
  if (key === allKeys) {
    w.keys.forget.run(groupId, key);
    w.keys.wakeWaiting.run(groupId);
    w.keys.wakeActive.run({ groupId, partition });
  } else noteKey(w, { partition, groupId, limitKey: key });
  return { kind: 'limitKey' };
}

/** Gives a turn to the keys of the partition that are noted or due, and adds the moved runs to the outcome. */
export function giveTurns(w: WriterState, t: Promote, outcome: PromoteOutcome): void {
  for (const { key, ...place } of w.keys.due.all(t.partition, t.now)) noteKey(w, { ...place, limitKey: key });
  const served = [...w.notedKeys].filter(([, { partition }]) => partition === t.partition);
  for (const [, noted] of served) giveTurn(w, t, noted, outcome);
  // The notes stay until here, since a transition that fails is undone.
  for (const [name] of served) w.notedKeys.delete(name);
}

function giveTurn(w: WriterState, t: Promote, { groupId, key, partition }: NotedKey, outcome: PromoteOutcome): void {
  const stored = w.keys.stored.get(groupId, key);
  const limits = limitsOfKey(w, groupId, stored);
  const isLimited = limits.inOrder === true || limits.maxRunning !== undefined;
  const running = isLimited ? (w.keys.count.get(groupId, key, keyPhases.running) ?? 0) : 0;
  const isRetrying = limits.inOrder === true && w.keys.runs.get(groupId, key, keyPhases.retrying, 1) !== undefined;
  const { places, fullAt, wakeAt } = planTurn(
    { limits, running, isRetrying, fullAt: stored?.fullAt ?? undefined },
    t.now,
  );
  const isIdle = wakeAt === undefined && (stored === undefined || w.keys.forget.run(groupId, key).changes > 0);
  if (!isIdle) w.keys.setTimes.run(groupId, key, partition, fullAt ?? null, wakeAt ?? null);

  const ready = w.keys.runs.all(groupId, key, keyPhases.ready, -1);
  const held = places === 0 ? [] : w.keys.runs.all(groupId, key, keyPhases.held, heldToRead(places, ready.length));
  const { released, takenBack } = chooseMoves(ready, held, places, limits.isPaused === true);
  for (const { seq } of takenBack) {
    move(w, seq, partition, heldByKeyUntil);
    (outcome.held ??= []).push(heldRun(w, seq, groupId, true));
  }
  for (const { seq } of released)
    outcome.ready.push(newlyReady(w, seq, ...move(w, seq, partition, t.releaseAt ?? t.now)));
}

/** Moves a queued run among the held ones, or among the ready ones with this due time. */
function move(w: WriterState, seq: number, partition: number, dueAt: number): [Facts, Counts] {
  const facts = freshFactsOf(w, seq, partition);
  if (facts === undefined) throw new Error(`instance ${seq} has a key but is not stored`);
  const counts = countsOf(w, seq, facts);
  leaveQueue(w, seq, facts);
  const moved = { ...facts, dueAt };
  putInQueue(w, seq, moved, dueAt === heldByKeyUntil ? 'heldByKey' : 'ready', counts);
  return [moved, counts];
}

export function heldRun(w: WriterState, seq: number, groupId: number, wasReady: boolean): HeldRun {
  return { nodeGroup: w.names.groupName(groupId), id: storedId(w, seq), seq, wasReady };
}

/** Stores the keys that are still noted as due. */
export function storeNotedKeys(w: WriterState): void {
  for (const { groupId, key, partition } of w.notedKeys.values()) w.keys.wake.run(groupId, key, partition);
}
