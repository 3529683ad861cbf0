/* Reads the workers among which the shards of a run are divided. */
import type { ShardWorker } from '../../../shared/shards/balance-shards.ts';
import type { JobContext } from '../run/job-context.ts';

type Context = Pick<JobContext, 'calls' | 'signal' | 'instanceId' | 'job' | 'parts'>;

/** The workers that may run the shards of the run, one for each node id. */
export async function fittingWorkers({
  calls,
  signal,
  instanceId,
}: Omit<Context, 'job' | 'parts'>): Promise<(ShardWorker & { tags: string[] })[]> {
  const { nodes } = await calls.call(signal, 'AdminService/ListNodes', { may_run: instanceId });
  return nodes.map(({ node_id: nodeId, running, tags }) => ({ nodeId, running, tags }));
}

/** Returns which of these workers ran each shard in the previous run of the job. */
export async function previousNodes(
  { calls, signal, job, parts }: Context,
  workers: readonly ShardWorker[],
): Promise<Map<number, string>> {
  const { instances } = await calls.call(signal, 'AdminService/ListInstances', {
    node_group: job.nodeGroup,
    task_id: job.taskId,
    states: ['INSTANCE_STATE_SUCCEEDED', 'INSTANCE_STATE_FAILED'],
    page_size: 1,
  });
  const nodes = new Map<number, string>();
  const [previous] = instances;
  if (previous === undefined) return nodes;
  const read = async ({ nodeId }: ShardWorker): Promise<void> => {
    for await (const shard of parts.list([], { instanceId: previous.instance_id, worker: nodeId }))
      nodes.set(Number(shard.job?.task_id), nodeId);
  };
  await Promise.all(workers.map(read));
  return nodes;
}
