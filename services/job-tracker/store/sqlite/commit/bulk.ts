import { isLarge } from '../../../../../shared/text/result-size.ts';
import type { Admit, Finish, Outcome, Placement, Start, Transition } from '../../transitions.ts';
import { outcomeCodes, stateCodes } from '../../common/codes.ts';
import { policyText } from '../../common/policy-text.ts';
import { factsOfAdmit, isForgottenJob } from './admit.ts';
import { recordEnd } from './ended-row.ts';
import type { Facts } from './facts-cache.ts';
import { holdKey } from './key-holds.ts';
import { KeyStarts, startNewInKey } from './key-starts.ts';
import { startInKey } from './key-turns.ts';
import { scheduleOf } from './live-schedules.ts';
import { stateAtStart } from './run-states.ts';
import { oweResult } from './run-transitions.ts';
import { dueIn, factsOf, indexInKey, noteKey, queueOf, type WriterState } from './writer-state.ts';
import { demandColumn } from '../../demand.ts';

/*
 * Applies admits, starts or ends that follow each other with one statement per table, because a call into SQLite costs
 * more than a row. This covers the usual case only: new ids, free tasks, current attempts. If a statement changes fewer
 * rows than expected, all is undone, and the caller applies the transitions one by one.
 */

/** Minimum number of transitions for which the savepoint pays. */
export const minInBulk = 8;
/** Maximum number of transitions at once. Each number has statements of its own. */
const maxInBulk = 64;

/** Counts the transitions from this place on that can be applied together. */
export function bulkLength(transitions: readonly Transition[], from: number): number {
  const kind = transitions[from]?.kind;
  const max = Math.min(transitions.length, from + maxInBulk);
  let to = from;
  while (to < max && transitions[to]?.kind === kind && isUsual(transitions[to] as Transition)) to++;
  return to - from;
}

function isUsual(t: Transition): boolean {
  if (t.kind === 'finish') {
    const { outcome, truncated, endCause, message } = t.end;
    return 'state' in t.next && outcome !== 'LOST' && !truncated && !endCause && !isLarge(message);
  }
  return (t.kind === 'admit' && t.runState === undefined) || t.kind === 'start';
}

/** Applies transitions that `bulkLength` has counted. Returns undefined if none of them was applied. */
export function applyBulk(w: WriterState, transitions: readonly Transition[]): Outcome[] | undefined {
  const kind = transitions[0]?.kind;
  w.bulk.begin.run();
  let outcomes: Outcome[] | undefined;
  if (kind === 'admit') outcomes = admitAll(w, transitions as Admit[]);
  else if (kind === 'start') outcomes = startAll(w, transitions as Start[]);
  else outcomes = endAll(w, transitions as Finish[]);
  if (outcomes === undefined) {
    w.bulk.undo.run();
    w.names.clear();
  }
  w.bulk.end.run();
  return outcomes;
}

