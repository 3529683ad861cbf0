/* The admission of parts of a batch, which their name alone identifies. */
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Parent__Output } from '../../../../../shared/grpc/generated/lts/v1/Parent.ts';
import type { SubmitResult } from '../../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { batchOf, isJobPart, unnamedOrigin } from '../../../../../shared/workflow/batches.ts';
import { requireSameBatch } from '../../queue/find-part.ts';
import type { Execution } from '../../queue/owned-groups.ts';
import type { ObstacleStore } from '../../history/done-work.ts';
import { placeOf } from '../../history/part-positions.ts';
import { ownsParts } from '../../queue/running-parts.ts';
import type { InstanceRow } from '../../../store/status-store.ts';
import { namesOf } from '../../../store/task-key.ts';
import type { Admit } from '../../../store/transitions.ts';
import { batchIndexOf } from './batch-index.ts';

/** Gives a part of a part the origin of its adder. Throws INVALID_ARGUMENT if it would be in a batch without a name. */
export function inheritOrigin(parent: Parent__Output, adder: Execution | undefined): void {
  if (adder === undefined || ownsParts(adder)) return;
  const batch = batchOf(adder.policy);
  if (isJobPart(parent))
    throw new LtsError('INVALID_ARGUMENT', 'it is a job of its own, which only a run or another such part can add');
  if (batch && parent.origin === unnamedOrigin)
    throw new LtsError('INVALID_ARGUMENT', `it needs a name, because its adder is in batch ${batch}`);
  parent.origin = adder.policy.origin ?? '';
}

/** Throws INVALID_ARGUMENT if the id of a part is that of another, as 12 and 0012 share one on trackers up to 0.24.0. */
function requireOwnId(stored: InstanceRow | undefined, name: string, runId: string | undefined): void {
  if (stored === undefined) return;
  if (stored.parent !== runId)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `its number gives it the id of a part of run ${stored.parent}; put a letter before the numbers, as in row-${name}`,
    );
  if (stored.taskId === name) return;
  throw new LtsError(
    'INVALID_ARGUMENT',
    `an earlier release has stored part ${stored.taskId} under its id; retry the run`,
  );
}

/**
 * Corrects the store's answer for a part of a batch: other content than in an earlier attempt is no conflict. A part that
 * `addParts` has stored joins the batch, which DUPLICATE_IGNORED tells the worker.
 *
 * @param run the current attempt of its run, if there is one
 */
export async function answerByName(
  store: ObstacleStore,
  run: Execution | undefined,
  { id, taskId, policy }: Admit,
  answer: SubmitResult,
): Promise<SubmitResult> {
  const hasChanged = answer.reason === 'INSTANCE_ID_CONFLICT';
  if (answer.reason && !hasChanged) return answer;
  const partName = namesOf(taskId, 0).taskId;
  if (hasChanged && /^\d+$/.test(partName))
    requireOwnId(await store.status.findInstance({ id }), partName, policy.parent);
  const [name, index] = [batchOf(policy) ?? '', run && (await batchIndexOf(store, run))];
  const [member, batch] = [index?.members.get(id), index?.batch(name)];
  if (!batch || member?.batch !== batch) {
    const stored = await store.status.findInstance({ id });
    requireSameBatch(stored, name);
    // A position says nothing about the work.
    if (hasChanged && !batchOf(stored) && placeOf(stored?.taskId ?? '')) return answer;
    if (member?.batch && member.batch !== batch)
      throw new LtsError('INVALID_ARGUMENT', 'its name belongs to another batch');
    if (member && batch?.joined.add(member)) index?.join(member, batch);
  }
  if (member && batch?.joined.has(member)) return { instance_id: id, outcome: 'SUBMIT_OUTCOME_DUPLICATE_IGNORED' };
  if (!hasChanged) return answer;
  if (index && member && member.rank >= index.firstNewRank)
    throw new LtsError(
      'INVALID_ARGUMENT',
      'two different parts of its batch have that name; give each a name of its own',
    );
  return { instance_id: id, outcome: 'SUBMIT_OUTCOME_ACCEPTED' };
}
