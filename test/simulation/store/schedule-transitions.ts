import {
  type Alter,
  type AlterOutcome,
  type Enroll,
  type EnrollOutcome,
  type Fire,
  type FireOutcome,
  type FireRun,
  heldUntil,
  type PassedTime,
  pastPeriodsMs,
  type Release,
  type ReleaseOutcome,
} from '../../../services/job-tracker/store/schedule-store.ts';
import { firstState } from './run-states.ts';
import type { Cancel, CancelOutcome, RefusedOutcome } from '../../../services/job-tracker/store/transitions.ts';
import { newSeries, oneTime, replacedSeries } from '../../../services/job-tracker/store/ran-record.ts';
import { isGuarded, type TaskKey } from '../../../services/job-tracker/store/task-key.ts';
import { isId } from '../../../shared/ids.ts';
import { enqueue, enqueueFreed, keep, noteKey, sameJob } from './changes.ts';
import { areTooMany, runsOf, stopRuns } from './end-runs.ts';
import { type Row, type StoredSchedule, type Tables, taskKey } from './rows.ts';
import { parkedUntil } from '../../../services/job-tracker/store/run-state-store.ts';

const maxTimes = 1_001;

export function enroll(tables: Tables, t: Enroll): EnrollOutcome {
  const known = tables.answered(t.id);
  if (known !== undefined)
    return sameJob(known.job, t.job)
      ? { kind: 'enroll', result: 'again', first: known.first, existingId: known.existingId }
      : { kind: 'enroll', result: 'conflict' };
  if (tables.isForgotten(t.id)) return { kind: 'enroll', result: 'forgotten' };
  if (!isId(t.id) || !Number.isInteger(t.priority) || !Number.isInteger(t.nextAt ?? 0))
    return { kind: 'enroll', result: 'refused', message: 'not a schedule' };
  if (!tables.groups.has(t.nodeGroup)) tables.groups.set(t.nodeGroup, { partition: t.partition, limits: undefined });
  const oneShot = tables.tasks.get(taskKey(t));
  const schedule = tables.schedules.get(taskKey(t));
  const existingId = (oneShot?.line.at(-1) ?? oneShot?.current ?? schedule)?.id;
  if (existingId === undefined) {
    const [deleted] = tables.definitions.get(taskKey(t)) ?? [];
    const version = 1 + (deleted?.version ?? Number(runsOf(tables, t).some(({ key }) => !isGuarded(key))));
    const row = newSchedule(++tables.lastSched, version, t);
    tables.schedules.set(taskKey(t), row);
    return { kind: 'enroll', result: 'accepted', sched: row.sched, version: row.version };
  }
  if (schedule === undefined || !t.replaceOnExist || (t.fromFailStore === true && t.id < existingId)) {
    if (t.clientId) tables.past.set(t.id, { first: 'duplicate', existingId, job: t.job });
    return { kind: 'enroll', result: 'duplicate', existingId };
  }
  if (schedule.state === 'ACTIVE' && schedule.nextAt !== undefined && schedule.nextAt <= t.createdAt)
    return { kind: 'enroll', result: 'owes' };
  tables.past.set(schedule.id, { ...schedule, endedAt: t.createdAt });
  keepDefinition(tables, schedule, t);
  const row = {
    ...newSchedule(schedule.sched, schedule.version + 1, t),
    first: 'replaced',
    existingId,
    periods: schedule.periods,
    ...replacedSeries(schedule, t),
    ...(schedule.manualRuns && { manualRuns: schedule.manualRuns, lastManualAt: schedule.lastManualAt }),
  } as const;
  tables.schedules.set(taskKey(t), row);
  if (!t.suspended) letGoOn(tables, t, t.createdAt);
  return {
    kind: 'enroll',
    result: 'replaced',
    sched: row.sched,
    version: row.version,
    existingId,
    lastAt: row.lastAt,
    ...(row.ran === undefined ? {} : { ran: row.ran }),
  };
}

function letGoOn(tables: Tables, t: Enroll | Alter, at: number): void {
  for (const row of runsOf(tables, t)) {
    row.last = false;
    if (row.dueAt === parkedUntil) noteKey(tables, Object.assign(row, { dueAt: at }));
  }
}

/** Keeps what was replaced, unless nothing but its id has changed. */
function keepDefinition(tables: Tables, { id, version, createdAt, job }: StoredSchedule, t: Enroll): void {
  const [before, after] = [job.toString('hex'), t.job.toString('hex')];
  const without = (text: string, of: string): string => text.replaceAll(Buffer.from(of).toString('hex'), '');
  if (without(before, id) === without(after, t.id)) return;
  const kept = tables.definitions.get(taskKey(t)) ?? [];
  tables.definitions.set(taskKey(t), [{ version, id, createdAt, job, deletedAt: 0 }, ...kept].slice(0, 30));
}

