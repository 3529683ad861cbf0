/**
 * The nodes of the shards of each group, over which BALANCED evens out the loads.
 *
 * The jobs of a group are placed one after the other, so those that fire together see each other. An active schedule counts
 * also between its runs, and its nodes are a document of the catalog, which outlasts owners and the retention. Any other job
 * counts while it runs, in memory. Each call balances all schedules but keeps only the nodes of its own job. So a job gives
 * a new worker just its share, and one that does not run during a drain has not moved afterwards.
 */
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { PlacedShard__Output } from '../../../../shared/grpc/generated/lts/v1/PlacedShard.ts';
import type { PlaceShardsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/PlaceShardsRequest.ts';
import { isId } from '../../../../shared/ids.ts';
import { isSchedule } from '../../../../shared/job/check-schedule.ts';
import { listOf, message, refuse, shortText, whole } from '../../../../shared/job/field-checks.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import { allocationOf, loadOf, maxShards } from '../../../../shared/job/sharding.ts';
import { balanceShards, eligibleNodes, type LoadedShard } from '../../../../shared/shards/balance-shards.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { WorkerDirectory } from '../../core/dispatch/worker-directory.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { GroupQueue, OwnedGroups } from '../../core/queue/owned-groups.ts';
import { shardRuleOf, workersFor } from '../../core/reads/fitting-workers.ts';
import type { PlacementRule } from '../../store/placement-rule.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { Catalog, DocumentKind } from '../../store/catalog/catalog.ts';

export interface ShardLoadDeps {
  store: WithStatus<'findJobs' | 'findSchedule'>;
  catalog: Catalog;
  groups: OwnedGroups;
  ownership: Ownership;
  directory: WorkerDirectory;
  clock: Clock;
}

type ShardNodes = [index: number, node: string][];

/** By group. */
const shardNodes: DocumentKind<[taskId: string, nodes: ShardNodes][]> = 'shard-nodes';

interface PlacedJob {
  type: string;
  rule: PlacementRule | undefined;
  isBalanced: boolean;
  /** False while its schedule is suspended. */
  counts: boolean;
  shards: (LoadedShard & { index: number })[];
}

/** The memory of one group under one ownership. */
interface GroupLoads {
  /** By task id. */
  schedules: Map<string, PlacedJob>;
  /** Other jobs, by run id. */
  runs: Map<string, PlacedJob>;
  /** Monotonic time at which the schedules were read. */
  readAt: number;
  lastCall: Promise<unknown>;
}

/** Time after which the schedules are read again, since they may have been changed, suspended or deleted. */
const maxAgeMs = 30_000;
const shardsCheck = listOf(message({ index: whole(0, maxShards - 1, ''), node_id: shortText }), maxShards);

export class ShardLoads {
  readonly #deps: ShardLoadDeps;
  readonly #groups = new WeakMap<GroupQueue, GroupLoads>();

  constructor(deps: ShardLoadDeps) {
    this.#deps = deps;
  }

  /** Enters the shards of an attempt, and returns their nodes. Throws ATTEMPT_OVER and INVALID_ARGUMENT. */
  async place(request: PlaceShardsRequest__Output): Promise<PlacedShard__Output[]> {
    const { instance_id: id, node_group: nodeGroup, fencing_token: fence } = request;
    const { groups, ownership } = this.#deps;
    groupCheck(nodeGroup, 'node_group');
    if (!isId(id)) refuse('instance_id', id, 'use that of the task');
    shardsCheck(request.shards, 'shards');
    const partition = ownership.require(nodeGroup, fence);
    const execution = groups.executions.get(id);
    if (execution?.fence !== fence || execution.nodeGroup !== nodeGroup)
      throw new LtsError('ATTEMPT_OVER', `the attempt is not the current one of run ${id} in group ${nodeGroup}`);
    const group = groups.group(nodeGroup, partition);
    const loads = this.#groups.getOrInsertComputed(group, () => ({
      schedules: new Map(),
      runs: new Map(),
      readAt: -Infinity,
      lastCall: Promise.resolve(),
    }));
    const placed = loads.lastCall.then(() => this.#place(loads, request, execution.attempt > 1));
    loads.lastCall = placed.catch(() => undefined);
    return placed;
  }

  /** @param mayBePartial whether an earlier attempt may have added the other shards */
  async #place(
    loads: GroupLoads,
    request: PlaceShardsRequest__Output,
    mayBePartial: boolean,
  ): Promise<PlacedShard__Output[]> {
    const { instance_id: id, node_group: nodeGroup, shards } = request;
    const { store, groups, catalog, clock, ownership } = this.#deps;
    const job = decodeJob((await store.status.findJobs([id]))[0] ?? Buffer.alloc(0));
    if (!job.sharding) refuse('instance_id', id, 'its job has no shards');
    const stored = await catalog.find(shardNodes, nodeGroup);
    if (clock.monotonic() - loads.readAt > maxAgeMs) await this.#read(loads, nodeGroup, stored?.value ?? []);
    const owned = groups.partitions.get(ownership.require(nodeGroup));
    for (const runId of loads.runs.keys()) if (!groups.executions.has(runId)) loads.runs.delete(runId);
    const [jobs, key] = isSchedule(job) && !job.pin ? [loads.schedules, job.task_id] : [loads.runs, id];
    const before = new Map(nodesOf(jobs.get(key)));
    const nodes = new Map(mayBePartial ? before : []);
    for (const { index, node_id: node } of shards) nodes.set(index, (isBalanced(job) && before.get(index)) || node);
    const own = placedJob(job, [...nodes], true);
    jobs.set(key, own);
    if (own.isBalanced) this.#balance(loads, own, nodeGroup);
    const value = Array.from(loads.schedules, ([taskId, each]): [string, ShardNodes] => [taskId, nodesOf(each)]);
    if (value.length > 0) await catalog.put(shardNodes, nodeGroup, value, stored, owned);
    else if (stored) await catalog.delete(stored);
    const placed = new Map(nodesOf(own));
    return shards.map(({ index }) => ({ index, node_id: placed.get(index) ?? '' }));
  }

  async #read(loads: GroupLoads, nodeGroup: string, stored: readonly [string, ShardNodes][]): Promise<void> {
    const schedules = new Map<string, PlacedJob>();
    for (const [taskId, nodes] of stored) {
      const row = await this.#deps.store.status.findSchedule(nodeGroup, taskId);
      const job = row?.job && decodeJob(row.job);
      if (job?.sharding && (job.sharding.broadcast || allocationOf(job.sharding) !== 'SHARD_ALLOCATION_UNSPECIFIED'))
        schedules.set(taskId, placedJob(job, nodes, row?.state === 'ACTIVE'));
    }
    [loads.schedules, loads.readAt] = [schedules, this.#deps.clock.monotonic()];
  }

  #balance({ schedules, runs }: GroupLoads, own: PlacedJob, nodeGroup: string): void {
    const { all } = this.#deps.directory.ofGroup(nodeGroup);
    const scheduled = new Set([...schedules.values()].filter(({ counts }) => counts));
    const jobs = [...scheduled, ...runs.values()].map((job) => {
      // Only a job that will be cut again can move.
      const mayMove = job.isBalanced && (job === own || scheduled.has(job));
      const fitting = mayMove ? workersFor(all, job.type, job.rule).map(({ identity }) => identity.nodeId) : [];
      return { shards: job.shards, eligible: eligibleNodes(fitting, job.rule?.nodes) };
    });
    const running = new Map(Array.from(all, ({ identity, executions }) => [identity.nodeId, executions.size]));
    const nodes = balanceShards(
      jobs,
      Array.from(running, ([nodeId, count]) => ({ nodeId, running: count })),
    );
    for (const shard of own.shards) shard.node = nodes.get(shard);
  }
}

const isBalanced = ({ sharding }: Job__Output): boolean => allocationOf(sharding ?? {}) === 'SHARD_ALLOCATION_BALANCED';

function placedJob(job: Job__Output, nodes: ShardNodes, counts: boolean): PlacedJob {
  const shards = nodes.map(([index, node]) => ({ index, node, load: loadOf(job.sharding ?? {}, index) }));
  return { type: job.type || 'default', rule: shardRuleOf(job), isBalanced: isBalanced(job), counts, shards };
}

function nodesOf(job: PlacedJob | undefined): ShardNodes {
  return job?.shards.map(({ index, node = '' }) => [index, node]) ?? [];
}
