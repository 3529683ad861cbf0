import { journalPrefix } from '../../../shared/workflow/journal.js';
import { signalRefusal } from '../../../services/job-tracker/store/common/run-state-columns.js';
import type {
  RunState,
  Save,
  SaveOutcome,
  See,
  Signal,
  SignalOutcome,
} from '../../../services/job-tracker/store/run-state-store.js';
import { heldUntil } from '../../../services/job-tracker/store/schedule-store.js';
import { noteKey, runs } from './changes.js';
import type { Row, Tables } from './rows.js';

/*
 * Checkpoints, signals and sleep.
 */

function liveRow(tables: Tables, { id, partition, nodeGroup }: Save | Signal): Row | undefined {
  const row = tables.live.get(tables.byId.get(id)?.seq ?? -1);
  return row?.partition === partition && row.nodeGroup === nodeGroup ? row : undefined;
}

export function save(tables: Tables, t: Save): SaveOutcome {
  const row = liveRow(tables, t);
  if (row === undefined || !runs(row) || row.fence !== t.fence) return { kind: 'save', isCurrent: false };
  if (t.sequence > (row.kept?.lastSave ?? 0))
    row.kept = { ...row.kept, lastSave: t.sequence, checkpoint: t.value || undefined };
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
