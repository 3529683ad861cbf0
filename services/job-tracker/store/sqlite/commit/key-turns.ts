import { keyLimitsOf, keyPhases } from '../../common/key-limit-columns.ts';
import {
  afterStart,
  chooseMoves,
  heldToRead,
  inheritedRules,
  type KeyFacts,
  type KeyRules,
  limitsRunning,
  needsTurnAfterStart,
  planTurn,
  rankInKey,
} from '../../common/key-turn.ts';
import {
  allKeys,
  familyOf,
  heldByKeyUntil,
  type HeldRun,
  isStepKey,
  type KeyLimits,
  type LimitKey,
  limitsInForce,
  mainKeyOf,
  type Rest,
} from '../../key-store.ts';
import type { NewlyReady } from '../../queue-rows.ts';
import type { Promote, PromoteOutcome, Start } from '../../transitions.ts';
import type { Facts } from './facts-cache.ts';
import type { KeyedRun, KeyFactsRow, NotedKey, ReadyFactsRow, StoredKey } from './key-sql.ts';
import { storedId } from './known-ids.ts';
import { countsOf, leaveQueue } from './queued.ts';
import { factsOf, freshFactsOf, flagsOf, newlyReady, noteKey, putInQueue, type WriterState } from './writer-state.ts';

/** Returns the limits in force for a key with this row, and its rest. */
export function rulesOfKey(w: WriterState, groupId: number, key: string, own: StoredKey | undefined): KeyRules {
  const mainKey = mainKeyOf(key);
  const main = mainKey === key ? own : w.keys.stored.get(groupId, mainKey);
  const rules = { limits: limitsOfKey(w, groupId, main), restsUntil: main?.restsUntil ?? undefined };
  return mainKey === key ? rules : inheritedRules(key, rules);
}

function limitsOfKey(w: WriterState, groupId: number, own: StoredKey | undefined): KeyLimits {
  const ofAll = w.limitsOfAllKeys.getOrInsertComputed(groupId, () => keyLimitsOf(w.keys.stored.get(groupId, allKeys)));
  return own === undefined ? ofAll : limitsInForce(keyLimitsOf(own), ofAll);
}

/** Records the start of a run in its key, if it has one. */
export function startInKey(w: WriterState, { seq, attempt, at }: Start, facts: Facts): void {
  const { groupId, limitKey: key, partition } = facts;
  if (key === undefined || flagsOf(w, seq)?.isHandedOver) return;
  w.keys.setRunning.run(rankInKey(facts.priority, 1), groupId, facts.taskId);
  if (attempt > 1) w.keys.freeAtStart.run(groupId, key, seq);
  const stored = w.keys.stored.get(groupId, key);
  const { limits } = rulesOfKey(w, groupId, key, stored);
  if (needsTurnAfterStart(limits)) noteKey(w, facts);
  if (limits.startsPerSecond === undefined) return;
  const fullAt = afterStart(stored?.fullAt ?? undefined, at, limits.startsPerSecond);
  w.keys.setTimes.run(groupId, key, partition, fullAt, stored?.wakeAt ?? null);
}

/**
 * Reads the facts of a key, its row, and whether it has held or ready runs. If the key limits its running runs, all its
 * holds count as running, and `hasHolds` says whether there are any.
 */
export function factsOfKey(
  w: WriterState,
  groupId: number,
  key: string,
): { facts: KeyFacts; stored: StoredKey | undefined; hasQueued: boolean; hasHolds: boolean } {
  const [isStored, running, hasHolds, isRetrying, hasQueued] = w.keys.facts.get({ groupId, key }) as KeyFactsRow;
  const stored = isStored ? w.keys.stored.get(groupId, key) : undefined;
  const { limits, restsUntil } = rulesOfKey(w, groupId, key, stored);
  const holds = hasHolds && limitsRunning(limits) ? (w.keys.holds.get(groupId, key) ?? 0) : 0;
  const burstMs = limits.startsPerSecond && (w.keys.burstMs.get(groupId) ?? undefined);
  const facts = {
    limits,
    restsUntil,
    burstMs,
    running: running + holds,
    isRetrying: isRetrying === 1,
    fullAt: stored?.fullAt ?? undefined,
  };
  return { facts, stored, hasQueued: hasQueued === 1, hasHolds: holds > 0 };
}

/** Sets the limits of a key, or of all keys. */
export function limitKey(
  w: WriterState,
  { nodeGroup, partition, key, limits, endsRest }: LimitKey,
): { kind: 'limitKey' } {
  const groupId = w.names.group(nodeGroup, partition);
  const { maxRunning = null, startsPerSecond = null, inOrder, isPaused } = limits;
  const flags = [inOrder, isPaused].map((flag) => (flag === undefined ? null : Number(flag)));
  w.keys.setLimits.run(groupId, key, partition, maxRunning, startsPerSecond, ...flags);
  if (endsRest) w.keys.endRest.run(groupId, key);
  if (key === allKeys) {
    w.limitsOfAllKeys.clear();
    w.keys.forget.run(groupId, key);
    w.keys.wakeWaiting.run(groupId);
    w.keys.wakeActive.run({ groupId, partition });
  } else for (const each of familyOf(key)) noteKey(w, { partition, groupId, limitKey: each });
  return { kind: 'limitKey' };
}

