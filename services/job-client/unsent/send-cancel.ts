import { toLtsError } from '../../../shared/errors/lts-error.ts';
import type { StoredEntry } from '../../../shared/failstore/entry.ts';
import { isId, timeOfId } from '../../../shared/ids.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import { storedCancel } from './entries.ts';

const liveStates = ['INSTANCE_STATE_WAITING', 'INSTANCE_STATE_READY', 'INSTANCE_STATE_EXECUTING'] as const;

/**
 * Sends a stored cancel. A cancel by task applies only to jobs that existed at its time: its live instances
 * that are old enough. If it has a schedule that is, the tracker refuses the cancel. Jobs that are gone are ignored. Throws LtsError.
 */
export async function sendCancel(deps: CallDeps, entry: StoredEntry, timeoutMs: number): Promise<void> {
  const { instanceId, requestId = '', taskId, nodeGroup, skipsHandlers, at } = storedCancel(entry);
  const common = { node_group: nodeGroup, ...(skipsHandlers && { skip_handlers: true }) };
  const targetsSchedule = instanceId === '' && (await isScheduleBefore(deps, nodeGroup, taskId, at, timeoutMs));
  const ids =
    instanceId === '' && !targetsSchedule
      ? await instancesBefore(deps, nodeGroup, taskId, at, timeoutMs)
      : [instanceId];
  for (const id of ids) {
    await unlessGone(
      callOwner(
        deps,
        'JobService/CancelJob',
        id === '' ? { task_id: taskId, ...common } : { instance_id: id, request_id: requestId, ...common },
        timeoutMs,
      ),
    );
  }
}

/** Returns the result of the call, or undefined if its target does not exist. */
async function unlessGone<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (['INSTANCE_NOT_FOUND', 'NOT_FOUND'].includes(toLtsError(error).reason)) return undefined;
    throw error;
  }
}

async function isScheduleBefore(
  deps: CallDeps,
  nodeGroup: string,
  taskId: string,
  at: number,
  timeoutMs: number,
): Promise<boolean> {
  const request = { node_group: nodeGroup, task_id: taskId, live_only: true };
  const found = await unlessGone(callOwner(deps, 'ScheduleService/GetSchedule', request, timeoutMs));
  const id = found?.schedule?.schedule_id ?? '';
  return isId(id) && timeOfId(id) <= at;
}

async function instancesBefore(
  deps: CallDeps,
  nodeGroup: string,
  taskId: string,
  at: number,
  timeoutMs: number,
): Promise<string[]> {
  const request = { node_group: nodeGroup, task_id: taskId, states: [...liveStates], page_size: 100 };
  const response = await callOwner(deps, 'AdminService/ListInstances', request, timeoutMs);
  return response.instances.map((instance) => instance.instance_id).filter((id) => isId(id) && timeOfId(id) <= at);
}
