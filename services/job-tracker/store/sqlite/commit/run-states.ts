import { journalPrefix } from '../../../../../shared/workflow/journal.ts';
import type { PassMessages, PassMessagesOutcome, SendMessage } from '../../journal-store.ts';
import { addMessage, copyJournal, hasMessage, moveMessages, storeChange } from '../journals.ts';
import { runStateColumns, runStateOf, signalRefusal } from '../../common/run-state-columns.ts';
import type { MessageOutcome, RunState, Save, SaveOutcome, See, Signal, SignalOutcome } from '../../run-state-store.ts';
import { heldUntil } from '../../schedule-store.ts';
import { moveWaiting } from './queued.ts';
import { factsOf, freshFactsOf, type WriterState } from './writer-state.ts';

/** Stores the state with which a new run begins, if it has one. */
export function addState(w: WriterState, seq: number, state: RunState | undefined): void {
  if (state === undefined) return;
  const columns = runStateColumns(state);
  if (state.earlier && copyJournal(w.db, seq, state.earlier.id)) columns.signals ??= '{}';
  w.states.add.run({ seq, ...columns });
  w.hasStates = 1;
}

/** Stores the checkpoint of the current attempt. */
export function save(w: WriterState, t: Save): SaveOutcome {
  const seq = seqOf(w, t);
  if (seq === undefined || w.states.hasFence.get(seq, t.fence) === undefined) return { kind: 'save', isCurrent: false };
  const { journal } = t;
  const stored = journal && w.states.stored.get(seq);
  const lastSave = stored?.lastSave ?? 0;
  if (journal && t.sequence > lastSave) {
    if (journal.buildsOn > lastSave) return { kind: 'save', isCurrent: true, hasGap: true };
    storeChange(w.db, seq, journal);
    if (journal.policy) w.sql.setPolicy.run(journal.policy, seq);
  }
  w.states.save.run(seq, t.sequence, t.value || (stored?.checkpoint ?? ''));
  if (t.value.startsWith(journalPrefix)) w.states.forgetLosses.run(seq);
  w.hasStates = 1;
  return { kind: 'save', isCurrent: true };
}

/** Stores a signal, and makes a run due that waits for it. */
export function signal(w: WriterState, t: Signal): SignalOutcome {
  const seq = seqOf(w, t) ?? -1;
  const facts = freshFactsOf(w, seq, t.partition);
  const task = facts && w.sql.task.get(facts.groupId, facts.taskId);
  if (facts === undefined || task?.seq !== seq) return { kind: 'signal', result: 'refused' };
  const stored = w.states.stored.get(seq);
  const signals = runStateOf(stored).runState?.signals ?? {};
  const notDue = isNotDue(w, seq, facts.dueAt, t);
  const refusal = signalRefusal(t, signals, notDue);
  if (refusal !== undefined) return refusal;
  w.states.signal.run({ seq, name: t.name, at: t.at, signals: JSON.stringify({ ...signals, [t.name]: t.value }) });
  w.hasStates = 1;
  if (!notDue || !(t.endsWait || stored?.isAsleep)) return { kind: 'signal', result: 'stored' };
  moveWaiting(w, seq, facts, t.at);
  return { kind: 'signal', result: 'woke' };
}

/** Stores a message, and makes its run due if it sleeps. */
export function sendMessage(w: WriterState, t: SendMessage): MessageOutcome {
  const found = w.sql.seqById.get(t.id);
  const seq = found !== undefined && found.groupId === w.names.knownGroup(t.nodeGroup) ? found.seq : -1;
  if (hasMessage(w.db, seq, t)) return { kind: 'message', result: 'known' };
  const facts = freshFactsOf(w, seq, t.partition);
  if (facts === undefined || w.sql.task.get(facts.groupId, facts.taskId)?.seq !== seq)
    return { kind: 'message', result: 'refused' };
  if (!addMessage(w.db, seq, t)) return { kind: 'message', result: 'full' };
  w.hasStates = 1;
  const isAsleep = w.states.noteMessage.get(seq) === 1;
  if (!isAsleep || !isNotDue(w, seq, facts.dueAt, t)) return { kind: 'message', result: 'stored' };
  moveWaiting(w, seq, facts, t.at);
  return { kind: 'message', result: 'woke' };
}

/** Moves the unread messages of a running attempt to the run that waits behind it. */
export function passMessages(w: WriterState, t: PassMessages): PassMessagesOutcome {
  const seq = seqOf(w, t) ?? -1;
  const facts = factsOf(w, seq, t.partition);
  const nextSeq = facts && w.sql.task.get(facts.groupId, facts.taskId)?.nextSeq;
  if (!nextSeq || nextSeq !== w.sql.seqById.get(t.nextId)?.seq || w.states.hasFence.get(seq, t.fence) === undefined)
    return { kind: 'passMessages', applied: false };
  moveMessages(w.db, seq, nextSeq);
  w.states.noteMessage.get(nextSeq);
  if (t.policy) w.sql.setPolicy.run(t.policy, nextSeq);
  w.hasStates = 1;
  return { kind: 'passMessages', applied: true };
}

function isNotDue(w: WriterState, seq: number, dueAt: number, { at, partition }: Signal | SendMessage): boolean {
  return dueAt > at && dueAt < heldUntil && w.sql.waitingCounts.get(partition, dueAt, seq) !== undefined;
}

export function see(w: WriterState, t: See): { kind: 'see' } {
  const seq = seqOf(w, t) ?? -1;
  for (const statement of w.states.see) statement.run(JSON.stringify(t.names), seq);
  return { kind: 'see' };
}

/** Returns the state for an attempt that starts, which thereby sees all signals. */
export function stateAtStart(w: WriterState, seq: number): { runState?: RunState } | undefined {
  return w.hasStates && w.states.begin.run(seq).changes > 0 ? runStateOf(w.states.stored.get(seq)) : undefined;
}

/** Marks a run as asleep, and returns whether it has an unseen signal. */
export function fallAsleep(w: WriterState, seq: number): boolean {
  w.hasStates = 1;
  return w.states.sleep.get(seq) === 1;
}

function seqOf(w: WriterState, { id, nodeGroup, partition }: Save | Signal | See | PassMessages): number | undefined {
  const found = w.sql.seqById.get(id);
  const isOwn = found !== undefined && found.groupId === w.names.knownGroup(nodeGroup);
  return isOwn && factsOf(w, found.seq, partition) !== undefined ? found.seq : undefined;
}