export function rest(w: WriterState, { nodeGroup, partition, key, until }: Rest): { kind: 'rest' } {
  const groupId = w.names.group(nodeGroup, partition);
  w.keys.rest.run(groupId, key, partition, until);
  for (const each of familyOf(key)) noteKey(w, { partition, groupId, limitKey: each });
  return { kind: 'rest' };
}

/** Gives a turn to the keys of the partition that are noted or due, and adds the moved runs to the outcome. */
export function giveTurns(w: WriterState, t: Promote, outcome: PromoteOutcome): void {
  for (const { key, ...place } of w.keys.due.all(t.partition, t.now)) noteKey(w, { ...place, limitKey: key });
  const noted = [...w.notedKeys].filter(([, { partition }]) => partition === t.partition);
  const served = noted.map(([, key]) => key).filter((key) => needsTurn(w, key));
  const turn = served.length === 1 ? t : { ...t, room: 0 };
  for (const key of served) giveTurn(w, turn, key, outcome);
  // The notes stay until here, since a transition that fails is undone.
  for (const [name] of noted) w.notedKeys.delete(name);
}

/** A key without queued runs and without a row has nothing to move or to plan. A key of steps follows its main key's row. */
function needsTurn(w: WriterState, { groupId, key }: NotedKey): boolean {
  return isStepKey(key) || w.keys.isActive.get(groupId, key, groupId, key) === 1;
}

function giveTurn(w: WriterState, t: Promote, noted: NotedKey, outcome: PromoteOutcome): void {
  const { groupId, key, partition } = noted;
  const { facts, stored, hasQueued, hasHolds } = factsOfKey(w, groupId, key);
  const dueHolders = hasQueued && hasHolds ? w.keys.dueHolders.all(groupId, key) : [];
  const running = facts.running - dueHolders.length;
  const { places, fullAt, wakeAt } = planTurn({ ...facts, running, room: t.room }, t.now);
  const isIdle = wakeAt === undefined && (stored === undefined || w.keys.forget.run(groupId, key).changes > 0);
  if (!isIdle) w.keys.setTimes.run(groupId, key, partition, fullAt ?? null, wakeAt ?? null);
  if (!hasQueued) return;

  const [ready, maxPriority, maxSeq] = w.keys.ready.get(groupId, key) as ReadyFactsRow;
  const runs = (phase: number, limit: number): KeyedRun[] =>
    limit === 0 ? [] : w.keys.runs.all(groupId, key, phase, limit).map(([priority, seq]) => ({ priority, seq }));
  const holders = new Set(dueHolders.map(({ seq }) => seq));
  const held = [
    ...dueHolders.filter(({ phase }) => phase === keyPhases.held),
    ...runs(keyPhases.held, heldToRead(places, ready)).filter(({ seq }) => !holders.has(seq)),
  ];
  const [first] = held;
  // Mostly no ready run has to give way, and then they need not be read.
  const mayOutrank = ready > 0 && first !== undefined && (first.priority - maxPriority || first.seq - maxSeq) < 0;
  const { released, takenBack } =
    ready <= places && !mayOutrank && holders.size === 0
      ? { released: held.slice(0, places - ready), takenBack: [] }
      : chooseMoves(runs(keyPhases.ready, ready), held, places, facts.limits, holders);
  for (const { seq } of takenBack) {
    takeBack(w, seq, partition);
    (outcome.held ??= []).push(heldRun(w, seq, groupId, true));
  }
  for (const { seq } of released) outcome.ready.push(release(w, seq, partition, t.releaseAt ?? t.now));
}

/** Makes a held run ready with this due time. */
function release(w: WriterState, seq: number, partition: number, dueAt: number): NewlyReady {
  const [facts, counts] = [factsOf(w, seq, partition), w.sql.waitingCounts.get(partition, heldByKeyUntil, seq)];
  if (facts === undefined || counts === undefined) throw new Error(`instance ${seq} is held by its key but not stored`);
  w.sql.removeWaiting.run(partition, heldByKeyUntil, seq);
  const moved = { ...facts, dueAt };
  putInQueue(w, seq, moved, 'ready', counts);
  return newlyReady(w, seq, moved, counts);
}

/** Holds a ready run again. */
function takeBack(w: WriterState, seq: number, partition: number): void {
  const facts = freshFactsOf(w, seq, partition);
  if (facts === undefined) throw new Error(`instance ${seq} is ready but not stored`);
  const counts = countsOf(w, seq, facts);
  leaveQueue(w, seq, facts);
  putInQueue(w, seq, facts, 'heldByKey', counts);
}

export function heldRun(w: WriterState, seq: number, groupId: number, wasReady: boolean): HeldRun {
  return { nodeGroup: w.names.groupName(groupId), id: storedId(w, seq), seq, wasReady };
}

/** Stores the keys that are still noted as due. */
export function storeNotedKeys(w: WriterState): void {
  for (const { groupId, key, partition } of w.notedKeys.values()) w.keys.wake.run(groupId, key, partition);
}
