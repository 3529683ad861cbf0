import { journalPrefix } from '../../../shared/workflow/journal.ts';
import { policyOf } from '../../../services/job-tracker/store/common/policy-text.ts';
import { maxUnreadMessages } from '../../../shared/job/run-state.ts';
import type {
  MessageRow,
  PassMessages,
  PassMessagesOutcome,
  SendMessage,
} from '../../../services/job-tracker/store/journal-store.ts';
import { signalRefusal } from '../../../services/job-tracker/store/common/run-state-columns.ts';
import type {
  MessageOutcome,
  RunState,
  Save,
  SaveOutcome,
  See,
  Signal,
  SignalOutcome,
} from '../../../services/job-tracker/store/run-state-store.ts';
import { heldUntil } from '../../../services/job-tracker/store/schedule-store.ts';
import { noteKey, runs } from './changes.ts';
import type { KeptState, Row, Tables } from './rows.ts';

/*
 * Checkpoints, signals and sleep.
 */

function liveRow(
  tables: Tables,
  { id, partition, nodeGroup }: Pick<Save, 'id' | 'partition' | 'nodeGroup'>,
): Row | undefined {
  const row = tables.live.get(tables.byId.get(id)?.seq ?? -1);
  return row?.partition === partition && row.nodeGroup === nodeGroup ? row : undefined;
}

export function save(tables: Tables, t: Save): SaveOutcome {
  const row = liveRow(tables, t);
  if (row === undefined || !runs(row) || row.fence !== t.fence) return { kind: 'save', isCurrent: false };
  const [{ journal }, { lastSave = 0, checkpoint, chunks, messages } = {}] = [t, row.kept];
  if (t.sequence > lastSave) {
    if (journal && journal.buildsOn > lastSave) return { kind: 'save', isCurrent: true, hasGap: true };
    row.kept = { ...row.kept, lastSave: t.sequence, checkpoint: t.value || (journal && checkpoint) };
    if (journal?.policy) Object.assign(row, { policy: policyOf(journal.policy) });
    if (journal?.chunks.length)
      row.kept.chunks = { ...chunks, ...Object.fromEntries(journal.chunks.map((each) => [each.number, each])) };
    if (journal?.received.length)
      row.kept.messages = {
        ...messages,
        ...Object.fromEntries(journal.received.map((each) => [`${each.name} ${each.message_id}`, null])),
      };
  }
  if (t.value.startsWith(journalPrefix)) row.lostTimes = 0;
  return { kind: 'save', isCurrent: true };
}

export function signal(tables: Tables, t: Signal): SignalOutcome {
  const row = liveRow(tables, t);
  if (row === undefined || row.state === 'BLOCKED') return { kind: 'signal', result: 'refused' };
  const isNotDue = row.state === 'WAITING' && row.dueAt > t.at && row.dueAt < heldUntil;
  const refusal = signalRefusal(t, row.kept?.signals ?? {}, isNotDue);
  if (refusal !== undefined) return refusal;
  row.kept = {
    ...row.kept,
    hasUnseen: true,
    unseen: [...(row.kept?.unseen ?? []), t.name],
    signalTimes: { ...row.kept?.signalTimes, [t.name]: t.at },
    signals: { ...row.kept?.signals, [t.name]: t.value },
  };
  if (!isNotDue || !(t.endsWait || row.kept.isAsleep)) return { kind: 'signal', result: 'stored' };
  row.dueAt = t.at;
  noteKey(tables, row);
  return { kind: 'signal', result: 'woke' };
}

export function see(tables: Tables, { id, nodeGroup, names }: See): { kind: 'see' } {
  const row = tables.byId.get(id);
  if (row?.nodeGroup === nodeGroup && row.kept?.unseen)
    row.kept = { ...row.kept, unseen: row.kept.unseen.filter((name) => !names.includes(name)) };
  return { kind: 'see' };
}

/** Returns the member for an outcome or a row. */
export function keptStateOf({ kept: { checkpoint = '', signals } = {} }: Row): { runState?: RunState } {
  return checkpoint === '' && signals === undefined ? {} : { runState: { checkpoint, signals: { ...signals } } };
}

export function unreadOf(row: Row | undefined): MessageRow[] {
  return Object.values(row?.kept?.messages ?? {}).flatMap((each) => each ?? []);
}

export function sendMessage(tables: Tables, t: SendMessage): MessageOutcome {
  const { kind, name, value, at } = t;
  const [any, row, key] = [tables.byId.get(t.id), liveRow(tables, t), `${name} ${t.messageId}`];
  const isKnown = [t.id, ...(t.earlierIds ?? [])].some(
    (id) => tables.byId.get(id)?.kept?.messages?.[key] !== undefined,
  );
  if (any?.nodeGroup === t.nodeGroup && isKnown) return { kind, result: 'known' };
  if (row === undefined || row.state === 'BLOCKED') return { kind, result: 'refused' };
  const unread = unreadOf(row);
  if (unread.length >= maxUnreadMessages) return { kind, result: 'full' };
  const message = { number: (unread.at(-1)?.number ?? 0) + 1, name, message_id: t.messageId, value, at };
  row.kept = { signals: {}, ...row.kept, hasUnseen: true, messages: { ...row.kept?.messages, [key]: message } };
  if (!row.kept.isAsleep || row.state !== 'WAITING' || row.dueAt <= at || row.dueAt >= heldUntil)
    return { kind, result: 'stored' };
  row.dueAt = at;
  noteKey(tables, row);
  return { kind, result: 'woke' };
}

export function passMessages(tables: Tables, t: PassMessages): PassMessagesOutcome {
  const row = liveRow(tables, t);
  const next = liveRow(tables, { ...t, id: t.nextId });
  if (row === undefined || !runs(row) || row.fence !== t.fence || next?.state !== 'BLOCKED' || next.key !== row.key)
    return { kind: t.kind, applied: false };
  const kept = { ...row.kept?.messages };
  const passed = { ...next.kept?.messages };
  let number = unreadOf(next).at(-1)?.number ?? 0;
  for (const message of unreadOf(row)) {
    const key = `${message.name} ${message.message_id}`;
    number++;
    if (passed[key] === undefined) passed[key] = { ...message, number };
    kept[key] = null;
  }
  row.kept = { ...row.kept, messages: kept };
  next.kept = { signals: {}, ...next.kept, messages: passed };
  if (t.policy) Object.assign(next, { policy: policyOf(t.policy) });
  return { kind: t.kind, applied: true };
}

/** Returns the state with which a new run begins. */
export function firstState(tables: Tables, state: RunState | undefined): KeptState | undefined {
  if (state?.earlier === undefined) return state;
  const { chunks, messages } = tables.byId.get(state.earlier.id)?.kept ?? {};
  const isEmpty = !chunks && !messages && !state.checkpoint && Object.keys(state.signals).length === 0;
  return isEmpty
    ? undefined
    : {
        checkpoint: state.checkpoint || undefined,
        signals: state.signals,
        ...(chunks && { chunks }),
        ...(messages && { messages }),
      };
}
