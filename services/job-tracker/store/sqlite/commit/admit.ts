import { idToBytes } from '../../../../../shared/ids.ts';
import type { Admit, AdmitOutcome, Placement } from '../../transitions.ts';
import { isPartKey } from '../../task-key.ts';
import { stateCodes } from '../../common/codes.ts';
import { policyOf, policyText } from '../../common/policy-text.ts';
import { storedTypeClash } from '../../common/type-clash.ts';
import { endWaiting } from './ended-row.ts';
import type { Facts } from './facts-cache.ts';
import { KeyStarts, startNewInKey } from './key-starts.ts';
import { answerAgain, answers, forget, ignore, isForgotten, storedId } from './known-ids.ts';
import { scheduleOf } from './live-schedules.ts';
import { countsOf, leaveQueue } from './queued.ts';
import type { TaskRow } from './writer-sql.ts';
import { enqueue, factsOf, flagsOf, noCounts, type WriterState } from './writer-state.ts';
import { addState } from './run-states.ts';

/**
 * Accepts a job (step 1). A known id gets its first answer again. A task has at most one current instance,
 * and none beside a live schedule.
 */
export function admit(w: WriterState, t: Admit): AdmitOutcome {
  const outcome = addRun(w, t);
  if ('seq' in outcome) addState(w, outcome.seq, t.runState);
  return outcome;
}

function addRun(w: WriterState, t: Admit): AdmitOutcome {
  if (isForgottenJob(w, t)) return { kind: 'admit', result: 'forgotten' };
  const facts = factsOfAdmit(w, t);
  const { groupId, clientId } = facts;
  const seq = w.lastSeq + 1;
  const policy = policyText(t.policy);
  const added = w.sql.addInstance.run(
    seq,
    t.id,
    groupId,
    t.taskId,
    t.type,
    t.priority,
    t.dueAt,
    t.createdAt,
    clientId === 0 ? null : clientId,
    policy === '' ? null : policy,
    t.job,
  );
  if (added.changes === 0) return { kind: 'admit', ...answerAgain(w, t) };
  w.lastSeq = seq;
  const schedule = scheduleOf(w, groupId, t.taskId);
  if (schedule !== undefined)
    return refusedForType(w, t, seq, schedule.seq) ?? duplicate(w, t, seq, storedId(w, schedule.seq));
  w.facts.set(seq, facts);
  if (w.sql.addTask.run(groupId, t.taskId, seq, t.dueAt).changes > 0) {
    return { kind: 'admit', result: 'accepted', seq, placement: place(w, t, seq, facts) };
  }
  const task = w.sql.task.get(groupId, t.taskId);
  if (task === undefined) throw new Error(`task ${t.taskId} conflicts but is not stored`);
  return admitBeside(w, t, seq, facts, task);
}

/** Whether the job may have been stored and deleted. A run keeps its parts, so an unknown part is new. */
export function isForgottenJob(w: WriterState, t: Admit): boolean {
  return !isPartKey(t.taskId) && isForgotten(w, t.id);
}

/** Returns the facts of a new instance, and stores the names of its groups. */
export function factsOfAdmit(w: WriterState, t: Admit): Facts {
  return {
    partition: t.partition,
    groupId: w.names.group(t.nodeGroup, t.partition),
    taskId: t.taskId,
    priority: t.priority,
    dueAt: t.dueAt,
    clientId: t.needFeedback ? w.names.client(t.submitNodeGroup) : 0,
    limitKey: t.policy.limitKey,
  };
}

const replacedBy = (t: Admit) => ({
  state: stateCodes.REPLACED,
  at: t.createdAt,
  message: `replaced by ${t.id}`,
  owed: null,
});

