/** Counts the failed steps of workflows that have succeeded all the same, which their state and result do not show. */
import { lruCache } from '../../../../shared/lru-cache.ts';
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Instance } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { elsewhereId } from '../../../../shared/workflow/elsewhere-id.ts';
import { planSteps, type StepState } from '../../../../shared/workflow/plan-steps.ts';
import { proxiedStep } from '../../../../shared/workflow/step-elsewhere.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { storedSteps } from './stored-steps.ts';

type StepCounts = Pick<Instance, 'failed_steps' | 'skipped_steps'>;
type Run = Pick<InstanceRow, 'id' | 'nodeGroup'>;
type Store = WithStatus<'findInstance' | 'findJobs' | 'listByIds'>;

/** Maximum number of nested workflows that are read for one run. One in another group counts twice, with its proxy. */
const maxNested = 100;

/** Counts by the id of a run. They never change after its end. */
const cache = lruCache<string, StepCounts>(20_000);

/** Returns the counts of a run. Empty unless it is a workflow that has succeeded with a failed step, at any depth. */
export async function stepCountsOf(store: Store, run: InstanceRow): Promise<StepCounts> {
  if (run.type !== builtInTypes.workflow || run.state !== 'SUCCEEDED') return {};
  const counts = cache.get(run.id) ?? (await readCounts(store, run));
  cache.set(run.id, counts);
  return counts;
}

async function readCounts(store: Store, root: Run): Promise<StepCounts> {
  const counts = { failed_steps: 0, skipped_steps: 0 };
  const runs = [root];
  // The loop also visits the nested workflows that it adds.
  for (const [at, run] of runs.entries()) {
    if (at > maxNested) break;
    const [bytes] = await store.status.findJobs([run.id]);
    if (!bytes?.length) continue;
    const job = readGivenFields(bytes);
    const proxied = proxiedStep({ ...job, node_group: run.nodeGroup });
    if (proxied !== undefined) {
      if (proxied.job?.workflow) runs.push(...(await runElsewhere(store, run.id, proxied)));
      continue;
    }
    const workflow = withItemSteps<Workflow>(job.workflow ?? {});
    const { parts, begun, rerun } = await storedSteps(store, run, job.rerun);
    const { states } = planSteps(workflow, begun, rerun);
    const count = (state: StepState): number => [...states.values()].filter((each) => each === state).length;
    counts.failed_steps += count('FAILED');
    counts.skipped_steps += count('SKIPPED');
    for (const { name = '', job: ofStep } of workflow.steps ?? []) {
      const part = ofStep?.workflow ? parts.get(name) : undefined;
      if (part?.state === 'INSTANCE_STATE_SUCCEEDED') runs.push({ id: part.id, nodeGroup: run.nodeGroup });
    }
  }
  return counts.failed_steps === 0 ? {} : counts;
}

/** Returns the run in another group for which an ended proxy stands. Empty if the proxy is not kept any more. */
async function runElsewhere(store: Store, proxyId: string, { name = '', job }: Step): Promise<Run[]> {
  const proxy = await store.status.findInstance({ id: proxyId });
  return proxy === undefined ? [] : [{ id: elsewhereId(name, proxyId, proxy.dueAt), nodeGroup: job?.node_group ?? '' }];
}
