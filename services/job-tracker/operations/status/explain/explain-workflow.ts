import type { ExplainInstanceResponse } from '../../../../../shared/grpc/generated/lts/v1/ExplainInstanceResponse.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import type { Workflow } from '../../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { elsewhereId } from '../../../../../shared/workflow/elsewhere-id.ts';
import { nextSteps, planSteps } from '../../../../../shared/workflow/plan-steps.ts';
import { proxiedStep } from '../../../../../shared/workflow/step-elsewhere.ts';
import { withItemSteps } from '../../../../../shared/workflow/step-items.ts';
import type { StoredSteps } from '../../../../../shared/workflow/changed-steps.ts';
import { type StepPart, storedSteps } from '../../../core/reads/stored-steps.ts';
import type { Execution } from '../../../core/queue/owned-groups.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';

/** Maximum number of steps that one explanation covers. */
const maxSteps = 5;

/**
 * Explains why a running workflow does not continue: it is held, a user has to decide, or its steps wait themselves.
 *
 * @param explainStep explains the run of a step
 */
export async function explainWorkflow(
  store: WithStatus<'listByIds' | 'findInstance'>,
  instance: InstanceRow,
  job: Job__Output,
  run: Pick<Execution, 'scheduledAt'>,
  explainStep: (id: string) => Promise<ExplainInstanceResponse>,
): Promise<WaitCause[]> {
  const { id } = instance;
  const cause = (message: string): WaitCause => ({ reason: 'WAIT_REASON_PARTS', message });
  const elsewhere = proxiedStep(job);
  if (elsewhere !== undefined) {
    const there = elsewhereId(elsewhere.name ?? '', id, run.scheduledAt);
    return [cause(`it runs in group ${elsewhere.job?.node_group} as ${there}; see: lts job explain ${there}`)];
  }
  const { parts, holds, limits } = await explainHolds(store, instance, job);
  const causes = [...holds, ...limits].map(cause);
  const open = [...parts].filter(([, part]) => part.ended_at === 0).slice(0, maxSteps);
  for (const [step, part] of open) {
    const { causes: own = [] } = await explainStep(part.id);
    if (own.length === 0) causes.push(cause(`step ${step} runs: lts job get ${part.id}`));
    else causes.push(...own.map((each) => ({ ...each, message: `step ${step}: ${each.message}` })));
  }
  return causes;
}

/** Returns the steps of a workflow, and the reasons for which it waits for a person or for its limit. */
export async function explainHolds(
  store: WithStatus<'listByIds' | 'findInstance'>,
  instance: InstanceRow,
  job: Job__Output,
): Promise<{ parts: StoredSteps<StepPart>['parts']; holds: string[]; limits: string[] }> {
  const { id } = instance;
  const { parts, begun, rerun, isHeld } = await storedSteps(store, instance, job.rerun);
  const holds = isHeld ? [`the workflow is held; let it go on with: lts workflow release ${id}`] : [];
  const workflow = withItemSteps<Workflow>(job.workflow ?? {});
  const plan = planSteps(workflow, begun, rerun);
  const { over, failures } = plan;
  const [first, ...others] = nextSteps(workflow, plan).queued;
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  const limits = first
    ? [`step ${first.name}${more}: max_parallel is ${workflow.max_parallel}, so another step must end first`]
    : [];
  if (over && job.workflow?.on_failure === 'FAILURE_ACTION_HOLD')
    for (const step of failures.slice(0, maxSteps))
      holds.push(
        `step ${step} has failed, and somebody has to decide: lts step retry (or succeed, or skip) ${id} ${step}`,
      );
  return { parts, holds, limits };
}