function newSchedule(sched: number, version: number, t: Enroll): StoredSchedule {
  const {
    partition,
    id,
    nodeGroup,
    taskId,
    type,
    priority,
    needFeedback,
    submitNodeGroup,
    policy,
    plan,
    nextAt,
    createdAt,
    job,
  } = t;
  return {
    sched,
    version,
    partition,
    id,
    nodeGroup,
    taskId,
    type,
    priority,
    needFeedback,
    submitNodeGroup,
    policy,
    plan,
    nextAt,
    createdAt,
    job,
    state: t.suspended ? 'SUSPENDED' : 'ACTIVE',
    fires: 0,
    lastAt: undefined,
    updatedAt: createdAt,
    first: 'accepted',
    existingId: '',
  };
}

/** Applies a fire completely or not at all. */
export function fire(tables: Tables, t: Fire): FireOutcome | RefusedOutcome {
  const schedule = [...tables.schedules.values()].find(
    ({ sched, partition }) => sched === t.sched && partition === t.partition,
  );
  const no: FireOutcome = { kind: 'fire', applied: false, again: false, runs: [] };
  if (schedule === undefined || schedule.version !== t.version) return no;
  if (t.from !== undefined && (schedule.state !== 'ACTIVE' || schedule.nextAt !== t.from)) return no;
  if (t.periods !== undefined && schedule.periods !== t.periods.from) return no;
  const times = [...t.runs, ...t.passed];
  const taken = times.find(({ id }) => tables.answered(id) !== undefined);
  if (taken !== undefined && t.from === undefined) return { ...no, again: true };
  if (t.from === undefined && times.some(({ id }) => tables.isForgotten(id))) return { ...no, forgotten: true };
  const bad = times.find(({ id }) => !isId(id));
  const living = t.runs.find((each) => tables.tasks.has(taskKey({ nodeGroup: t.nodeGroup, taskId: each.taskKey })));
  if (times.length > maxTimes || taken !== undefined || bad !== undefined || living !== undefined)
    return { kind: 'refused', message: `the fire of ${schedule.taskId} cannot be stored` };
  const made = t.runs.map((run) => makeRun(tables, schedule, t, run));
  for (const each of t.passed) pass(tables, schedule, t, each);
  if (t.from !== undefined) schedule.nextAt = t.nextAt;
  if (t.record !== undefined) Object.assign(schedule, { ...t.record, movedAt: t.at });
  if (t.periods !== undefined) schedule.periods = t.periods.to;
  if (t.over) retire(tables, schedule, t.at);
  return { kind: 'fire', applied: true, again: false, runs: made };
}

function makeRun(
  tables: Tables,
  schedule: StoredSchedule,
  { at, from }: Fire,
  run: FireRun,
): FireOutcome['runs'][number] {
  const row = newRun(tables, { ...schedule, policy: run.policy ?? schedule.policy }, at, run, run.job ?? schedule.job);
  row.kept = firstState(tables, run.runState);
  keep(tables, row);
  tables.tasks.set(taskKey({ nodeGroup: row.nodeGroup, taskId: row.key }), { current: row, line: [] });
  if (from === undefined) Object.assign(schedule, { manualRuns: (schedule.manualRuns ?? 0) + 1, lastManualAt: at });
  if (run.counts && from !== undefined)
    Object.assign(schedule, {
      fires: schedule.fires + 1,
      lastAt: Math.max(run.scheduledAt, schedule.lastAt ?? run.scheduledAt),
    });
  if (run.held) {
    Object.assign(row, { state: 'WAITING', dueAt: heldUntil });
    return { seq: row.seq, placement: 'waiting' };
  }
  if (run.start === undefined) return { seq: row.seq, placement: enqueue(tables, row, row.dueAt) };
  Object.assign(row, {
    state: 'EXECUTING',
    attempts: 1,
    assignedAt: at,
    fence: run.start.fence,
    worker: run.start.worker,
  });
  return { seq: row.seq, placement: 'started' };
}

/** Stores a scheduled time that does not run. It has ended from the beginning, and nobody gets its result. */
function pass(tables: Tables, schedule: StoredSchedule, { at }: Fire, { state, message, ...time }: PassedTime): void {
  const row = {
    ...newRun(tables, schedule, at, time, time.job ?? Buffer.alloc(0)),
    owes: undefined,
    state,
    message,
    endedAt: at,
  };
  keep(tables, row);
  tables.live.delete(row.seq);
}

