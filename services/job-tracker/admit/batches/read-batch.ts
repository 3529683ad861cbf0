/* Serves ReadBatch: completes a batch from the runs that its run repeats, finds its end, and lists its results. */
import { LtsError } from '../../../../shared/errors/lts-error.js';
import type { Reason } from '../../../../shared/errors/reasons.js';
import { asRepeated, encodeJob } from '../../../../shared/grpc/codecs/job-codec.js';
import type { ReadBatchRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ReadBatchRequest.js';
import type { ReadBatchResponse } from '../../../../shared/grpc/generated/lts/v1/ReadBatchResponse.js';
import { isId } from '../../../../shared/ids.js';
import { refuse } from '../../../../shared/job/field-checks.js';
import { groupCheck } from '../../../../shared/job/job-names.js';
import { nameCheck } from '../../../../shared/job/names/name-rule.js';
import { earlierRunGone } from '../../../../shared/job/repeats.js';
import { liveStates } from '../../../../shared/job/run-states.js';
import { isTruncated } from '../../../../shared/text/truncated.js';
import { originOfBatch } from '../../../../shared/workflow/batches.js';
import type { Ownership } from '../../lead/ownership.js';
import type { Execution, OwnedGroups } from '../../queue/owned-groups.js';
import type { ObstacleStore } from '../../rerun/history/done-work.js';
import type { WithStatus } from '../../store/status-store.js';
import type { Admission } from '../admission.js';
import { type Batch, batchIndexOf, type Member } from './batch-index.js';
import { RefusedWork } from '../../rerun/history/refused-work.js';

export interface BatchDeps {
  store: ObstacleStore & WithStatus<'findInstances'>;
  groups: Pick<OwnedGroups, 'executions'>;
  ownership: Pick<Ownership, 'require'>;
  admission: Pick<Admission, 'submit'>;
}

/** Parts in one commit or read. Other jobs of the group wait meanwhile. */
const [copiesAtOnce, statesAtOnce, resultsAtOnce] = [125, 1_000, 250];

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
  const run = currentAttempt(deps, request);
  const index = await batchIndexOf(deps.store, run);
  if (name === '') return {};
  const [batch, { earlierIds }] = [index.batch(name), index];
  const [runs, from = 0, size = 0] = token === '' ? [earlierIds.length] : token.split('.').map(Number);
  // A new owner lacks the parts that have joined, and has another order if an earlier run is deleted.
  if (batch.joined.size < request.joined || runs !== earlierIds.length || size > batch.members.length) throw lost();
  if (token !== '') {
    const results = await resultsOf(deps, batch.members.slice(from, Math.min(from + resultsAtOnce, size)));
    const next = from + results.length;
    return { ended: true, results, next_page_token: next < size ? `${runs}.${next}.${size}` : '' };
  }
  const parent = { instance_id, fencing_token, repeats: earlierIds[0] ?? '', origin: originOfBatch(name) };
  const checked = batch.checking.then(() => advance(deps, batch, encodeJob({ parent })));
  batch.checking = checked.catch(() => undefined);
  await checked;
  const [live] = batch.open;
  // A cancel ends the parts before the worker learns of it.
  if (currentAttempt(deps, request) !== run || run.cancelling || live) return { awaited_type: live?.type ?? '' };
  if (batch.joined.size > 0 || earlierIds.length > 0) batch.members.sort((a, b) => a.rank - b.rank);
  return { ended: true, failed: batch.failed, next_page_token: `${runs}.0.${batch.members.length}` };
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
async function advance(deps: BatchDeps, batch: Batch, parent: Buffer): Promise<void> {
  for (let depth = 0; depth === 0 || (batch.open.size === 0 && batch.owed.size > 0); depth++) {
    const ids = [...batch.owed.values()].flatMap((each) => (each.depth <= depth ? each.id : []));
    while (ids.length > 0) ids.splice(0, await copy(deps, ids.slice(0, copiesAtOnce), parent));
    await readEnds(deps, batch);
  }
}

/** Adds the first of these parts of earlier runs as they were, with their hidden values. Returns their number. */
async function copy({ store, admission }: BatchDeps, ids: readonly string[], parent: Buffer): Promise<number> {
  const jobs = await store.status.findJobs(ids);
  if (jobs.some(({ length }) => length === 0)) throw new RefusedWork('END_CAUSE_EARLIER_RUN_DELETED', earlierRunGone);
  const copies = jobs.map((job) => Buffer.concat([asRepeated(job, { repeats: '', rerun: null }), parent]));
  for (const [at, { reason, message }] of (await admission.submit(copies, false)).entries())
    if (reason) throw new LtsError(reason as Reason, `part ${ids[at]} of an earlier run was refused: ${message}`);
  return jobs.length;
}

/** Reads the open members from the oldest on, in growing pages, until one is live. */
async function readEnds({ store }: BatchDeps, batch: Batch): Promise<void> {
  for (let size = 10, isLive = false; !isLive && batch.open.size > 0; size = Math.min(size * 4, statesAtOnce)) {
    const page = new Map<string, Member>();
    for (const member of batch.open) if (page.set(member.id, member).size === size) break;
    const states = await store.status.findStates([...page.keys()]);
    const ended = states.filter(({ state }) => !liveStates.some((live) => live === state));
    for (const { id } of ended) batch.open.delete(page.get(id) as Member);
    batch.failed += ended.filter(({ state }) => state !== 'SUCCEEDED').length;
    isLive = ended.length < page.size;
  }
}

async function resultsOf({ store }: BatchDeps, members: Member[]): Promise<Required<ReadBatchResponse>['results']> {
  return (await store.status.findInstances(members.map(({ id }) => id))).map((row) => {
    if (!row?.endedAt) throw lost();
    const { taskId: name, id, state, message: result } = row;
    return { name, instance_id: id, succeeded: state === 'SUCCEEDED', result, truncated: isTruncated(result) };
  });
}
