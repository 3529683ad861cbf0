import { RunParts } from '../../services/task-tracker/parts/run-parts.ts';
import { type ShardedContext, runShards } from '../../services/task-tracker/shards/run-shards.ts';
import type { TaskFacts } from '../../services/task-tracker/run/run.ts';
import type { Job__Output } from '../../shared/grpc/generated/lts/v1/Job.ts';
import type { Sharding } from '../../shared/grpc/generated/lts/v1/Sharding.ts';
import { Random } from './random.ts';
import { ownerCalls, type Surroundings } from './sim-calls.ts';

/** Returns the shards of a job, or undefined for most jobs. They follow only from the id. */
export function makeSharding(id: string, hasNodes: boolean): Sharding | undefined {
  const random = new Random(Number.parseInt(id.slice(-8), 16) + 2);
  if (!random.chance(0.05)) return undefined;
  const limit = { max_parallel: random.pick([0, 0, 1, 2]) };
  if (random.chance(0.3)) return { broadcast: true, every_index: false, ...limit };
  const count = random.int(0, 4);
  const disabled = count > 1 && random.chance(0.3) ? [0] : [];
  const allocation = hasNodes ? undefined : random.pick([undefined, undefined, 'AVERAGE', 'BALANCED'] as const);
  return {
    count,
    disabled,
    ...limit,
    ...(allocation === undefined ? {} : { allocation: `SHARD_ALLOCATION_${allocation}` }),
  };
}

/** Runs the shards of a job with the code of the worker library. Resolves with whether all succeeded. */
export async function runSharded(
  around: Surroundings,
  { instanceId, fencingToken, attempt, scheduledTime }: TaskFacts,
  job: Job__Output,
  signal: AbortSignal,
  onWaiting: () => void,
): Promise<boolean> {
  const { node_group: nodeGroup, task_id: taskId } = job;
  const root = job.root_run ?? { task_id: taskId, scheduled_time: scheduledTime };
  const calls = ownerCalls(around);
  const parts = new RunParts(
    {
      instanceId,
      fencingToken,
      nodeGroup,
      isPart: false,
      repeats: '',
      root,
      signal,
      onWaiting,
      warn: () => undefined,
    },
    calls,
  );
  const outcome = await runShards(
    { parts, calls, signal, attempt, instanceId, fencingToken, job: { nodeGroup } } as unknown as ShardedContext,
    job,
    {},
  );
  return (outcome as { outcome: string }).outcome === 'ATTEMPT_OUTCOME_SUCCESS';
}
