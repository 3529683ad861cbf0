import { type Fire, type FireOutcome, type FireRun, heldUntil, type PassedTime } from '../../schedule-store.ts';
import { stateCodes } from '../../common/codes.ts';
import { policyOf, policyText } from '../../common/policy-text.ts';
import { endWaiting } from './ended-row.ts';
import type { Facts } from './facts-cache.ts';
import { isForgotten } from './known-ids.ts';
import { endSchedule } from './live-schedules.ts';
import type { LiveSchedule } from './schedule-sql.ts';
import { enqueue, noCounts, type WriterState } from './writer-state.ts';
import { addState } from './run-states.ts';

type Made = FireOutcome['runs'][number];

/** Members that all runs of a fire share. */
interface Given {
  live: LiveSchedule;
  priority: number;
  clientId: number;
  policy: string | null;
}

/**
 * Creates the runs of a fire and advances the schedule. Takes effect only if its number, version and next time are
 * still the same.
 */
export function fire(w: WriterState, t: Fire): FireOutcome {
  const live = w.schedules.bySched.get(t.sched);
  if (live === undefined || !applies(t, live)) return { kind: 'fire', applied: false, again: false, runs: [] };
  if (t.from === undefined && t.runs.some(({ id }) => w.sql.seqById.get(id) !== undefined))
    return { kind: 'fire', applied: false, again: true, runs: [] };
  if (t.from === undefined && t.runs.some(({ id }) => isForgotten(w, id)))
    return { kind: 'fire', applied: false, again: false, forgotten: true, runs: [] };
  const found = w.schedules.given.get(live.seq);
  if (found === undefined) throw new Error(`schedule ${t.sched} is live but what was submitted is not stored`);
  const given = { live, ...found };
  const runs = t.runs.map((run) => makeRun(w, t, run, given));
  for (const time of t.passed) pass(w, t, time, live);
  if (t.periods !== undefined) w.schedules.setPeriods.run(t.periods.to, live.sched);
  if (t.from !== undefined) move(w, t, live);
  else if (runs.length > 0) w.schedules.countManual.run(runs.length, t.at, live.sched);
  return { kind: 'fire', applied: true, again: false, runs };
}

function applies({ partition, version, from, periods }: Fire, live: LiveSchedule): boolean {
  if (live.part !== partition || live.version !== version) return false;
  if (periods !== undefined && live.periods !== (periods.from ?? null)) return false;
  // A suspended schedule has no next time.
  return from === undefined || live.nextAt === from;
}

function makeRun(w: WriterState, t: Fire, run: FireRun, { live, priority, clientId, policy }: Given): Made {
  const { groupId, part: partition } = live;
  const seq = ++w.lastSeq;
  const ownPolicy = run.policy ? policyText(run.policy) : null;
  w.schedules.addRun.run(seq, run.id, run.taskKey, run.scheduledAt, t.at, ownPolicy, run.job ?? null, live.seq);
  const facts: Facts = {
    partition,
    groupId,
    taskId: run.taskKey,
    priority,
    dueAt: run.held ? heldUntil : run.scheduledAt,
    clientId,
    limitKey: policyOf(policy).limitKey,
  };
  w.facts.set(seq, facts);
  w.schedules.addLive.run(groupId, run.taskKey, seq, facts.dueAt);
  addState(w, seq, run.runState);
  return { seq, placement: place(w, t, run, seq, facts) };
}

function place(w: WriterState, t: Fire, { held, start }: FireRun, seq: number, facts: Facts): Made['placement'] {
  if (held || start === undefined) return enqueue(w, seq, facts, heldUntil - 1, noCounts);
  w.sql.addExecuting.run(seq, start.fence, w.names.worker(start.worker, t.at), t.at, 0);
  return 'started';
}

function pass(
  w: WriterState,
  t: Fire,
  { id, taskKey, scheduledAt, state, message, job }: PassedTime,
  live: LiveSchedule,
): void {
  const seq = ++w.lastSeq;
  w.schedules.addPassed.run(seq, id, taskKey, scheduledAt, t.at, job ?? null, live.seq);
  endWaiting(w, seq, { ...noCounts, state: stateCodes[state], at: t.at, message, owed: null });
}

function move(w: WriterState, t: Fire, live: LiveSchedule): void {
  const counted = t.runs.filter(({ counts }) => counts);
  const lastAt = counted.at(-1)?.scheduledAt ?? null;
  if (t.over) endSchedule(w, live, t.at);
  else {
    w.schedules.move.run(t.nextAt ?? null, counted.length, lastAt, lastAt, live.sched);
    if (t.record !== undefined) w.schedules.record.run(t.record.ran ?? null, t.record.lastAt ?? null, t.at, live.sched);
  }
}
