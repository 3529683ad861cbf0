import { typeClash } from '../../../services/job-tracker/store/common/type-clash.ts';
import type {
  Admit,
  AdmitOutcome,
  Cancel,
  CancelOutcome,
  Finish,
  FinishOutcome,
  Late,
  LateOutcome,
  Outcome,
  Placement,
  Promote,
  PromoteOutcome,
  Reassign,
  ReassignOutcome,
  Start,
  StartOutcome,
  Transition,
} from '../../../services/job-tracker/store/transitions.ts';
import { isPartKey, taskIdOf } from '../../../services/job-tracker/store/task-key.ts';
import { isId } from '../../../shared/ids.ts';
import {
  advance,
  cancelIdle,
  end,
  enqueue,
  enqueueFreed,
  isSuspended,
  keep,
  keepsPlace,
  noteKey,
  placementOf,
  runs,
  sameJob,
} from './changes.ts';
import { areTooMany, endRuns } from './end-runs.ts';
import { freeKey, giveTurns, holdKeyForParts, hurry, limitKey, mayStartInAdmit, rest, startInKey } from './keys.ts';
import { attemptOf, newlyReady, type Row, type Tables, taskKey } from './rows.ts';
import { withRequest } from './requests.ts';
import { keptStateOf, passMessages, save, see, sendMessage, signal, firstState } from './run-states.ts';
import { alter, cancelSchedule, enroll, fire, release } from './schedule-transitions.ts';
import { parkedUntil } from '../../../services/job-tracker/store/run-state-store.ts';
import { erasedJob, isErasedJob } from '../../../services/job-tracker/store/common/erased-job.ts';

/** Applies one change in the simplest possible way. */
export function applyTransition(tables: Tables, t: Transition): Outcome {
  switch (t.kind) {
    case 'admit':
      return withRequest(tables, t, () => admit(tables, t));
    case 'start':
      return start(tables, t);
    case 'reassign':
      return reassign(tables, t);
    case 'finish':
      return finish(tables, t);
    case 'cancel':
      return withSkippedHandlers(tables, t, cancel(tables, t));
    case 'promote':
      return promote(tables, t);
    case 'late':
      return late(tables, t);
    case 'limit':
      tables.groups.set(t.nodeGroup, {
        partition: t.partition,
        limits: Object.values(t.limits).some((value) => value !== undefined) ? t.limits : undefined,
      });
      return { kind: 'limit' };
    case 'enroll':
      return withRequest(tables, t, () => enroll(tables, t));
    case 'fire':
      return fire(tables, t);
    case 'alter':
      return alter(tables, t);
    case 'endRuns':
      return endRuns(tables, t);
    case 'release':
      return release(tables, t);
    case 'limitKey':
      return limitKey(tables, t);
    case 'rest':
      return rest(tables, t);
    case 'freeKey':
      return freeKey(tables, t);
    case 'hurry':
      return hurry(tables, t);
    case 'message':
      return sendMessage(tables, t);
    case 'passMessages':
      return passMessages(tables, t);
    case 'see':
      return see(tables, t);
    case 'save':
      return save(tables, t);
    case 'signal':
      return signal(tables, t);
  }
}

