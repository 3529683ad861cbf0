import type { CommitBatch, HeldEpoch } from '../../queue-store.ts';
import type { Outcome, Transition } from '../../transitions.ts';
import { admit } from './admit.ts';
import { alter } from './alter.ts';
import { applyBulk, bulkLength, minInBulk } from './bulk.ts';
import { cancel } from './cancel.ts';
import { endRuns } from './end-runs.ts';
import { enroll } from './enroll.ts';
import { fire } from './fire.ts';
import { hurry } from './hurry.ts';
import { freeKey } from './key-holds.ts';
import { limitKey, rest, storeNotedKeys } from './key-turns.ts';
import { passMessages, save, see, sendMessage, signal } from './run-states.ts';
import { finish, late, promote, reassign, start } from './run-transitions.ts';
import { refused } from '../../common/refused.ts';
import type { Limit, LimitOutcome } from '../../group-limits.ts';
import { heldUntil, type Release, type ReleaseOutcome } from '../../schedule-store.ts';
import { addRequest } from '../requests.ts';
import { kindOf } from '../sqlite-errors.ts';
import { StoreFailure } from '../store-failure.ts';
import { enqueueFreed, factsOf, noCounts, type WriterState } from './writer-state.ts';
import { limitValues } from '../../common/group-limit-columns.ts';

/** Applies the batch in the open transaction and returns one outcome each, in order. */
export function applyBatch(w: WriterState, batch: CommitBatch): Outcome[] {
  prepare(w, batch);
  const { transitions } = batch;
  const outcomes: Outcome[] = [];
  // Conflicts rarely come alone, so after the first one the rest of the batch is applied one by one.
  let hadConflict = false;
  while (outcomes.length < transitions.length) {
    const from = outcomes.length;
    const some = transitions.slice(from, from + Math.max(1, bulkLength(transitions, from)));
    const isBulk: boolean = !hadConflict && some.length >= minInBulk;
    const applied: Outcome[] | undefined = isBulk ? applyBulk(w, some) : undefined;
    hadConflict ||= isBulk && applied === undefined;
    outcomes.push(...(applied ?? some.map((t) => apply(w, t))));
    for (const t of some) addRequest(w.db, t);
  }
  conclude(w);
  return outcomes;
}

/**
 * Works like applyBatch, with a savepoint around every transition. It is called after a batch has failed on its data,
 * and refuses only the faulty transition.
 */
export function applyOneByOne(w: WriterState, batch: CommitBatch): Outcome[] {
  prepare(w, batch);
  const outcomes = batch.transitions.map((t) => applyAlone(w, t));
  conclude(w);
  return outcomes;
}

function applyAlone(w: WriterState, t: Transition): Outcome {
  w.db.exec('SAVEPOINT one');
  const { lastSeq, lastOwed } = w;
  try {
    const outcome = apply(w, t);
    addRequest(w.db, t);
    w.db.exec('RELEASE one');
    return outcome;
  } catch (error) {
    if (kindOf(error) !== 'data') throw error;
    w.db.exec('ROLLBACK TO one');
    w.db.exec('RELEASE one');
    Object.assign(w, { lastSeq, lastOwed });
    w.names.clear();
    w.facts.clear();
    w.limitsOfAllKeys.clear();
    return refused(t, error);
  }
}

function prepare(w: WriterState, batch: CommitBatch): void {
  checkEpochs(w, batch);
  const counters = w.sql.counters.get();
  if (counters === undefined) throw new Error('the store has no counters');
  Object.assign(w, counters);
  w.notedKeys.clear();
  w.limitsOfAllKeys.clear();
}

function conclude(w: WriterState): void {
  storeNotedKeys(w);
  w.sql.setCounters.run(w.lastSeq, w.lastOwed);
}

/** Refuses a commit unless the store has the epoch of the batch for every partition that it touches. */
function checkEpochs(w: WriterState, batch: CommitBatch): void {
  for (const { partition, epoch } of batch.epochs) {
    const stored = w.sql.epoch.get(partition);
    if (stored === epoch) continue;
    throw new StoreFailure(
      'STALE_EPOCH',
      `partition ${partition} has epoch ${stored ?? 'none'}, the commit came with ${epoch}; another owner has it`,
      true,
    );
  }
  let last = -1;
  for (const { partition } of batch.transitions) {
    if (partition === last) continue;
    if (!holds(batch.epochs, partition)) {
      throw new StoreFailure(
        'STORE_FAILED',
        `a transition touches partition ${partition}, but the commit brings no epoch for it`,
        true,
      );
    }
    last = partition;
  }
}

function holds(epochs: readonly HeldEpoch[], partition: number): boolean {
  return epochs.some((held) => held.partition === partition);
}

function apply(w: WriterState, t: Transition): Outcome {
  switch (t.kind) {
    case 'admit':
      return admit(w, t);
    case 'start':
      return start(w, t);
    case 'finish':
      return finish(w, t);
    case 'reassign':
      return reassign(w, t);
    case 'cancel':
      return cancel(w, t);
    case 'promote':
      return promote(w, t);
    case 'late':
      return late(w, t);
    case 'limit':
      return limit(w, t);
    case 'enroll':
      return enroll(w, t);
    case 'fire':
      return fire(w, t);
    case 'alter':
      return alter(w, t);
    case 'endRuns':
      return endRuns(w, t);
    case 'release':
      return release(w, t);
    case 'limitKey':
      return limitKey(w, t);
    case 'rest':
      return rest(w, t);
    case 'freeKey':
      return freeKey(w, t);
    case 'hurry':
      return hurry(w, t);
    case 'message':
      return sendMessage(w, t);
    case 'passMessages':
      return passMessages(w, t);
    case 'see':
      return see(w, t);
    case 'save':
      return save(w, t);
    case 'signal':
      return signal(w, t);
  }
}

/** Sets the limits of a group. A new group is created. */
function limit(w: WriterState, { nodeGroup, partition, limits }: Limit): LimitOutcome {
  const groupId = w.names.group(nodeGroup, partition);
  w.sql.setLimits.run(...limitValues(limits), groupId);
  return { kind: 'limit' };
}

/** Makes a held run ready at its scheduled time. */
function release(w: WriterState, t: Release): ReleaseOutcome {
  const facts = factsOf(w, t.seq, t.partition);
  if (facts === undefined || w.sql.removeWaiting.run(t.partition, heldUntil, t.seq).changes === 0)
    return { kind: 'release', ready: undefined };
  const dueAt = w.sql.scheduledAt.get(t.seq);
  if (dueAt === undefined) throw new Error(`instance ${t.seq} is held but not stored`);
  const moved = { ...facts, dueAt };
  w.facts.set(t.seq, moved);
  w.sql.setCurrent.run(t.seq, dueAt, null, facts.groupId, facts.taskId);
  return { kind: 'release', ready: undefined, ...enqueueFreed(w, t.seq, moved, dueAt, noCounts) };
}
