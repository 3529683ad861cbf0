/** Stores and removes holds of keys; see `KeyHold` in key-store.ts. */
import { idToBytes } from '../../../../../shared/ids.ts';
import { type FreeKey, leavesHold } from '../../key-store.ts';
import { partsTask, storedFormOf, unguardedRunKeys } from '../../task-key.ts';
import type { Facts } from './facts-cache.ts';
import { storedId } from './known-ids.ts';
import { factsOf, noteKey, type WriterState } from './writer-state.ts';

/** Stores the hold of a run that ends CANCELLED, if it leaves one. The caller notes its key. */
export function holdKey(w: WriterState, seq: number, { limitKey: key }: Facts, attempts: number): void {
  if (leavesHold(key, attempts)) w.keys.hold.run(key, seq);
}

/** Stores the hold of a run that waits for its next attempt, if it has live parts. Returns whether it has the hold. */
export function holdKeyForParts(w: WriterState, seq: number, facts: Facts, attempts: number): boolean {
  const { groupId, limitKey: key } = facts;
  if (!leavesHold(key, attempts) || !hasLiveParts(w, groupId, storedId(w, seq))) return false;
  w.keys.hold.run(key, seq);
  return true;
}

export function freeKey(w: WriterState, t: FreeKey): { kind: 'freeKey' } {
  const { partition, key, id } = t;
  const groupId = w.names.knownGroup(t.nodeGroup);
  const mayFree = groupId !== undefined && (!t.ifOutlivesParts || (isLive(w, t) && !hasLiveParts(w, groupId, id)));
  if (mayFree && w.keys.free.run(groupId, key, idToBytes(id)).changes > 0)
    noteKey(w, { partition, groupId, limitKey: key });
  return { kind: 'freeKey' };
}

function isLive(w: WriterState, { id, partition }: FreeKey): boolean {
  const seq = w.sql.seqById.get(id)?.seq;
  const facts = seq === undefined ? undefined : factsOf(w, seq, partition);
  return facts !== undefined && w.sql.task.get(facts.groupId, facts.taskId)?.seq === seq;
}

function hasLiveParts(w: WriterState, groupId: number, runId: string): boolean {
  const [from, to] = unguardedRunKeys(storedFormOf(partsTask(runId)));
  return w.schedules.runs.get(groupId, from, to, 1) !== undefined;
}
