import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { endCauseOf, isForDeletedRun } from '../../../shared/job/ends/end-cause.ts';
import { noteCause } from '../run/noted-cause.ts';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { fieldsWhere } from '../../../shared/job/job-fields.ts';
import type { NewPlacement } from '../../../shared/job/new-fields.ts';
import type { Sharding__Output } from '../../../shared/grpc/generated/lts/v1/Sharding.ts';
import { allocationOf, shardCount } from '../../../shared/job/sharding.ts';
import { counted } from '../../../shared/text/counted.ts';
import { firstOf, maxErrorCharacters } from '../report/first-of.ts';
import { Outcome } from '../run/outcome.ts';
import type { EndedParts, NewPart, RunnerContext, Shard, ShardSteps } from '../run/runner.ts';
import { earlierRuns, requireEarlierRuns } from '../parts/find-instance.ts';
import type { JobContext } from '../run/job-context.ts';
import { addInTurns } from './add-shards.ts';
import { refuseLostBefore, waitForAfter } from './lost-hooks.ts';
import { dependsOnNodes, namedNodes, planShards, type PlannedShard } from './plan-shards.ts';
import type { RunParts, WaitHooks } from '../parts/run-parts.ts';
import { completed } from '../run/lazy-result.ts';
import { endingOf } from '../run/settle.ts';
import { customNodes } from './custom-allocation.ts';
import { takeOverPrepared } from './prepared-parts.ts';
import { fittingWorkers, previousNodes } from './shard-nodes.ts';

const awayText = 'not run, because the worker is away or may not run the job';

/** Runs a job with shards: adds them as parts, and ends with one result for all of them. */
export async function runShards(context: ShardedContext, job: Job__Output, steps: ShardSteps): Promise<unknown> {
  const { parts, attempt } = context;
  const sharding = { ...(job.sharding as Sharding__Output), allocation: allocationOf(job.sharding ?? {}) };
  const needsWorkers = dependsOnNodes(sharding);
  // If the shards depend only on the job, reading one of them is enough.
  const limit = needsWorkers ? Number.POSITIVE_INFINITY : 1;
  const stored = attempt > 1 ? await addedShards(parts, limit) : [];
  const { runId, shards: earlier } = await earlierShards(context, job, limit);
  if (runId === undefined && stored.length === 0) await requireEarlierRuns(context, job);
  const takesOver = earlier.some(({ count }) => needsWorkers || count === shardCount(sharding));
  // Shards that have run do not run again, so a second `before` would undo their work.
  const prepares = steps.before !== undefined && stored.length === 0 && !takesOver;
  if (prepares) await refuseLostBefore(context, job);
  const prepared = prepares ? await steps.before?.(context) : undefined;
  const ending = endingOf(await completed(prepared));
  if (ending !== undefined) return ending;
  // No later attempt calls `before`, so its unread failures count now.
  if (parts.unread.error !== undefined) return Outcome.failed(parts.unread.error);
  if (steps.before && runId && takesOver && stored.length === 0) await takeOverPrepared(context, runId);
  // Shards of an earlier attempt stay as they are, even if there are other workers now.
  const known = needsWorkers ? stored : [];
  const workers = needsWorkers ? await fittingWorkers(context) : [];
  const isBalanced = sharding.allocation === 'SHARD_ALLOCATION_BALANCED';
  const last = isBalanced ? await previousNodes(context, workers) : undefined;
  let added = planShards(
    { ...job, sharding },
    { workers, known, earlier: needsWorkers ? earlier : [], last: last ?? new Map() },
  );
  if (sharding.allocation === 'SHARD_ALLOCATION_CUSTOM' && added.length > 0) {
    const nodes = await customNodes(steps.allocate, context, { sharding, shards: [...known, ...added], workers });
    added = added.map((shard) => ({ ...shard, node: nodes.get(shard.index) }));
  }
  if (added.some(({ node }) => node !== undefined)) added = await placeInGroup(context, added, last);
  const shards = [...known, ...added];
  const hooks: ShardHooks = bindsShards(sharding) ? await broadcastHooks(context, job, shards, runId) : {};
  const newParts = added.map((shard) => partOf(job, shard));
  const { max_parallel: maxParallel } = sharding;
  const names = new Set(shards.map(({ index }) => String(index)));
  const wait = async (): Promise<EndedParts> => {
    if (maxParallel === 0) await parts.add(newParts);
    else await addInTurns(context, { added: newParts, names, maxParallel }, hooks.poll);
    return parts.wait(hooks, steps.after !== undefined);
  };
  if (steps.after !== undefined && shards.length > 0)
    return steps.after(context, parts.unread.watch('', await waitForAfter(context, job, names, wait)));
  await wait();
  return resultOf(context, shards, hooks);
}