function admit(tables: Tables, t: Admit): AdmitOutcome {
  const known = tables.answered(t.id);
  if (known !== undefined) {
    if (isErasedJob(known.job) ? !known.job.equals(erasedJob(t.job)) : !sameJob(known.job, t.job))
      return { kind: 'admit', result: 'conflict' };
    return { kind: 'admit', result: 'again', first: known.first, existingId: known.existingId };
  }
  if (!isPartKey(t.taskId) && tables.isForgotten(t.id)) return { kind: 'admit', result: 'forgotten' };
  if (!isId(t.id) || !Number.isInteger(t.priority) || !Number.isInteger(t.dueAt))
    return { kind: 'admit', result: 'refused', message: 'not a job' };
  if (!tables.groups.has(t.nodeGroup)) tables.groups.set(t.nodeGroup, { partition: t.partition, limits: undefined });
  const task = tables.tasks.get(taskKey(t));
  const row = newRow(tables.lastSeq + 1, t);
  row.kept = firstState(tables, t.runState);
  const schedule = tables.schedules.get(taskKey(t));
  if (schedule !== undefined && t.sameTypeOnly && schedule.type !== t.type) return typeClash(t, schedule);
  if (schedule !== undefined) return ignore(tables, t, row, schedule.id);
  if (task === undefined) {
    keep(tables, row);
    tables.tasks.set(taskKey(t), { current: row, line: [] });
    return { kind: 'admit', result: 'accepted', seq: row.seq, placement: place(tables, row, t) };
  }
  if (t.waitsInLine || (task.line.length === 0 && keepsPlace(task.current) && !t.ignoreOnExist)) {
    keep(tables, row);
    task.line.push(row);
    return { kind: 'admit', result: 'accepted', seq: row.seq, placement: 'blocked' };
  }
  const existing = task.line.at(-1) ?? task.current;
  if (t.sameTypeOnly && existing.type !== t.type) return typeClash(t, existing);
  // A job from a FailStore comes late, so it does not replace a later submission.
  const replaces = t.replaceOnExist && !t.ignoreOnExist && !(t.fromFailStore === true && t.id < existing.id);
  const startBy = existing.scheduledAt + (existing.policy.startWithinMs ?? Infinity);
  if (!replaces && (existing.attempts > 0 || t.createdAt <= startBy)) return ignore(tables, t, row, existing.id);
  keep(tables, row);
  Object.assign(row, { first: 'replaced', existingId: existing.id });
  const existingPlacement = placementOf(existing);
  end(tables, existing, 'REPLACED', t.createdAt, `replaced by ${t.id}`);
  const outcome = {
    kind: 'admit',
    result: 'replaced',
    seq: row.seq,
    existingId: existing.id,
    existingSeq: existing.seq,
    existingPlacement,
    ...limitDebounce(row, existing),
  } as const;
  if (existing !== task.current) {
    task.line = task.line.with(-1, row);
    return { ...outcome, placement: 'blocked' };
  }
  task.current = row;
  return { ...outcome, placement: place(tables, row, t) };
}

function limitDebounce(row: Row, replaced: Row): { dueAt?: number } {
  const { maxDebounceMs } = row.policy;
  if (maxDebounceMs === undefined || replaced.attempts > 0) return {};
  const dueBy = replaced.kept?.dueBy ?? replaced.createdAt + maxDebounceMs;
  row.kept = { ...row.kept, dueBy };
  if (row.dueAt <= dueBy) return {};
  Object.assign(row, { dueAt: dueBy, scheduledAt: dueBy });
  return { dueAt: dueBy };
}

function newRow(seq: number, t: Admit): Row {
  const { id, partition, nodeGroup, taskId, type, priority, createdAt, policy, job, dueAt } = t;
  return {
    seq,
    id,
    partition,
    nodeGroup,
    taskId: taskIdOf(taskId),
    key: taskId,
    scheduledAt: dueAt,
    type,
    priority,
    createdAt,
    policy,
    job,
    dueAt,
    owes: t.needFeedback ? t.submitNodeGroup : undefined,
    first: 'accepted',
    existingId: '',
    state: 'BLOCKED',
    last: false,
    endedAt: 0,
    attempts: 0,
    retryTimes: 0,
    lostTimes: 0,
    fence: 0,
    worker: { nodeId: '', incarnation: '' },
    assignedAt: 0,
    records: [],
    message: '',
    outcome: undefined,
  };
}

/** Ignores a duplicate. Its id stays if the client made it, because only then it can be repeated. */
function ignore(tables: Tables, t: Admit, row: Row, existingId: string): AdmitOutcome {
  if (t.clientId) {
    keep(tables, row);
    tables.live.delete(row.seq);
    Object.assign(row, { state: 'IGNORED', first: 'duplicate', existingId, endedAt: t.createdAt });
  }
  return { kind: 'admit', result: 'duplicate', existingId };
}

