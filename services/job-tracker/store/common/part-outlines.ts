import { addedByPrefix } from '../../../../shared/grpc/codecs/job-codec.ts';
import { partIds, partPrefixOf } from '../../../../shared/workflow/part-id.ts';
import type { IdRange, PartOutline } from '../status-store.ts';
import { namesOf, partsTask, storedFormOf, unguardedRunKeys } from '../task-key.ts';
import { stateOf } from './codes.ts';
import { policyOf } from './policy-text.ts';

/** Limits of one page of outlines: its rows, and the bytes of the jobs that the store searches. */
export const maxOutlineRows = 5_000;
export const maxOutlineBytes = 32 * 1024 * 1024;

/** The columns of an outline that both stores have in the same form. */
export interface OutlineColumns {
  seq: number;
  taskId: string;
  type: string;
  policy: string | null;
  /** Null for a live part. */
  state: number | null;
  hadCheckpoint: number | boolean;
  addedBy: string | null;
}

/**
 * Returns the range of a page, and the bytes with which `added_by` begins in the job of a part. The id follows their
 * first two. All releases store that field, so the search needs no column and no migration of old rows.
 */
export function outlineSearch(runId: string, beforeId?: string): IdRange & { addedBy: Buffer } {
  const { from, before } = partIds(runId);
  return { from, before: beforeId ?? before, addedBy: addedByPrefix(partPrefixOf(runId)) };
}

/** Returns the range of the ids of a run's parts, and the start of their keys. Other runs may have ids in that range. */
export function countSearch(runId: string): IdRange & { keyStart: string } {
  const [keyStart] = unguardedRunKeys(storedFormOf(partsTask(runId)));
  return { ...partIds(runId), keyStart };
}

export function toOutline(id: string, data: OutlineColumns): PartOutline {
  const { taskId, parent } = namesOf(data.taskId, 0);
  return {
    seq: data.seq,
    id,
    taskId,
    parent,
    type: data.type,
    origin: policyOf(data.policy).origin,
    maxParallel: policyOf(data.policy).maxParallel,
    finalState: data.state === null ? undefined : stateOf(data.state),
    isAtMostOnce: policyOf(data.policy).failOnLoss,
    hadCheckpoint: Boolean(data.hadCheckpoint),
    addedBy: data.addedBy ?? undefined,
  };
}