/** The context of a run with shards. */
export type ShardedContext = RunnerContext & Pick<JobContext, 'parts' | 'calls' | 'hookMark' | 'markHook'>;

interface ShardHooks extends WaitHooks {
  /** Whether a shard of a broadcast was cancelled because its worker is away. */
  isSkipped?: (part: Instance__Output) => boolean;
}

/**
 * Enters shards into the loads of the group, and returns them with the nodes that its tracker answers.
 *
 * @param last the nodes of the previous run, if the job is balanced
 */
async function placeInGroup(
  { calls, signal, instanceId, fencingToken, job }: ShardedContext,
  planned: PlannedShard[],
  last: ReadonlyMap<number, string> | undefined,
): Promise<PlannedShard[]> {
  const { shards } = await calls.call(signal, 'JobService/PlaceShards', {
    instance_id: instanceId,
    node_group: job.nodeGroup,
    fencing_token: fencingToken,
    shards: planned.map(({ index, node }) => ({ index, node_id: (last ? last.get(index) : node) ?? '' })),
  });
  return planned.map((shard, at) => ({ ...shard, node: shards[at]?.node_id || shard.node }));
}

/** Finds the newest repeated run that has shards, and returns its first shards. */
async function earlierShards(
  context: ShardedContext,
  job: Job__Output,
  limit: number,
): Promise<{ runId?: string; shards: Shard[] }> {
  for await (const { instance_id: runId } of earlierRuns(context, job)) {
    const shards = await addedShards(context.parts, limit, runId);
    if (shards.length > 0) return { runId, shards };
  }
  return { shards: [] };
}

/** Returns the first shards of a run. Default: this run, to which an earlier attempt has added them. */
async function addedShards(parts: RunParts, limit: number, instanceId?: string): Promise<Shard[]> {
  const shards: Shard[] = [];
  const options = { withJobs: true, pageSize: Math.min(limit, 1_000), ...(instanceId && { instanceId }) };
  for await (const { job } of parts.list([], options)) if (job?.shard && shards.push(job.shard) >= limit) break;
  return shards;
}

/**
 * Creates the hooks of a broadcast, which cancel shards that wait for an absent worker. These shards do not count,
 * unless a user asked for exactly these workers, by name or by repeating the run.
 */
async function broadcastHooks(
  context: ShardedContext,
  job: Job__Output,
  shards: readonly Shard[],
  earlierRun: string | undefined,
): Promise<ShardHooks> {
  const { parts } = context;
  // Any worker can report the result that a shard takes over.
  const takenOver = new Set<string | undefined>();
  if (earlierRun !== undefined)
    for await (const part of parts.list(['INSTANCE_STATE_SUCCEEDED'], { instanceId: earlierRun }))
      takenOver.add(part.job?.task_id);
  const nodes = new Map(shards.map(({ index, parameter }) => [String(index), parameter]));
  const poll = async (): Promise<boolean> => {
    const waiting: { id: string; node: string; text: string }[] = [];
    for await (const { instance_id: id, job: part, ...run } of parts.list([
      'INSTANCE_STATE_WAITING',
      'INSTANCE_STATE_READY',
    ])) {
      const node = nodes.get(part?.task_id ?? '');
      if (node !== undefined && !takenOver.has(part?.task_id)) waiting.push({ id, node, text: awayTextOf(run) });
    }
    if (waiting.length === 0) return false;
    const presentNodes = new Set((await fittingWorkers(context)).map(({ nodeId }) => nodeId));
    for (const { id, text } of waiting.filter(({ node }) => !presentNodes.has(node))) {
      await parts.cancel(id, text, 'END_CAUSE_WORKER_AWAY');
    }
    return true;
  };
  const needsAll = earlierRun !== undefined || namedNodes(job.placement) !== undefined;
  const isSkipped = (part: Instance__Output): boolean =>
    part.state === 'INSTANCE_STATE_CANCELLED' && part.attempt === 0 && endCauseOf(part) === 'END_CAUSE_WORKER_AWAY';
  return { poll, isSkipped, counts: (part) => needsAll || !isSkipped(part) };
}