function newRun(
  tables: Tables,
  schedule: StoredSchedule,
  at: number,
  { id, taskKey: key, scheduledAt }: { id: string; taskKey: TaskKey; scheduledAt: number },
  job: Buffer,
): Row {
  const { partition, nodeGroup, taskId, type, priority, policy, needFeedback, submitNodeGroup } = schedule;
  return {
    seq: tables.lastSeq + 1,
    id,
    partition,
    nodeGroup,
    taskId,
    key,
    scheduledAt,
    type,
    priority,
    createdAt: at,
    policy,
    job,
    dueAt: scheduledAt,
    owes: needFeedback ? submitNodeGroup : undefined,
    first: 'accepted',
    existingId: '',
    state: 'WAITING',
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

function deleteSchedule(tables: Tables, schedule: StoredSchedule, deletedAt: number): void {
  const { version, id, createdAt, job } = schedule;
  const kept = tables.definitions.get(taskKey(schedule)) ?? [];
  retire(tables, schedule, deletedAt);
  tables.definitions.set(taskKey(schedule), [{ version, id, createdAt, job, deletedAt }, ...kept].slice(0, 30));
}

function retire(tables: Tables, schedule: StoredSchedule, endedAt: number): void {
  tables.schedules.delete(taskKey(schedule));
  tables.definitions.delete(taskKey(schedule));
  const { nodeGroup, taskId, periods } = schedule;
  const lastRuns = tables.lastRuns.get(schedule.sched);
  tables.lastRuns.delete(schedule.sched);
  if (periods !== undefined)
    tables.pastPeriods.set(taskKey(schedule), { nodeGroup, taskId, endedAt, periods, lastRuns, mayHaveRuns: true });
  for (const [key, past] of tables.pastPeriods)
    if (past.nodeGroup === nodeGroup && past.endedAt < endedAt - pastPeriodsMs) tables.pastPeriods.delete(key);
  tables.past.set(schedule.id, { ...schedule, endedAt });
}

export function alter(tables: Tables, t: Alter): AlterOutcome {
  const found = tables.schedules.get(taskKey(t));
  const schedule = found?.partition === t.partition ? found : undefined;
  const outcome: AlterOutcome = { kind: 'alter', result: 'unknown', sched: 0, version: 0, cancelled: [], running: [] };
  if (schedule === undefined) return outcome;
  Object.assign(outcome, { sched: schedule.sched, version: schedule.version });
  const needsVersion = t.change === 'resume' || t.change === 'next' || t.version !== undefined;
  if (needsVersion && t.version !== schedule.version) return { ...outcome, result: 'stale' };
  const stands = {
    suspend: schedule.state === 'SUSPENDED',
    resume: schedule.state === 'ACTIVE',
    next: schedule.state === 'SUSPENDED' || schedule.nextAt !== undefined,
    delete: false,
  };
  if (stands[t.change]) return { ...outcome, result: 'unchanged' };
  const by = t.change === 'suspend' || t.change === 'delete' ? t.change : undefined;
  if (by !== undefined && areTooMany(tables, t)) return { ...outcome, result: 'many' };
  const state = t.change === 'suspend' ? 'SUSPENDED' : 'ACTIVE';
  if (t.change === 'delete') deleteSchedule(tables, schedule, t.at);
  else
    Object.assign(schedule, {
      state,
      version: schedule.version + 1,
      nextAt: t.change === 'suspend' ? undefined : t.nextAt,
      updatedAt: t.at,
    });
  Object.assign(outcome, { result: 'done', version: schedule.version });
  if (t.change === 'next' && t.nextAt !== undefined) schedule.ran = oneTime(t.nextAt);
  if (t.change === 'resume') {
    Object.assign(schedule, newSeries(schedule, t.at));
    letGoOn(tables, t, t.at);
  }
  return by === undefined ? outcome : { ...outcome, ...stopRuns(tables, { ...t, by }) };
}

/** Adds the schedule of the task and all its runs to a cancel by task. */
export function cancelSchedule(tables: Tables, t: Cancel & { taskId: string }, outcome: CancelOutcome): CancelOutcome {
  const schedule = tables.schedules.get(taskKey(t));
  if (schedule !== undefined) deleteSchedule(tables, schedule, t.at);
  const { cancelled, running, left } = stopRuns(tables, { ...t, by: 'cancel' });
  outcome.cancelled.push(...cancelled);
  outcome.cancelling.push(...running);
  return { ...outcome, ...(left ? { left } : {}), ...(schedule === undefined ? {} : { schedule: schedule.id }) };
}

export function release(tables: Tables, t: Release): ReleaseOutcome {
  const row = tables.of(t.partition, t.seq);
  if (row?.state !== 'WAITING' || row.dueAt !== heldUntil) return { kind: 'release', ready: undefined };
  row.dueAt = row.scheduledAt;
  return { kind: 'release', ready: undefined, ...enqueueFreed(tables, row, row.dueAt) };
}
