import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import { isId } from '../../../../shared/ids.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';
import { findPart } from './find-part.ts';
import { jobOfProxy } from './proxies.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { runNamedIn, taskOfStep } from '../../../../shared/workflow/step-elsewhere.ts';

/** Reads a run and the runs of which it is a part or a step, in any group, from the innermost one. */
export async function runsAround(store: WithStatus<'findInstance'>, id: string): Promise<InstanceRow[]> {
  const runs = new Map<string, InstanceRow>();
  let run = await store.status.findInstance({ id });
  while (run !== undefined && !runs.has(run.id)) {
    runs.set(run.id, run);
    run = await (run.parent === undefined ? workflowOf(store, run) : store.status.findInstance({ id: run.parent }));
  }
  return [...runs.values()];
}

/** Finds the run of a step or part in another group. The task id names it, and counts only if the run names the group. */
async function workflowOf(
  store: WithStatus<'findInstance'>,
  { taskId, nodeGroup }: InstanceRow,
): Promise<InstanceRow | undefined> {
  const id = runNamedIn(taskId) ?? '';
  const run = isId(id) ? await store.status.findInstance({ id }) : undefined;
  if (!run?.job || run.nodeGroup === nodeGroup || run.endedAt !== 0) return undefined;
  const { workflow } = readGivenFields(run.job);
  if (!workflow) {
    const proxy = await findPart(store, id, taskId.slice(taskOfStep(id, '').length));
    return jobOfProxy(proxy)?.nodeGroup === nodeGroup ? run : undefined;
  }
  const { steps } = withItemSteps(workflow);
  return steps.some(({ name, job }) => taskOfStep(id, name) === taskId && job?.node_group === nodeGroup)
    ? run
    : undefined;
}
