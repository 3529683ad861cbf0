import {
  afterStart,
  chooseMoves,
  heldToRead,
  inheritedRules,
  planHurry,
  planWake,
  planTurn,
  type KeyFacts,
  type KeyRules,
  limitsRunning,
  needsTurnAfterStart,
  placesForAdmits,
  rankInKey,
} from '../../../services/job-tracker/store/common/key-turn.ts';
import type { keyPhases } from '../../../services/job-tracker/store/common/key-limit-columns.ts';
import {
  allKeys,
  familyOf,
  type FreeKey,
  heldByKeyUntil,
  type Hurry,
  type HurryOutcome,
  isStepKey,
  type KeyLimits,
  type KeyRow,
  leavesHold,
  type LimitKey,
  limitsInForce,
  mainKeyOf,
  maxTouchedRows,
  maxWokenKeys,
  type Rest,
} from '../../../services/job-tracker/store/key-store.ts';
import { compareReady } from '../../../services/job-tracker/store/ready-key.ts';
import { heldUntil } from '../../../services/job-tracker/store/schedule-store.ts';
import { partsTask, storedFormOf } from '../../../services/job-tracker/store/task-key.ts';
import type { Promote, PromoteOutcome, QueuedPlacement } from '../../../services/job-tracker/store/transitions.ts';
import { keepsPlace, noteKey, placementOf } from './changes.ts';
import { newlyReady, type Row, type StoredKey, type Tables, taskKey } from './rows.ts';

/*
 * Limits per key.
 */

type Phase = keyof typeof keyPhases;

const nameOf = (nodeGroup: string, key: string): string => taskKey({ nodeGroup, taskId: key });

/** Returns the row of a key, which is created if it is missing. */
function storedKey(
  tables: Tables,
  { partition, nodeGroup, key }: Pick<StoredKey, 'partition' | 'nodeGroup' | 'key'>,
): StoredKey {
  const stored = tables.keys.get(nameOf(nodeGroup, key)) ?? { partition, nodeGroup, key, limits: {} };
  tables.keys.set(nameOf(nodeGroup, key), stored);
  return stored;
}

export function ownLimits(tables: Tables, nodeGroup: string, key: string): KeyLimits {
  return tables.keys.get(nameOf(nodeGroup, key))?.limits ?? {};
}

function rulesOfKey(tables: Tables, nodeGroup: string, key: string): KeyRules {
  const main = tables.keys.get(nameOf(nodeGroup, mainKeyOf(key)));
  const limits = limitsInForce(main?.limits ?? {}, ownLimits(tables, nodeGroup, allKeys));
  const rules = { limits, restsUntil: main?.restsUntil };
  return mainKeyOf(key) === key ? rules : inheritedRules(key, rules);
}

/** Returns the limits in force for a key. */
export function limitsOfKey(tables: Tables, nodeGroup: string, key: string): KeyLimits {
  return rulesOfKey(tables, nodeGroup, key).limits;
}

function ranked(row: Row): { row: Row; priority: number; seq: number } {
  return { row, priority: rankInKey(row.priority, row.attempts), seq: row.seq };
}

function phaseOf(row: Row): Phase {
  if (keepsPlace(row)) return 'running';
  if (row.state === 'READY') return 'ready';
  return row.dueAt === heldByKeyUntil ? 'held' : row.attempts > 0 ? 'retrying' : 'notDue';
}

/** Returns the live runs of a key by phase, each by priority and arrival. */
export function runsOfKey(tables: Tables, nodeGroup: string, key: string): Record<Phase, Row[]> {
  const byPhase: Record<Phase, Row[]> = { notDue: [], retrying: [], held: [], ready: [], running: [] };
  const rows = [...tables.live.values()].filter((row) => row.policy.limitKey === key && row.nodeGroup === nodeGroup);
  for (const row of rows.sort((a, b) => ranked(a).priority - ranked(b).priority)) byPhase[phaseOf(row)].push(row);
  return byPhase;
}