function admitAll(w: WriterState, admits: readonly Admit[]): Outcome[] | undefined {
  const instances: unknown[] = [];
  const executing: number[] = [];
  const ready: unknown[] = [];
  const waiting: number[] = [];
  const known: Facts[] = [];
  const outcomes: (Outcome & { placement: Placement })[] = [];
  const keyStarts = new KeyStarts(w);
  for (const t of admits) {
    const facts = factsOfAdmit(w, t);
    const { groupId, clientId, taskId, priority, dueAt } = facts;
    if (isForgottenJob(w, t) || scheduleOf(w, groupId, taskId) !== undefined) return undefined;
    const seq = w.lastSeq + known.push(facts);
    const policy = policyText(t.policy) || null;
    instances.push(seq, t.id, groupId, taskId, t.type, priority, dueAt, t.createdAt, clientId || null, policy, t.job);
    const queue = queueOf(facts, t.createdAt);
    const start = queue !== 'waiting' && keyStarts.allows(t, facts) ? t.start : undefined;
    if (start !== undefined)
      executing.push(seq, start.fence, w.names.worker(start.worker, t.createdAt), t.createdAt, start.isAhead ? 1 : 0);
    else if (queue === 'ready') ready.push(groupId, priority, dueAt, seq, t.type, demandColumn(t.policy) ?? null);
    else waiting.push(t.partition, dueIn(queue, facts), seq, groupId);
    outcomes.push({ kind: 'admit', result: 'accepted', seq, placement: start === undefined ? queue : 'started' });
  }
  const isStored =
    w.bulk.addInstances.changesAll(instances) &&
    w.bulk.addTasks.run(w.lastSeq).changes === admits.length &&
    w.bulk.addExecuting.changesAll(executing) &&
    w.bulk.addReady.changesAll(ready) &&
    w.bulk.addWaiting.changesAll(waiting);
  if (!isStored) return undefined;
  known.forEach((facts, index) => {
    w.facts.set(++w.lastSeq, facts);
    const { createdAt } = admits[index] as Admit;
    if (outcomes[index]?.placement === 'started') startNewInKey(w, facts);
    else indexInKey(w, w.lastSeq, facts, queueOf(facts, createdAt), 0);
  });
  return outcomes;
}

function startAll(w: WriterState, starts: readonly Start[]): Outcome[] | undefined {
  const attempts: number[] = [];
  const keys: number[] = [];
  const keyed: [Facts, Start][] = [];
  for (const t of starts) {
    const facts = factsOf(w, t.seq, t.partition);
    if (facts === undefined) return undefined;
    const { groupId, priority, dueAt } = facts;
    attempts.push(
      groupId,
      priority,
      dueAt,
      t.seq,
      t.attempt,
      t.fence,
      w.names.worker(t.worker, t.at),
      t.at,
      t.isAhead ? 1 : 0,
    );
    keys.push(groupId, priority, dueAt, t.seq);
    if (facts.limitKey !== undefined) keyed.push([facts, t]);
  }
  if (!w.bulk.execute.changesAll(attempts) || !w.bulk.removeReady.changesAll(keys)) return undefined;
  for (const { seq, policy } of starts) if (policy !== undefined) w.sql.setPolicy.run(policyText(policy), seq);
  for (const [facts, t] of keyed) startInKey(w, t, facts);
  return starts.map((t) => ({
    kind: 'start',
    started: true,
    job: t.wantJob ? w.sql.job.get(t.seq) : undefined,
    ...stateAtStart(w, t.seq),
  }));
}

function endAll(w: WriterState, ends: readonly Finish[]): Outcome[] | undefined {
  const ended: unknown[] = [];
  const tasks: unknown[] = [];
  const known: Facts[] = [];
  let { lastOwed } = w;
  for (const { seq, partition, attempt, at, end, next } of ends) {
    const facts = factsOf(w, seq, partition);
    if (facts === undefined || !('state' in next)) return undefined;
    const owed = facts.clientId === 0 ? null : ++lastOwed;
    ended.push(
      seq,
      attempt,
      stateCodes[next.state],
      at,
      end.message,
      owed,
      end.startedAt,
      outcomeCodes[end.outcome],
      end.lines ?? null,
    );
    tasks.push(facts.groupId, facts.taskId);
    known.push(facts);
  }
  const isStored =
    w.bulk.endTasks.changesAll(tasks) &&
    w.bulk.endRuns.changesAll(ended) &&
    w.bulk.removeExecuting.changesAll(ends.map(({ seq }) => seq));
  if (!isStored) return undefined;
  return ends.map(({ seq, at, attempt, next }, index) => {
    const facts = known[index] as Facts;
    recordEnd(w, seq, at);
    if ('state' in next && next.state === 'CANCELLED') holdKey(w, seq, facts, attempt);
    noteKey(w, facts);
    w.facts.delete(seq);
    const owedTo = oweResult(w, seq, facts, facts.clientId === 0 ? null : w.lastOwed + 1);
    return { kind: 'finish', applied: true, owedTo };
  });
}
