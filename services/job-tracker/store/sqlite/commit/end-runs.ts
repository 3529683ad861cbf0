import type { AlterOutcome, Bounded, EndRuns, EndRunsOutcome, LeftRuns } from '../../schedule-store.ts';
import { isManual } from '../../task-key.ts';
import { leftCodes } from '../../common/codes.ts';
import { endCurrent } from './end-queued.ts';
import { storedId } from './known-ids.ts';
import { runningOf, runsFrom, runsUpTo } from './live-schedules.ts';
import type { LiveRun } from './schedule-sql.ts';
import { factsOf, flagsOf, type WriterState } from './writer-state.ts';

/** The task whose runs must end, and the reason. */
interface Stop extends Omit<LeftRuns, 'nodeGroup'> {
  partition: number;
  groupId: number;
  at: number;
}

type Stopped = Pick<AlterOutcome, 'cancelled' | 'running' | 'left'>;

/** Whether the task has more live runs than one transition handles, while some of them may start at any moment. */
export function areTooMany(w: WriterState, groupId: number, taskId: string, { bound }: Bounded): boolean {
  return bound !== undefined && !bound.halted && runsUpTo(w, groupId, taskId, bound.max) === undefined;
}

/** Stops the live runs of a task. If there are very many, some of the waiting ones remain for `endRuns`. */
export function stopRuns(w: WriterState, stop: Stop, max = Infinity): Stopped {
  const { partition, groupId, taskId, by } = stop;
  const stopped: Stopped = { cancelled: [], running: [] };
  const all = runsUpTo(w, groupId, taskId, max);
  for (const run of all ?? runningOf(w, groupId, taskId)) stopRun(w, stop, run, stopped);
  if (all !== undefined) return stopped;
  w.schedules.leave.run(partition, groupId, taskId, leftCodes[by], w.lastSeq);
  const { cancelled, left } = endLeft(w, stop, max);
  stopped.cancelled.push(...cancelled);
  if (left) stopped.left = true;
  return stopped;
}

/** Ends a part of the remaining runs. */
export function endRuns(w: WriterState, { partition, nodeGroup, taskId, by, max, at }: EndRuns): EndRunsOutcome {
  const groupId = w.names.knownGroup(nodeGroup);
  return groupId === undefined
    ? { kind: 'endRuns', cancelled: [], left: false }
    : endLeft(w, { partition, groupId, taskId, by, at }, max);
}

function endLeft(w: WriterState, stop: Stop, max: number): EndRunsOutcome {
  const { partition, groupId, taskId, by } = stop;
  const left = w.schedules.leftOf.get(partition, groupId, taskId, leftCodes[by]);
  if (left === undefined) return { kind: 'endRuns', cancelled: [], left: false };
  const runs = runsFrom(w, groupId, taskId, left.nextKey, max + 1);
  const next = runs[max];
  const cancelled: AlterOutcome['cancelled'] = [];
  for (const run of runs.slice(0, max).toSorted((a, b) => a.seq - b.seq)) {
    if (run.seq > left.lastSeq || isSpared(w, stop, run) || w.sql.executing.get(run.seq) !== undefined) continue;
    cancelled.push(endRun(w, stop, run));
  }
  if (next === undefined) w.schedules.removeLeft.run(partition, groupId, taskId, leftCodes[by]);
  else w.schedules.moveLeft.run(next.taskKey, partition, groupId, taskId, leftCodes[by]);
  return { kind: 'endRuns', cancelled, left: next !== undefined };
}

/** Ends a waiting run. A running one gets no further attempt, or must stop. */
function stopRun(w: WriterState, stop: Stop, run: LiveRun, stopped: Stopped): void {
  if (isSpared(w, stop, run)) return;
  const running = w.sql.executing.get(run.seq);
  if (running === undefined) {
    stopped.cancelled.push(endRun(w, stop, run));
    return;
  }
  if (stop.by === 'cancel') w.sql.setCancelling.run(run.seq);
  else w.schedules.markLast.run(run.seq);
  stopped.running.push({ id: storedId(w, run.seq), seq: run.seq, attempt: running.attempt });
}

function isSpared(w: WriterState, { by }: Stop, { seq, taskKey }: LiveRun): boolean {
  if (by !== 'suspend') return false;
  const marks = flagsOf(w, seq);
  return isManual(taskKey) || Boolean(marks?.isAsleep || marks?.isHandedOver);
}

function endRun(w: WriterState, { partition, by, at }: Stop, run: LiveRun): AlterOutcome['cancelled'][number] {
  const facts = factsOf(w, run.seq, partition);
  if (facts === undefined) throw new Error(`run ${run.seq} lives but is not stored`);
  const message =
    by === 'cancel' ? undefined : `cancelled: its schedule was ${by === 'suspend' ? 'suspended' : 'deleted'}`;
  const ended = endCurrent(w, run, facts, { state: 'CANCELLED', message, at });
  w.sql.endTask.run(facts.groupId, run.taskKey);
  return ended;
}