/** Returns the ids of the runs that hold a key, oldest first. */
function holdsOn(tables: Tables, nodeGroup: string, key: string): string[] {
  const holds = [...tables.keyHolds.values()].filter((hold) => hold.nodeGroup === nodeGroup && hold.key === key);
  return holds.map(({ id }) => id).sort();
}

function isLive(tables: Tables, id: string): boolean {
  return tables.live.has(tables.byId.get(id)?.seq ?? -1);
}

function hasLiveParts(tables: Tables, runId: string): boolean {
  const prefix = `$${storedFormOf(partsTask(runId))}#`;
  return tables.live.values().some(({ key }) => key.startsWith(prefix));
}

/** Stores the hold of a run that waits for its next attempt, if it has live parts. */
export function holdKeyForParts(tables: Tables, row: Row): { holdsKey?: true } {
  const { id, nodeGroup, policy, attempts } = row;
  if (keepsPlace(row) || !leavesHold(policy.limitKey, attempts) || !hasLiveParts(tables, id)) return {};
  tables.keyHolds.set(id, { nodeGroup, key: policy.limitKey, id });
  return { holdsKey: true };
}

export function freeKey(tables: Tables, t: FreeKey): { kind: 'freeKey' } {
  const mayFree = !t.ifOutlivesParts || (isLive(tables, t.id) && !hasLiveParts(tables, t.id));
  if (mayFree && holdsOn(tables, t.nodeGroup, t.key).includes(t.id)) {
    tables.keyHolds.delete(t.id);
    tables.notedKeys.set(nameOf(t.nodeGroup, t.key), t);
  }
  return { kind: 'freeKey' };
}

export function keyRow(tables: Tables, nodeGroup: string, key: string, max: number): KeyRow {
  const { notDue, retrying, held, ready, running } = runsOfKey(tables, nodeGroup, key);
  const due = new Set([...held, ...ready].map(({ id }) => id));
  const holds = holdsOn(tables, nodeGroup, key).filter((id) => !due.has(id));
  const endedHolder = holds.find((id) => !isLive(tables, id));
  const waitingHolder = holds.find((id) => isLive(tables, id));
  const count = (rows: readonly unknown[]): number => Math.min(rows.length, max);
  return {
    key,
    ownLimits: ownLimits(tables, nodeGroup, key),
    notDue: count(notDue),
    retrying: count(retrying),
    held: count(held),
    ready: count(ready),
    running: count([...running, ...holds]),
    wakeAt: tables.keys.get(nameOf(nodeGroup, key))?.wakeAt,
    restsUntil: tables.keys.get(nameOf(nodeGroup, key))?.restsUntil,
    holder: running[0]?.id ?? endedHolder ?? waitingHolder ?? (ready[0] ?? retrying[0])?.id,
    endedHolder,
    waitingHolder,
  };
}

export function largestKeys(tables: Tables, nodeGroup: string): string[] {
  const counters = tables.live.values().map((row) => (row.nodeGroup === nodeGroup && row.policy.limitKey) || '');
  const totals = new Map<string, { due: number; running: number }>();
  for (const key of new Set(counters.filter((each) => each !== '' && !isStepKey(each)))) {
    const { held, ready, running } = runsOfKey(tables, nodeGroup, key);
    const total = totals.getOrInsert(mainKeyOf(key), { due: 0, running: 0 });
    total.due += held.length + ready.length;
    total.running += running.length;
  }
  return [...totals]
    .filter(([, { due, running }]) => due + running > 0)
    .toSorted(([one, a], [other, b]) => b.due - a.due || b.running - a.running || (one < other ? -1 : 1))
    .map(([key]) => key);
}

