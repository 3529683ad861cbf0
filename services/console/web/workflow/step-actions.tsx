import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.js';
import { ask } from '../components/dialog.js';
import type { Notice } from '../components/notice.js';
import { runAgain } from '../components/run-actions.js';
import { isLive } from '../components/run-table.js';
import { call } from '../state/call.js';
import type { Request, Run } from '../state/calls.js';
import { t } from '../texts/texts.js';
import type { KnownSteps } from './shown-steps.js';
import { stepsOfRetry, remainingSteps } from '../../../../shared/workflow/predict-steps.js';
import type { PlanRow } from '../../../../shared/rerun/plan.js';
import { PlanOf, readRetryPlan } from '../plan/plan.js';

/** Actions on a step: the RetryJobs field for an ended run, and the ChangeWorkflow value for a live one. */
const choices = {
  fromHere: { field: 'from_steps', change: 'WORKFLOW_CHANGE_RUN_STEP' },
  assume: { field: 'succeeded_steps', change: 'WORKFLOW_CHANGE_STEP_SUCCEEDED' },
  skip: { field: 'skipped_steps', change: 'WORKFLOW_CHANGE_SKIP_STEP' },
} as const;
export type StepChoice = keyof typeof choices;

const maxListedSteps = 12;

/** Returns the RPC that changes the steps of this run. */
export function methodFor(run: Run): 'JobService/ChangeWorkflow' | 'JobService/RetryJobs' {
  return isLive(run) ? 'JobService/ChangeWorkflow' : 'JobService/RetryJobs';
}

/** Changes a live workflow run. */
export async function changeWorkflow(
  run: Run,
  change: Pick<Request<'JobService/ChangeWorkflow'>, 'change' | 'step' | 'force'>,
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
    run: (force) => (isLive(run) ? changeWorkflow(run, { change, step, force }) : runAgain(run, { ...asked, force })),
  });
}
