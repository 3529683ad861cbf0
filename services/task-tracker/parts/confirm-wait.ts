/* The checks at the end of a wait for parts. Each throws PARENT_OVER. */
import { LtsError } from '../../../shared/errors/lts-error.js';
import type { InstanceState } from '../../../shared/grpc/generated/lts/v1/InstanceState.js';
import { findInstance } from './find-instance.js';
import type { OwnerCalls } from './owner-calls.js';

interface Waiter {
  instanceId: string;
  nodeGroup: string;
  attempt?: number;
  signal: AbortSignal;
}

const onWorker: InstanceState[] = ['INSTANCE_STATE_EXECUTING', 'INSTANCE_STATE_CANCELLING'];

/** Parts that a rewind of the store has lost would pass for ended ones. The newest is lost first. */
export async function requireStored(
  calls: OwnerCalls,
  { signal, nodeGroup }: Waiter,
  newestId?: string,
): Promise<void> {
  if (!newestId) return;
  if (await findInstance(calls, signal, { instance_id: newestId, node_group: nodeGroup })) return;
  throw new LtsError('PARENT_OVER', 'the store has lost parts of this run; its next attempt adds them again');
}

/** After a pause of the worker, another attempt may have gone on. The code after the wait must not begin here too. */
export async function requireCurrent(
  calls: OwnerCalls,
  { signal, nodeGroup, instanceId, attempt }: Waiter,
): Promise<void> {
  if (attempt === undefined) return;
  const run = await findInstance(calls, signal, { instance_id: instanceId, node_group: nodeGroup });
  if (run?.attempt === attempt && onWorker.includes(run.state)) return;
  throw new LtsError('PARENT_OVER', `attempt ${attempt} of this run is over`);
}
