/** Reads along the link between the proxy of a step and its job in another group. */
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { isId } from '../../../../shared/ids.ts';
import { elsewhereId } from '../../../../shared/workflow/elsewhere-id.ts';
import { proxiedStep, runNamedIn } from '../../../../shared/workflow/step-elsewhere.ts';
import { findPart, partsNamed } from './find-part.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

type Store = WithStatus<'findInstance'>;

/** Returns the job that a run submits to another group. Undefined if the run is no proxy. */
export function jobOfProxy(run: InstanceRow | undefined): Pick<InstanceRow, 'id' | 'nodeGroup'> | undefined {
  const step = run?.job && proxiedStep(readGivenFields(run.job));
  return step && { id: elsewhereId(step.name ?? '', run.id, run.createdAt), nodeGroup: step.job?.node_group ?? '' };
}

/**
 * Returns the earliest time at which a worker can have submitted the job of a step: the start of the first attempt of its
 * proxy. Undefined for any other job.
 */
export async function firstSubmitTime(
  store: WithStatus<'findInstance' | 'listAttempts'>,
  { instance_id: id, task_id: taskId }: Job__Output,
): Promise<number | undefined> {
  const workflow = runNamedIn(taskId) ?? '';
  if (!isId(workflow)) return undefined;
  const proxies = await partsNamed(store, workflow, taskId.slice(workflow.length + 1), true);
  const proxy = proxies.find((run) => jobOfProxy(run)?.id === id);
  return proxy && (await store.status.listAttempts(proxy.id)).find(({ attempt }) => attempt === 1)?.assignedAt;
}

/** Whether a job is a step whose proxy was cancelled. The rerun of such a job by its own id is none. */
export async function isAbandoned(store: Store, { id, parent, taskId }: InstanceRow): Promise<boolean> {
  const workflow = (parent === undefined && runNamedIn(taskId)) || '';
  if (!isId(workflow)) return false;
  const name = taskId.slice(workflow.length + 1);
  const proxy = await findPart(store, workflow, name);
  return proxy?.state.startsWith('CANCEL') === true && elsewhereId(name, proxy.id, proxy.createdAt) === id;
}
