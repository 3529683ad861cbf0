import type { EntryInfo, NewEntry, StoredEntry } from '../../../shared/failstore/entry.ts';
import type { CancelJobRequest } from '../../../shared/grpc/generated/lts/v1/CancelJobRequest.ts';
import { newId } from '../../../shared/ids.ts';
import { fieldsOf, keyOf, orderKeyOf, type PendingJob } from '../submit/pending-job.ts';

/** Kind of an entry: a job as bytes, or a cancel as JSON. */
export type EntryKind = 'SUBMIT' | 'CANCEL';

/** A cancel in the FailStore. */
export interface StoredCancel {
  /** Id of the run. Empty for a cancel by task. */
  instanceId: string;
  /** Request id of the job, if it has one. `instanceId` is then provisional. */
  requestId?: string;
  taskId: string;
  nodeGroup: string;
  skipsHandlers?: true;
  /** Wall time of the cancel in milliseconds. Later submissions are not affected. */
  at: number;
}

/** Creates the entry of a submit. Its id is the instance id, so a repeat creates no second entry. */
export function submitEntry(job: PendingJob): NewEntry {
  return {
    id: job.instanceId,
    kind: 'SUBMIT' satisfies EntryKind,
    key: keyOf(job.nodeGroup, job.taskId),
    body: job.bytes,
  };
}

/** Creates the entry of a cancel, which queues behind the entries of this key. */
export function cancelEntry(request: CancelJobRequest, key: string, at: number): NewEntry {
  const { instance_id: instanceId = '', node_group: nodeGroup = '' } = request;
  const stored: StoredCancel = { instanceId, taskId: splitKey(key).taskId, nodeGroup, at };
  if (request.request_id) stored.requestId = request.request_id;
  if (request.skip_handlers) stored.skipsHandlers = true;
  return { id: newId(), kind: 'CANCEL' satisfies EntryKind, key, body: Buffer.from(JSON.stringify(stored)) };
}

/** Returns the order key of the job in an entry. */
export function orderKeyOfEntry(entry: Pick<NewEntry, 'kind' | 'body'>): string | undefined {
  return entry.kind === 'SUBMIT' ? orderKeyOf(fieldsOf(entry.body)) : undefined;
}

/** Parses the cancel in an entry. */
export function storedCancel(entry: StoredEntry): StoredCancel {
  return JSON.parse(entry.body.toString()) as StoredCancel;
}

/** Splits a key into group and task. */
export function splitKey(key: string): { nodeGroup: string; taskId: string } {
  const at = key.indexOf('\n');
  return { nodeGroup: key.slice(0, at), taskId: key.slice(at + 1) };
}

/** Returns the instance id of an entry. Empty for a cancel by task. */
export function instanceOf(info: EntryInfo, read: (id: string) => StoredEntry | undefined): string {
  if (info.kind === 'SUBMIT') return info.id;
  const entry = read(info.id);
  return entry === undefined ? '' : storedCancel(entry).instanceId;
}
