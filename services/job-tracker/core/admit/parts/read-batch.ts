/* Serves ReadBatch: completes a batch from the runs that its run repeats, finds its end, and lists its results. */
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../../../shared/errors/reasons.ts';
import { asRepeated, encodeJob, readGivenFields } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Parent } from '../../../../../shared/grpc/generated/lts/v1/Parent.ts';
import type { ReadBatchRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/ReadBatchRequest.ts';
import type { ReadBatchResponse } from '../../../../../shared/grpc/generated/lts/v1/ReadBatchResponse.ts';
import { isId } from '../../../../../shared/ids.ts';
import { refuse, whole } from '../../../../../shared/job/field-checks.ts';
import { groupCheck } from '../../../../../shared/job/job-names.ts';
import { nameCheck } from '../../../../../shared/job/names/name-rule.ts';
import { earlierRunGone } from '../../../../../shared/job/repeats.ts';
import { isTruncated } from '../../../../../shared/text/truncated.ts';
import { maxParallelParts, originOfBatch } from '../../../../../shared/workflow/batches.ts';
import type { Ownership } from '../../ownership/ownership.ts';
import type { Execution, OwnedGroups } from '../../queue/owned-groups.ts';
import type { ObstacleStore } from '../../history/done-work.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import type { Admission } from '../admission.ts';
import { type Batch, batchIndexOf, type Member } from './batch-index.ts';
import { type BatchWindow, nextOf, readUntilLive, roomIn } from './open-parts.ts';
import { RefusedWork } from '../../history/refused-work.ts';

export interface BatchDeps {
  store: ObstacleStore & WithStatus<'findInstances'>;
  groups: Pick<OwnedGroups, 'executions' | 'group'>;
  ownership: Pick<Ownership, 'require'>;
  admission: Pick<Admission, 'submit'>;
}

/** Parts in one commit or read. Other jobs of the group wait meanwhile. */
const [copiesAtOnce, resultsAtOnce] = [125, 250];

/** Number of stored parts that cannot begin yet, from which a generator is not read further. */
const maxIdleParts = 10_000;

export function readBatch(deps: BatchDeps, request: ReadBatchRequest__Output): Promise<ReadBatchResponse> {
  return answer(deps, request).catch((error: unknown) => {
    if (!(error instanceof RefusedWork)) throw error;
    return { refusal: error.message, end_cause: error.endCause };
  });
}

async function answer(deps: BatchDeps, request: ReadBatchRequest__Output): Promise<ReadBatchResponse> {
  const { instance_id, fencing_token, batch: name, page_token: token } = request;
  groupCheck(request.node_group, 'node_group');
  if (!isId(instance_id)) refuse('instance_id', instance_id, 'use that of the task');
  if (name !== '') nameCheck(name, 'batch');
  if (!/^(\d+\.\d+\.\d+)?$/.test(token)) refuse('page_token', token, 'use the next_page_token of a reply');
  const maxParallel = whole(
    request.has_more ? 1 : 0,
    maxParallelParts,
    '',
  )(request.max_parallel, 'max_parallel') as number;
  const run = currentAttempt(deps, request);
  const index = await batchIndexOf(deps.store, run);
  if (name === '') return { has_job_parts: true };
  const [batch, { earlierIds }] = [index.batch(name), index];
  const [runs, from = 0, size = 0] = token === '' ? [earlierIds.length] : token.split('.').map(Number);
  // A new owner lacks the parts that have joined, and has another order if an earlier run is deleted.
  if (batch.joined.size < request.joined || runs !== earlierIds.length || size > batch.members.length) throw lost();
  if (token !== '') {
    const results = await resultsOf(deps, batch.members.slice(from, Math.min(from + resultsAtOnce, size)));
    const next = from + results.length;
    return { ended: true, results, next_page_token: next < size ? `${runs}.${next}.${size}` : '' };
  }
  if (maxParallel > 0) run.givesPartsInTurns = true;
  run.partsWanted = request.has_more ? maxParallel : 0;
  batch.plannedSize = request.has_more ? Math.max(request.size, 0) : undefined;
  const group = deps.groups.group(run.nodeGroup, run.partition);
  const window = { group, batch, maxParallel, parent: run.id, origin: originOfBatch(name) };
  if (request.has_more) {
    const room = await inTurn(batch, () => roomIn(deps, window, request.size > 0 ? Infinity : maxIdleParts));
    const [oldest] = batch.open;
    return { room, awaited_type: oldest?.type ?? '' };
  }
  const parent = {
    instance_id,
    fencing_token,
    repeats: earlierIds[0] ?? '',
    origin: window.origin,
    ...(maxParallel > 0 && { max_parallel: maxParallel }),
  };
  await inTurn(batch, () => advance(deps, window, parent));
  const [live] = batch.open;
  // A cancel ends the parts before the worker learns of it.
  if (currentAttempt(deps, request) !== run || run.cancelling || live) return { awaited_type: live?.type ?? '' };
  if (batch.joined.size > 0 || earlierIds.length > 0) batch.members.sort((a, b) => a.rank - b.rank);
  return { ended: true, failed: batch.failed, next_page_token: `${runs}.0.${batch.members.length}` };
}

function inTurn<T>(batch: Batch, check: () => Promise<T>): Promise<T> {
  const checked = batch.checking.then(check);
  batch.checking = checked.catch(() => undefined);
  return checked;
}

function lost(): LtsError {
  return new LtsError('PARENT_OVER', 'the JobTracker has lost parts of this batch; the next attempt gives them again');
}

function currentAttempt({ ownership, groups }: BatchDeps, request: ReadBatchRequest__Output): Execution {
  const { instance_id: id, node_group: group, fencing_token: fence } = request;
  ownership.require(group, fence);
  const run = groups.executions.get(id);
  if (run?.fence === fence && run.nodeGroup === group && !run.finishing) return run;
  throw new LtsError('ATTEMPT_OVER', `the attempt is not the current one of run ${id} in group ${group}`);
}

/** Goes on until a part is live or all have ended. Parts of parts are copied only after their adders could give them. */
async function advance(deps: BatchDeps, window: BatchWindow, parent: Parent): Promise<void> {
  const { batch, maxParallel } = window;
  for (let depth = 0; depth === 0 || (batch.open.size === 0 && batch.owed.size > 0); depth++) {
    const owed = owedIds(batch, depth);
    while (batch.owed.size > 0) {
      const room = maxParallel > 0 ? await roomIn(deps, window) : copiesAtOnce;
      const ids = nextOf(owed, Math.min(room, copiesAtOnce));
      if (ids.length === 0) break;
      while (ids.length > 0) ids.splice(0, await copy(deps, ids, parent));
    }
    await readUntilLive(deps, window);
  }
}

function* owedIds(batch: Batch, maxDepth: number): Iterator<string> {
  for (const { id, depth } of batch.owed.values()) if (depth <= maxDepth) yield id;
}

/** Adds the first of these parts of earlier runs as they were, with their hidden values. Returns their number. */
async function copy({ store, admission }: BatchDeps, ids: readonly string[], parent: Parent): Promise<number> {
  const jobs = await store.status.findJobs(ids);
  if (jobs.some(({ length }) => length === 0)) throw new RefusedWork('END_CAUSE_EARLIER_RUN_DELETED', earlierRunGone);
  const asPart = encodeJob({ parent });
  const asJob = encodeJob({ parent: { ...parent, step: true } });
  const copies = jobs.map((job) =>
    Buffer.concat([asRepeated(job, { repeats: '', rerun: null }), readGivenFields(job).parent?.step ? asJob : asPart]),
  );
  for (const [at, { reason, message }] of (await admission.submit(copies, false)).entries())
    if (reason) throw new LtsError(reason as Reason, `part ${ids[at]} of an earlier run was refused: ${message}`);
  return jobs.length;
}

async function resultsOf({ store }: BatchDeps, members: Member[]): Promise<Required<ReadBatchResponse>['results']> {
  return (await store.status.findInstances(members.map(({ id }) => id))).map((row) => {
    if (!row?.endedAt) throw lost();
    const { taskId: name, id, state, message: result } = row;
    return { name, instance_id: id, succeeded: state === 'SUCCEEDED', result, truncated: isTruncated(result) };
  });
}