function place(tables: Tables, row: Row, t: Admit): Placement {
  if (t.start === undefined || row.dueAt > t.createdAt || !mayStartInAdmit(tables, row, t.createdAt))
    return enqueue(tables, row, t.createdAt);
  Object.assign(row, {
    state: 'EXECUTING',
    attempts: 1,
    assignedAt: t.createdAt,
    fence: t.start.fence,
    worker: t.start.worker,
    isAhead: t.start.isAhead,
  });
  return 'started';
}

function start(tables: Tables, t: Start): StartOutcome {
  const row = tables.of(t.partition, t.seq);
  if (row?.state !== 'READY' || row.attempts !== t.attempt - 1) return { kind: 'start', started: false };
  Object.assign(row, { state: 'EXECUTING', attempts: t.attempt, fence: t.fence, worker: t.worker, assignedAt: t.at });
  row.isAhead = t.isAhead;
  if (t.policy) Object.assign(row, { policy: t.policy });
  if (!row.kept?.isHandedOver) startInKey(tables, row, t.at);
  row.kept &&= { ...row.kept, lastSave: 0, hasUnseen: false, isAsleep: false, isHandedOver: false };
  return { kind: 'start', started: true, job: t.wantJob ? row.job : undefined, ...keptStateOf(row) };
}

function reassign(tables: Tables, t: Reassign): ReassignOutcome {
  const row = tables.of(t.partition, t.seq);
  if (row === undefined || !runs(row) || row.attempts !== t.attempt) return { kind: 'reassign', applied: false };
  Object.assign(row, { worker: t.worker, assignedAt: t.at });
  return { kind: 'reassign', applied: true, job: row.job, ...keptStateOf(row) };
}

function finish(tables: Tables, t: Finish): FinishOutcome {
  const row = tables.of(t.partition, t.seq);
  if (row === undefined || !runs(row) || row.attempts !== t.attempt) return { kind: 'finish', applied: false };
  // An instance that is being cancelled does not run again. Its owner decides again.
  if ('dueAt' in t.next && row.state === 'CANCELLING') return { kind: 'finish', applied: false };
  const suspended = isSuspended(tables, row);
  if (
    'dueAt' in t.next &&
    (suspended ? !t.next.isHandOver && t.end.outcome !== 'SLEEPS' : row.last && !t.next.outlivesSchedule)
  )
    return { kind: 'finish', applied: false, scheduleStopped: true };
  const { outcome, message, endCause, truncated, startedAt } = t.end;
  if ('dueAt' in t.next && t.next.isReturned) takeBack(row);
  else {
    if (row.isAhead) row.assignedAt = Math.max(row.assignedAt, startedAt);
    row.records.push({ ...attemptOf(row), startedAt, endedAt: t.at, outcome, message, endCause, truncated });
    Object.assign(row, { endCause, message });
  }
  if ('dueAt' in t.next) {
    const { dueAt, retryTimes, lostTimes } = t.next;
    Object.assign(row, { dueAt, retryTimes, lostTimes, last: false });
    if (t.next.policy) Object.assign(row, { policy: t.next.policy });
    if (t.next.isHandOver) row.kept = { ...row.kept, isHandedOver: true };
    if (outcome === 'SLEEPS') row.kept = { ...row.kept, isAsleep: true };
    if (outcome === 'SLEEPS' && row.kept?.hasUnseen) row.dueAt = t.at;
    if (outcome === 'SLEEPS' && suspended) row.dueAt = Math.max(row.dueAt, t.at + 1);
    return { kind: 'finish', applied: true, ...enqueueFreed(tables, row, t.at), ...holdKeyForParts(tables, row) };
  }
  if (outcome === 'LOST') row.lostTimes++;
  row.outcome = outcome;
  row.lines = t.end.lines;
  const owedTo = end(tables, row, t.next.state, t.at, message);
  return { kind: 'finish', applied: true, ...advance(tables, row, t.at), ...(owedTo === undefined ? {} : { owedTo }) };
}