/** Whether the key of a new run, if it has one, lets it start in its admit. */
export function mayStartInAdmit(tables: Tables, row: Row, now: number): boolean {
  const { limitKey: key } = row.policy;
  if (key === undefined) return true;
  const isAhead = (other: Row): boolean => other !== row;
  const { held, ready } = runsOfKey(tables, row.nodeGroup, key);
  const due = tables.in('WAITING').filter(({ partition, dueAt }) => partition === row.partition && dueAt <= now);
  return ![...held, ...ready, ...due].some(isAhead) && placesForAdmits(factsOf(tables, row.nodeGroup, key), now) > 0;
}

export function startInKey(tables: Tables, row: Row, at: number): void {
  const { limitKey: key } = row.policy;
  if (key === undefined) return;
  tables.keyHolds.delete(row.id);
  const limits = limitsOfKey(tables, row.nodeGroup, key);
  if (needsTurnAfterStart(limits)) noteKey(tables, row);
  const rate = limits.startsPerSecond;
  if (!rate) return;
  const stored = storedKey(tables, { ...row, key });
  stored.fullAt = afterStart(stored.fullAt, at, rate);
}

export function limitKey(tables: Tables, t: LimitKey): { kind: 'limitKey' } {
  const { partition, nodeGroup, key, limits } = t;
  if (!tables.groups.has(nodeGroup)) tables.groups.set(nodeGroup, { partition, limits: undefined });
  storedKey(tables, t).limits = Object.fromEntries(Object.entries(limits).filter(([, value]) => value !== undefined));
  if (key !== allKeys) {
    if (t.endsRest) storedKey(tables, t).restsUntil = undefined;
    noteFamily(tables, t);
    return { kind: 'limitKey' };
  }
  if (!hasLimits(limits)) tables.keys.delete(nameOf(nodeGroup, key));
  for (const stored of tables.keys.values()) if (stored.nodeGroup === nodeGroup) stored.wakeAt &&= 0;
  const ofGroup = (rows: Row[]): Row[] => rows.filter((row) => row.nodeGroup === nodeGroup);
  const firstReady = ofGroup(tables.in('READY')).sort(compareReady).slice(0, maxTouchedRows);
  for (const { policy } of [...ofGroup(tables.in('EXECUTING', 'CANCELLING')), ...firstReady])
    if (policy.limitKey !== undefined) storedKey(tables, { ...t, key: policy.limitKey }).wakeAt = 0;
  for (const hold of tables.keyHolds.values())
    if (hold.nodeGroup === nodeGroup) storedKey(tables, { ...t, key: hold.key }).wakeAt = 0;
  return { kind: 'limitKey' };
}

export function rest(tables: Tables, t: Rest): { kind: 'rest' } {
  if (!tables.groups.has(t.nodeGroup)) tables.groups.set(t.nodeGroup, { partition: t.partition, limits: undefined });
  const stored = storedKey(tables, t);
  stored.restsUntil = Math.max(stored.restsUntil ?? 0, t.until);
  noteFamily(tables, t);
  return { kind: 'rest' };
}

function noteFamily(tables: Tables, t: LimitKey | Rest): void {
  for (const key of familyOf(t.key)) tables.notedKeys.set(nameOf(t.nodeGroup, key), { ...t, key });
}

export function giveTurns(tables: Tables, t: Promote, outcome: PromoteOutcome): void {
  const due = tables.waking(t.partition).filter(({ wakeAt = Infinity }) => wakeAt <= t.now);
  for (const stored of due.slice(0, maxWokenKeys)) tables.notedKeys.set(nameOf(stored.nodeGroup, stored.key), stored);
  const noted = [...tables.notedKeys].filter(([, { partition }]) => partition === t.partition);
  const served = noted.filter(([name, { nodeGroup, key }]) => {
    const { retrying, held, ready } = runsOfKey(tables, nodeGroup, key);
    return tables.keys.has(name) || isStepKey(key) || retrying.length + held.length + ready.length > 0;
  });
  for (const [, each] of served)
    giveTurn(tables, served.length === 1 ? t : { ...t, room: 0 }, storedKey(tables, each), outcome);
  for (const [name] of noted) tables.notedKeys.delete(name);
}