/** Accepts a job whose task has a current instance. */
function admitBeside(w: WriterState, t: Admit, seq: number, facts: Facts, task: TaskRow): AdmitOutcome {
  const isRunning = w.sql.executing.get(task.seq) !== undefined || flagsOf(w, task.seq)?.isHandedOver;
  if (t.waitsInLine || (task.nextSeq === null && isRunning && !t.ignoreOnExist)) {
    if (task.nextSeq !== null) w.sql.addToLine.run(facts.groupId, t.taskId, task.nextSeq);
    w.sql.setNext.run(seq, facts.groupId, t.taskId);
    return { kind: 'admit', result: 'accepted', seq, placement: 'blocked' };
  }
  const existing = task.nextSeq ?? task.seq;
  const refused = refusedForType(w, t, seq, existing);
  if (refused !== undefined) return refused;
  const existingId = storedId(w, existing);
  // A job from a FailStore comes late, so it does not replace a later submission.
  const replaces = t.replaceOnExist && !t.ignoreOnExist && !(t.fromFailStore && t.id < existingId);
  if (!replaces && !isTooLate(w, existing, t.createdAt)) return duplicate(w, t, seq, existingId);
  w.sql.answered.run(answers.replaced, idToBytes(existingId), seq);
  const earlier = limitDebounce(w, t, seq, existing);
  const moved = { ...facts, ...earlier };
  w.facts.set(seq, moved);
  if (task.nextSeq !== null) {
    endWaiting(w, existing, { ...replacedBy(t), ...noCounts });
    w.facts.delete(existing);
    w.sql.setNext.run(seq, facts.groupId, t.taskId);
    return {
      kind: 'admit',
      result: 'replaced',
      seq,
      placement: 'blocked',
      existingId,
      existingSeq: existing,
      existingPlacement: 'blocked',
      ...earlier,
    };
  }
  return { ...replaceCurrent(w, { ...t, ...earlier }, seq, moved, task, existingId), ...earlier };
}

/** Whether an instance without an attempt has passed its `start_within`. It will never do the work of a duplicate. */
function isTooLate(w: WriterState, seq: number, now: number): boolean {
  const { startWithinMs } = policyOf(w.sql.policyOf.get(seq) ?? null);
  if (startWithinMs === undefined || now <= (w.sql.scheduledAt.get(seq) ?? now) + startWithinMs) return false;
  return w.sql.executing.get(seq) === undefined && !w.sql.knowsAttempt.get({ seq, attempt: 1 });
}

/** Passes the longest wait of a replaced instance on to the new one. Returns the due time if that becomes earlier. */
function limitDebounce(w: WriterState, t: Admit, seq: number, replaced: number): { dueAt?: number } {
  const { maxDebounceMs } = t.policy;
  if (maxDebounceMs === undefined || w.sql.knowsAttempt.get({ seq: replaced, attempt: 1 })) return {};
  const dueBy = flagsOf(w, replaced)?.dueBy ?? (w.schedules.createdAt.get(replaced) ?? 0) + maxDebounceMs;
  w.states.setDueBy.run(seq, dueBy);
  w.hasStates = 1;
  if (t.dueAt <= dueBy) return {};
  w.sql.setDue.run(dueBy, seq);
  return { dueAt: dueBy };
}

function replaceCurrent(
  w: WriterState,
  t: Admit,
  seq: number,
  facts: Facts,
  task: TaskRow,
  existingId: string,
): AdmitOutcome {
  const old = factsOf(w, task.seq, t.partition);
  if (old === undefined) throw new Error(`instance ${task.seq} is current but not stored in partition ${t.partition}`);
  const where = { ...old, dueAt: task.dueAt };
  const counts = countsOf(w, task.seq, where);
  const existingPlacement = leaveQueue(w, task.seq, where);
  endWaiting(w, task.seq, { ...replacedBy(t), ...counts });
  w.facts.delete(task.seq);
  w.sql.setCurrent.run(seq, t.dueAt, null, facts.groupId, t.taskId);
  const placement = place(w, t, seq, facts);
  return { kind: 'admit', result: 'replaced', seq, placement, existingId, existingSeq: task.seq, existingPlacement };
}

/** Puts a new current instance into its queue, or starts it if a slot is reserved and its key allows it. */
function place(w: WriterState, t: Admit, seq: number, facts: Facts): Placement {
  if (t.start === undefined || t.dueAt > t.createdAt) return enqueue(w, seq, facts, t.createdAt, noCounts);
  if (facts.limitKey !== undefined && !new KeyStarts(w).allows(t, facts))
    return enqueue(w, seq, facts, t.createdAt, noCounts);
  w.sql.addExecuting.run(
    seq,
    t.start.fence,
    w.names.worker(t.start.worker, t.createdAt),
    t.createdAt,
    t.start.isAhead ? 1 : 0,
  );
  startNewInKey(w, facts);
  return 'started';
}

function refusedForType(w: WriterState, t: Admit, seq: number, existing: number): AdmitOutcome | undefined {
  const type = t.sameTypeOnly && w.sql.typeOf.get(existing);
  if (type === undefined || type === t.type) return undefined;
  w.facts.delete(seq);
  forget(w, seq);
  return storedTypeClash(t, { id: storedId(w, existing), type });
}

function duplicate(w: WriterState, t: Admit, seq: number, existingId: string): AdmitOutcome {
  w.facts.delete(seq);
  ignore(w, t, seq, existingId);
  return { kind: 'admit', result: 'duplicate', existingId };
}
