import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';
import type { StepChoice } from '../actions/workflow-repairs.ts';
import { ask } from '../components/dialog.tsx';
import type { Notice } from '../components/notice.tsx';
import { runAgain } from '../components/run-actions.tsx';
import { isLive } from '../components/run-table.tsx';
import { call } from '../state/call.ts';
import type { Request, Run } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { findRuns } from '../state/find-all.ts';
import { knownSteps, type KnownSteps } from './shown-steps.ts';
import { stepsOfRetry, remainingSteps } from '../../../../shared/workflow/predict-steps.ts';
import type { PlanRow } from '../../../../shared/rerun/plan.ts';
import { PlanOf, readRetryPlan } from '../plan/plan.tsx';

/** Actions on a step: the RetryJobs field for an ended run, and the ChangeWorkflow value for a live one. */
const choices = {
  fromHere: { field: 'from_steps', change: 'WORKFLOW_CHANGE_RUN_STEP' },
  assume: { field: 'succeeded_steps', change: 'WORKFLOW_CHANGE_STEP_SUCCEEDED' },
  skip: { field: 'skipped_steps', change: 'WORKFLOW_CHANGE_SKIP_STEP' },
} as const;

const maxListedSteps = 12;

/** Changes a live workflow run. */
export async function changeWorkflow(
  run: Run,
  change: Pick<Request<'JobService/ChangeWorkflow'>, 'change' | 'step' | 'force' | 'nothing_undone'>,
): Promise<Notice> {
  const which = { node_group: run.job?.node_group ?? '', instance_id: run.instance_id ?? '' };
  const { warnings = [] } = await call('JobService/ChangeWorkflow', { ...which, ...change });
  return { text: [t.workflow.changed, ...warnings].join(' · ') };
}

/** Confirms an action on a step and lists the steps that will run. It changes a live run, or starts a new one. */
export function confirmStepAction(
  run: Run,
  workflow: Workflow,
  known: KnownSteps,
  choice: StepChoice,
  step: string,
): void {
  const { field, change } = choices[choice];
  const asked = { [field]: [step] };
  const names = (isLive(run) ? remainingSteps : stepsOfRetry)(workflow, known.begun, asked, known.rerun);
  const read = async (): Promise<PlanRow[]> => {
    if (isLive(run) && choice !== 'fromHere') return [];
    const request = { node_group: run.job?.node_group ?? '', instance_id: run.instance_id ?? '', step, force: true };
    const rows = isLive(run)
      ? (((await call('JobService/PreviewStepRetry', request)).plan ?? []) as PlanRow[])
      : await readRetryPlan(run, asked);
    // The dialog lists the steps that run.
    return rows.filter(({ fate, subject, within }) => within || subject !== 'step' || fate !== 'PLAN_FATE_RUNS');
  };
  ask({
    title: t.workflow[`${choice}Title`](step),
    body: (
      <>
        <p>{names.length === 0 ? t.workflow.nothingRuns : t.workflow.willRun(names.length)}</p>
        <ul class="names">
          {names.slice(0, maxListedSteps).map((name) => (
            <li key={name}>{name}</li>
          ))}
          {names.length > maxListedSteps && <li>{t.andMore(names.length - maxListedSteps)}</li>}
        </ul>
        <p>{t.workflow.keepsResults}</p>
        <PlanOf read={read} />
      </>
    ),
    button: t.workflow[choice],
    run: (consent) =>
      isLive(run) ? changeWorkflow(run, { change, step, ...consent }) : runAgain(run, { ...asked, ...consent }),
  });
}

/** Like `confirmStepAction`, for a page that has not read the steps of the run. */
export async function readAndConfirmStepAction(run: Run, choice: StepChoice, step: string): Promise<void> {
  const parts = await findRuns({ parent: run.instance_id ?? '', with_steps: true });
  const workflow = withItemSteps((run.job?.workflow as Workflow | undefined) ?? {});
  confirmStepAction(run, workflow, knownSteps(parts, run.job?.rerun), choice, step);
}
