import { endedTexts } from '../../common/ended-texts.ts';
import { beginsBackoff } from '../../common/backoff.ts';
import { heldUntil } from '../../schedule-store.ts';
import type {
  Finish,
  FinishOutcome,
  Late,
  LateOutcome,
  NextAttempt,
  Promote,
  PromoteOutcome,
  Reassign,
  ReassignOutcome,
  Start,
  StartOutcome,
} from '../../transitions.ts';
import { isManual, isRunKey, storedTaskOf } from '../../task-key.ts';
import { endCauseCode, outcomeCodes, stateCodes } from '../../common/codes.ts';
import { policyOf, policyText } from '../../common/policy-text.ts';
import { startsOfTurn } from '../../common/turn-starts.ts';
import { recordEnd } from './ended-row.ts';
import type { Facts } from './facts-cache.ts';
import { holdKey, holdKeyForParts } from './key-holds.ts';
import { giveTurns, heldRun, startInKey } from './key-turns.ts';
import { runStateOf } from '../../common/run-state-columns.ts';
import { fallAsleep, stateAtStart } from './run-states.ts';
import {
  advanceTask,
  enqueue,
  enqueueFreed,
  factsOf,
  type Freed,
  freshFactsOf,
  flagsOf,
  newlyReady,
  noteKey,
  putInQueue,
  type WriterState,
} from './writer-state.ts';
import { moveWaiting } from './queued.ts';
import { parkedUntil } from '../../run-state-store.ts';

/** Step 3, dispatch: moves a ready row to the running ones. */
export function start(w: WriterState, t: Start): StartOutcome {
  const cached = w.facts.get(t.seq);
  const started =
    (cached?.partition === t.partition && startFrom(w, t, cached)) ||
    startFrom(w, t, freshFactsOf(w, t.seq, t.partition));
  if (!started) return { kind: 'start', started: false };
  return {
    kind: 'start',
    started: true,
    ...(t.wantJob ? { job: w.sql.job.get(t.seq) } : {}),
    ...stateAtStart(w, t.seq),
  };
}

function startFrom(w: WriterState, t: Start, facts: Facts | undefined): boolean {
  if (facts === undefined) return false;
  const { groupId, priority, dueAt } = facts;
  const worker = w.names.worker(t.worker, t.at);
  if (
    w.sql.execute.run(t.fence, worker, t.at, t.isAhead ? 1 : 0, groupId, priority, dueAt, t.seq, t.attempt - 1)
      .changes === 0
  )
    return false;
  w.sql.removeReady.run(groupId, priority, dueAt, t.seq);
  if (t.policy !== undefined) w.sql.setPolicy.run(policyText(t.policy), t.seq);
  startInKey(w, t, facts);
  return true;
}

/** Gives the attempt to another worker under the same number. */
export function reassign(w: WriterState, t: Reassign): ReassignOutcome {
  if (factsOf(w, t.seq, t.partition) === undefined) return { kind: 'reassign', applied: false };
  const applied = w.sql.reassign.run(w.names.worker(t.worker, t.at), t.at, t.seq, t.attempt).changes > 0;
  if (!applied) return { kind: 'reassign', applied };
  return { kind: 'reassign', applied, job: w.sql.job.get(t.seq), ...runStateOf(w.states.stored.get(t.seq)) };
}

/** Step 5, complete: stores the record of the attempt, then the end or the retry of the instance. */
export function finish(w: WriterState, t: Finish): FinishOutcome {
  const facts = factsOf(w, t.seq, t.partition);
  if (facts === undefined) return { kind: 'finish', applied: false };
  return 'state' in t.next ? end(w, t, facts, t.next.state) : runAgain(w, t, facts, t.next);
}

function end(w: WriterState, t: Finish, facts: Facts, state: keyof typeof stateCodes): FinishOutcome {
  const { outcome, startedAt, truncated } = t.end;
  const { message, result = null } = endedTexts(t.end.message);
  const owed = facts.clientId === 0 ? null : w.lastOwed + 1;
  const lost = outcome === 'LOST' ? 1 : 0;
  const ended = w.sql.endRun.run(
    stateCodes[state],
    t.at,
    lost,
    message,
    owed,
    startedAt,
    startedAt,
    outcomeCodes[outcome],
    truncated || result !== null ? 1 : 0,
    endCauseCode(t.end.endCause),
    result,
    t.end.lines ?? null,
    t.seq,
    t.attempt,
  );
  if (ended.changes === 0) return { kind: 'finish', applied: false };
  recordEnd(w, t.seq, t.at);
  w.sql.removeExecuting.run(t.seq);
  if (state === 'CANCELLED') holdKey(w, t.seq, facts, t.attempt);
  noteKey(w, facts);
  const freed = advanceTask(w, facts.groupId, facts.taskId, t.partition, t.at);
  w.facts.delete(t.seq);
  return outcomeOf(freed, oweResult(w, t.seq, facts, owed));
}

function outcomeOf(freed: Freed, owedTo: string | undefined): FinishOutcome {
  const outcome: FinishOutcome = { kind: 'finish', applied: true };
  if (freed.ready !== undefined) outcome.ready = freed.ready;
  if (freed.waitingUntil !== undefined) outcome.waitingUntil = freed.waitingUntil;
  if (owedTo !== undefined) outcome.owedTo = owedTo;
  return outcome;
}

/**
 * Puts the result of an ended instance into the feedback queue under the number `owed` (null: none). Returns the
 * receiving group.
 */
export function oweResult(w: WriterState, seq: number, facts: Facts, owed: number | null): string | undefined {
  if (owed === null) return undefined;
  w.lastOwed = owed;
  w.sql.owe.run(facts.clientId, owed, seq);
  return w.names.clientName(facts.clientId);
}

