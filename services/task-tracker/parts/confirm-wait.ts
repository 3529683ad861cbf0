/* The checks at the end of a wait for parts. */
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { endCauseOf } from '../../../shared/job/ends/end-cause.ts';
import { noteCause } from '../run/noted-cause.ts';
import type { InstanceState } from '../../../shared/grpc/generated/lts/v1/InstanceState.ts';
import { DoNotRetry } from '../run/outcome.ts';
import { findInstance, unlessNotFound } from './find-instance.ts';
import type { OwnerCalls } from './owner-calls.ts';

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

/**
 * After a pause of the worker, another attempt may have gone on. The code after the wait must not begin here too, and not
 * in a retry that has left out a half-done part.
 *
 * @param endedWait the number of the wait, or 0 if no code follows it
 */
export async function requireCurrent(
  calls: OwnerCalls,
  { signal, nodeGroup, instanceId, attempt }: Waiter,
  endedWait: number,
): Promise<void> {
  if (attempt === undefined) return;
  const request = { instance_id: instanceId, node_group: nodeGroup, without_payload: true, ended_wait: endedWait };
  const found = await calls.call(signal, 'AdminService/GetInstance', request).catch(unlessNotFound);
  if (found?.instance?.attempt !== attempt || !onWorker.includes(found.instance.state))
    throw new LtsError('PARENT_OVER', `attempt ${attempt} of this run is over`);
  if (!found.left_out_parts) return;
  noteCause(signal, endCauseOf({ end_cause: found.left_out_cause }));
  throw new DoNotRetry(found.left_out_parts);
}