function awayTextOf({ attempt, lost_times: losses }: Pick<Instance__Output, 'attempt' | 'lost_times'>): string {
  if (losses > 0) return 'its worker was lost while it ran';
  return attempt > 0 ? 'begun, but not finished, because the worker is away or may not run the job' : awayText;
}

/** Whether each shard may run only on the worker that it was made for. */
function bindsShards({ broadcast, every_index: runsEveryIndex }: Sharding__Output): boolean {
  return broadcast && !runsEveryIndex;
}

/** Fields that a shard inherits from its job. The rest applies to the run as a whole. */
const inheritedFields = fieldsWhere(({ inShards }) => inShards);

function partOf(job: Job__Output, { node, ...shard }: PlannedShard): NewPart & { shard: Shard } {
  const { placement, sharding } = job;
  const isBound = sharding !== null && bindsShards(sharding);
  // A placement cannot both prefer one node and allow only some others, and the job's own restriction matters more.
  const keepsPlacement = node === undefined || (!isBound && namedNodes(placement) !== undefined);
  // Returns the placement on one node. The node is already chosen, so an order no longer applies.
  const onNode = (nodeId: string): NewPlacement => ({
    ...placement,
    order: 'NODE_ORDER_UNSPECIFIED',
    nodes: [nodeId],
    only_nodes: isBound,
    wait: !isBound,
  });
  return {
    ...Object.fromEntries(inheritedFields.map((name) => [name, job[name]])),
    placement: keepsPlacement ? placement : onNode(node),
    name: String(shard.index),
    shard,
  };
}

async function resultOf(
  { parts, signal }: ShardedContext,
  shards: readonly Shard[],
  { counts = () => true, isSkipped }: ShardHooks,
): Promise<Outcome> {
  const failed: string[] = [];
  const absent: string[] = [];
  let failedParts = 0;
  for await (const part of parts.list([])) {
    if (part.state === 'INSTANCE_STATE_SUCCEEDED' || parts.isInBatch(part)) continue;
    if (isForDeletedRun(endCauseOf(part))) noteCause(signal, 'END_CAUSE_EARLIER_RUN_DELETED');
    const name = part.job?.task_id ?? '';
    const shard = shards.find(({ index }) => String(index) === name);
    if (shard === undefined) failedParts++;
    const parameter = (shard?.parameter ?? '').slice(0, maxErrorCharacters);
    const [line = ''] = isSkipped?.(part) ? [awayText] : part.message.split('\n');
    if (!counts(part)) absent.unshift(parameter);
    else failed.unshift(`${name}${parameter === '' ? '' : ` (${parameter})`}: ${line.slice(0, maxErrorCharacters)}`);
  }
  const count = shards.length - absent.length;
  // A broadcast that another attempt or run has completed does not know the names of the workers that got no shard.
  const gone = absent.length + (isSkipped === undefined ? 0 : (shards[0]?.count ?? 0) - shards.length);
  const names = absent.length === 0 ? '' : `: ${firstOf(absent).join(', ')}`;
  const left = gone === 0 ? '' : `; ${gone} ${gone === 1 ? 'worker' : 'workers'} had left${names}`;
  if (count === 0) return Outcome.failed(`no connected worker may run the job${left}`);
  if (failed.length === 0) return Outcome.success(`${count} of ${count} shards succeeded${left}`);
  const further = failedParts === 0 ? '' : `, and ${counted(failedParts, 'part')}`;
  return Outcome.failed(
    [`${failed.length - failedParts} of ${count} shards failed${further}${left}`, ...firstOf(failed)].join('\n'),
  );
}