function factsOf(tables: Tables, nodeGroup: string, key: string): KeyFacts {
  const { retrying, running } = runsOfKey(tables, nodeGroup, key);
  const taken = running.length + holdsOn(tables, nodeGroup, key).length;
  const fullAt = tables.keys.get(nameOf(nodeGroup, key))?.fullAt;
  const rules = rulesOfKey(tables, nodeGroup, key);
  const burstMs = tables.groups.get(nodeGroup)?.limits?.burstMs;
  return { running: taken, isRetrying: retrying.length > 0, fullAt, ...rules, burstMs };
}

function giveTurn(tables: Tables, t: Promote, stored: StoredKey, outcome: PromoteOutcome): void {
  const { nodeGroup, key } = stored;
  const { held, ready } = runsOfKey(tables, nodeGroup, key);
  const facts = factsOf(tables, nodeGroup, key);
  const dueHolders = [...held, ...ready].filter(({ id }) => limitsRunning(facts.limits) && tables.keyHolds.has(id));
  const holders = new Set(dueHolders.map(({ seq }) => seq));
  const { places, ...times } = planTurn({ ...facts, running: facts.running - holders.size, room: t.room }, t.now);
  Object.assign(stored, times);
  if (times.wakeAt === undefined && !hasLimits(stored.limits)) tables.keys.delete(nameOf(nodeGroup, key));
  const first = held.filter(({ seq }, i) => i < heldToRead(places, ready.length) || holders.has(seq));
  const { released, takenBack } = chooseMoves(ready.map(ranked), first.map(ranked), places, facts.limits, holders);
  for (const { row } of takenBack) {
    Object.assign(row, { state: 'WAITING', dueAt: heldByKeyUntil });
    (outcome.held ??= []).push({ nodeGroup, id: row.id, seq: row.seq, wasReady: true });
  }
  for (const { row } of released)
    outcome.ready.push(newlyReady(Object.assign(row, { state: 'READY', dueAt: t.releaseAt ?? t.now })));
}

/** Stores the keys that are still noted as due. */
export function storeNotedKeys(tables: Tables): void {
  for (const noted of tables.notedKeys.values()) storedKey(tables, noted).wakeAt = 0;
  tables.notedKeys.clear();
}

export function hurry(tables: Tables, t: Hurry): HurryOutcome {
  const row = tables.byId.get(t.id);
  if (row?.partition !== t.partition || row.nodeGroup !== t.nodeGroup) return { kind: 'hurry' };
  if ((row.state !== 'WAITING' && row.state !== 'READY') || row.dueAt === heldUntil) return { kind: 'hurry' };
  const { limitKey: key } = row.policy;
  const placement = placementOf(row) as QueuedPlacement;
  const limits = key === undefined || keepsPlace(row) ? {} : limitsOfKey(tables, t.nodeGroup, key);
  const plan = t.onlyWakes ? planWake({ ...row, placement }, key) : planHurry({ ...row, placement }, limits);
  if (plan === undefined || (t.checkpoint && t.checkpoint.from !== row.kept?.checkpoint)) return { kind: 'hurry' };
  if (t.checkpoint) row.kept = { ...row.kept, checkpoint: t.checkpoint.to };
  const isReady = plan.placement === 'ready';
  Object.assign(row, {
    priority: plan.priority,
    state: isReady ? 'READY' : 'WAITING',
    dueAt: isReady ? t.at : heldByKeyUntil,
  });
  noteKey(tables, row);
  return { kind: 'hurry', left: { seq: row.seq, placement }, ...(isReady && { ready: newlyReady(row) }) };
}

/** Whether any limit is set. */
export function hasLimits(limits: KeyLimits): boolean {
  return Object.values(limits).some((value) => value !== undefined);
}