/** Undoes the start of the current attempt. */
function takeBack(row: Row): void {
  const { worker: nodeId = '', incarnation = '', fence = 0, assignedAt = 0 } = row.records.at(-1) ?? {};
  Object.assign(row, { attempts: row.attempts - 1, worker: { nodeId, incarnation }, fence, assignedAt });
}

function withSkippedHandlers(tables: Tables, t: Cancel, outcome: CancelOutcome): CancelOutcome {
  for (const { id } of t.skipsHandlers ? [...outcome.cancelled, ...outcome.cancelling] : [])
    (tables.byId.get(id) as Row).skipsHandlers = true;
  return outcome;
}

function cancel(tables: Tables, t: Cancel): CancelOutcome {
  const outcome: CancelOutcome = { kind: 'cancel', cancelled: [], cancelling: [], ended: [] };
  const named = t.id === undefined ? undefined : tables.byId.get(t.id);
  if (
    t.id !== undefined &&
    (named?.nodeGroup !== t.nodeGroup || named.partition !== t.partition || named.state === 'IGNORED')
  )
    return outcome;
  if (named !== undefined && !tables.live.has(named.seq)) return { ...outcome, ended: [named.id] };
  if (named !== undefined) return cancelTask(tables, t, named, outcome);
  const byTask = { ...t, taskId: t.taskId ?? '' };
  if (areTooMany(tables, byTask)) return { ...outcome, many: true };
  return cancelSchedule(tables, byTask, cancelTask(tables, t, undefined, outcome));
}

/** Cancels the live instances of one task key, or only the named one. */
function cancelTask(tables: Tables, t: Cancel, named: Row | undefined, outcome: CancelOutcome): CancelOutcome {
  const task = tables.tasks.get(taskKey({ nodeGroup: t.nodeGroup, taskId: named?.key ?? t.taskId ?? '' }));
  if (task === undefined) return outcome;
  for (const row of task.line.filter((each) => named === undefined || named === each)) {
    outcome.cancelled.push(cancelIdle(tables, row, t.at, t.as));
    task.line = task.line.filter((each) => each !== row);
    if (named !== undefined) return outcome;
  }
  const { current } = task;
  if (!runs(current)) {
    outcome.cancelled.push(cancelIdle(tables, current, t.at, t.as));
    return { ...outcome, ...advance(tables, current, t.at) };
  }
  if (t.as !== undefined) return outcome;
  current.state = 'CANCELLING';
  outcome.cancelling.push({ id: current.id, seq: current.seq, attempt: current.attempts });
  return outcome;
}

function promote(tables: Tables, t: Promote): PromoteOutcome {
  const due = tables.waiting(t.partition).filter((row) => row.dueAt <= t.now);
  const outcome: PromoteOutcome = { kind: 'promote', ready: [], nextDueAt: undefined };
  for (const row of due.slice(0, t.limit)) {
    if (row.kept?.isAsleep && isSuspended(tables, row)) noteKey(tables, Object.assign(row, { dueAt: parkedUntil }));
    else if (enqueue(tables, row, t.now) === 'ready') outcome.ready.push(newlyReady(row));
    else (outcome.held ??= []).push({ nodeGroup: row.nodeGroup, id: row.id, seq: row.seq, wasReady: false });
  }
  giveTurns(tables, t, outcome);
  return { ...outcome, nextDueAt: tables.nextDue(t.partition) };
}

function late(tables: Tables, t: Late): LateOutcome {
  const row = tables.byId.get(t.id);
  if (row === undefined || row.partition !== t.partition || row.nodeGroup !== t.nodeGroup)
    return { kind: 'late', known: false };
  const record = row.records.find(({ attempt }) => attempt === t.attempt);
  if (record !== undefined && record.lateOutcome === undefined && record.outcome !== t.outcome)
    Object.assign(record, { lateOutcome: t.outcome, lateMessage: row.policy.erased ? '' : t.message });
  return { kind: 'late', known: t.attempt > 0 && t.attempt <= row.attempts };
}
