import { planHurry, planWake } from '../../common/key-turn.ts';
import { heldByKeyUntil, type Hurry, type HurryOutcome } from '../../key-store.ts';
import { heldUntil } from '../../schedule-store.ts';
import { rulesOfKey } from './key-turns.ts';
import { countsOf, leaveQueue } from './queued.ts';
import { freshFactsOf, flagsOf, newlyReady, putInQueue, type WriterState } from './writer-state.ts';

/** Moves a queued run to the front. */
export function hurry(w: WriterState, t: Hurry): HurryOutcome {
  const unchanged: HurryOutcome = { kind: 'hurry' };
  const seq = w.sql.seqById.get(t.id)?.seq ?? -1;
  const facts = freshFactsOf(w, seq, t.partition);
  if (facts === undefined || facts.groupId !== w.names.knownGroup(t.nodeGroup)) return unchanged;
  const { groupId, taskId, limitKey, priority, dueAt } = facts;
  const task = w.sql.task.get(groupId, taskId);
  if (task?.seq !== seq || dueAt === heldUntil || w.sql.executing.get(seq) !== undefined) return unchanged;

  const isReady = w.sql.readyCounts.get(groupId, priority, dueAt, seq) !== undefined;
  const placement = isReady ? 'ready' : dueAt === heldByKeyUntil ? 'heldByKey' : 'waiting';
  const counts = countsOf(w, seq, facts);
  const limits =
    limitKey === undefined || flagsOf(w, seq)?.isHandedOver
      ? {}
      : rulesOfKey(w, groupId, limitKey, w.keys.stored.get(groupId, limitKey)).limits;
  const run = { placement, priority, attempts: counts.attempts, dueAt } as const;
  const plan = t.onlyWakes ? planWake(run, limitKey) : planHurry(run, limits);
  if (plan === undefined) return unchanged;
  if (t.checkpoint && w.states.replaceCheckpoint.run({ seq, ...t.checkpoint }).changes === 0) return unchanged;

  leaveQueue(w, seq, facts);
  const moved = { ...facts, priority: plan.priority, dueAt: t.at };
  w.sql.setPriority.run(plan.priority, seq);
  w.sql.setCurrent.run(seq, t.at, task.nextSeq, groupId, taskId);
  w.facts.set(seq, moved);
  putInQueue(w, seq, moved, plan.placement, counts);
  const left = { seq, placement } as const;
  return plan.placement === 'ready'
    ? { ...unchanged, left, ready: newlyReady(w, seq, moved, counts) }
    : { ...unchanged, left };
}