/** Whether the instance is a run for a scheduled time of a suspended schedule. */
function isSuspended(w: WriterState, { groupId, taskId: key }: Facts): boolean {
  return isRunKey(key) && !isManual(key) && w.schedules.byTask.get(groupId, storedTaskOf(key))?.active === 0;
}

function runAgain(w: WriterState, t: Finish, facts: Facts, next: NextAttempt): FinishOutcome {
  // The mark of a suspension is in the row of an attempt, so one that began despite it has none yet.
  const suspended = isSuspended(w, facts);
  if (suspended) w.schedules[next.isHandOver || t.end.outcome === 'SLEEPS' ? 'unmarkLast' : 'markLast'].run(t.seq);
  else if (next.outlivesSchedule) w.schedules.unmarkLast.run(t.seq);
  const { outcome, message, startedAt, truncated } = t.end;
  const ended = w.sql.endAttempt.run(
    startedAt,
    startedAt,
    t.at,
    outcomeCodes[outcome],
    message,
    truncated ? 1 : 0,
    endCauseCode(t.end.endCause),
    t.seq,
    t.attempt,
  );
  if (ended.changes === 0)
    return {
      kind: 'finish',
      applied: false,
      ...(w.schedules.isLastAttempt.get(t.seq, t.attempt) === 1 ? { scheduleStopped: true } : {}),
    };
  w.sql.removeExecuting.run(t.seq);
  if (next.isReturned) w.sql.removeAttempt.run(t.seq, t.attempt);
  if (next.policy !== undefined) w.sql.setPolicy.run(policyText(next.policy) || null, t.seq);
  const task = w.sql.task.get(facts.groupId, facts.taskId);
  if (task?.seq !== t.seq) throw new Error(`instance ${t.seq} executes but is not current of its task`);
  const wantedAt = outcome === 'SLEEPS' && fallAsleep(w, t.seq) ? t.at : next.dueAt;
  // Only `promote` parks a sleeper, so it must wait.
  const dueAt = suspended && outcome === 'SLEEPS' ? Math.max(wantedAt, t.at + 1) : wantedAt;
  w.sql.setCurrent.run(t.seq, dueAt, task.nextSeq, facts.groupId, facts.taskId);
  const moved: Facts = { ...facts, dueAt };
  w.facts.set(t.seq, moved);
  const attempts = next.isReturned ? t.attempt - 1 : t.attempt;
  const counts = { attempts, retryTimes: next.retryTimes, lostTimes: next.lostTimes };
  if (!next.isHandOver) {
    const freed = enqueueFreed(w, t.seq, moved, t.at, counts);
    if (dueAt > t.at && beginsBackoff(t.end)) w.sql.markBackoff.run(t.partition, dueAt, t.seq);
    const waits = outcomeOf(freed, undefined);
    return holdKeyForParts(w, t.seq, facts, t.attempt) ? { ...waits, holdsKey: true } : waits;
  }
  w.states.handOver.run(t.seq);
  w.hasStates = 1;
  putInQueue(w, t.seq, moved, 'ready', counts);
  return outcomeOf({ ready: newlyReady(w, t.seq, moved, counts) }, undefined);
}

/** Step 2: makes waiting rows ready that are due, and gives keys their turns. */
export function promote(w: WriterState, t: Promote): PromoteOutcome {
  const outcome: PromoteOutcome = { kind: 'promote', ready: [], nextDueAt: undefined };
  for (const row of w.sql.dueRows.all(t.partition, Math.min(t.now, heldUntil - 1), t.limit)) {
    const known = factsOf(w, row.seq, t.partition);
    if (known === undefined) throw new Error(`instance ${row.seq} waits but is not stored`);
    const facts: Facts = known.dueAt === row.dueAt ? known : { ...known, dueAt: row.dueAt };
    w.facts.set(row.seq, facts);
    if (row.attempts > 0 && flagsOf(w, row.seq)?.isAsleep && isSuspended(w, facts)) {
      moveWaiting(w, row.seq, facts, parkedUntil);
      continue;
    }
    w.sql.removeWaiting.run(t.partition, row.dueAt, row.seq);
    if (enqueue(w, row.seq, facts, t.now, row) === 'ready') outcome.ready.push(newlyReady(w, row.seq, facts, row));
    else (outcome.held ??= []).push(heldRun(w, row.seq, row.groupId, false));
  }
  giveTurns(w, t, outcome);
  for (const each of startsOfTurn(t, outcome.ready, (seq) => 'runState' in runStateOf(w.states.stored.get(seq))))
    if (start(w, each).started) (outcome.started ??= []).push({ seq: each.seq, fence: each.fence });
  // A start may need another turn of its key.
  const isNoted = w.notedKeys.values().some(({ partition }) => partition === t.partition);
  return { ...outcome, nextDueAt: isNoted ? 0 : (w.sql.nextDue.get({ partition: t.partition }) ?? undefined) };
}

/** Stores the first late result beside the record of its attempt. */
export function late(w: WriterState, t: Late): LateOutcome {
  const found = w.sql.seqById.get(t.id);
  const groupId = found && factsOf(w, found.seq, t.partition)?.groupId;
  if (found === undefined || groupId === undefined || groupId !== w.names.knownGroup(t.nodeGroup))
    return { kind: 'late', known: false };
  const message = policyOf(w.sql.policyOf.get(found.seq) ?? null).erased ? '' : t.message;
  const record = { outcome: outcomeCodes[t.outcome], message, seq: found.seq, attempt: t.attempt };
  const kept = w.sql.lateOnAttempt.run(record).changes + w.sql.lateOnEnd.run(record).changes;
  return { kind: 'late', known: kept > 0 || w.sql.knowsAttempt.get({ seq: found.seq, attempt: t.attempt }) === 1 };
}
