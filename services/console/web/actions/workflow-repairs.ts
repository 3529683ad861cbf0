import { stepOfPart } from '../../../../shared/workflow/changed-steps.ts';
import { askAgain } from '../components/ask-again.tsx';
import { isLive } from '../components/run-table.tsx';
import { runAddress } from '../state/address.ts';
import type { Method, Run } from '../state/calls.ts';
import { repairableStates, stateOf } from '../state/run-states.ts';
import { t } from '../texts/texts.ts';
import { readOuterRuns } from '../workflow/outer-run.ts';
import type { Action } from './action.tsx';

const stepChoices = ['fromHere', 'assume', 'skip'] as const;
/** A way to go on from a step: run it again, mark it as succeeded, or skip it. */
export type StepChoice = (typeof stepChoices)[number];

/** Returns the RPC that repairs a workflow, and the group in which the user needs the right to call it. */
function rightFor(workflow: Run): { method: Method; group: string | undefined } {
  const method = isLive(workflow) ? 'JobService/ChangeWorkflow' : 'JobService/RetryJobs';
  return { method, group: workflow.job?.node_group };
}

/** Returns the repairs of a failed or cancelled step of a workflow run. */
export function stepRepairs(workflow: Run, choose: (choice: StepChoice) => void | Promise<void>): Action[] {
  return stepChoices.map((choice) => ({
    ...rightFor(workflow),
    label: `${t.workflow[choice]}…`,
    ...(choice === 'skip' && { help: t.workflow.skipHelp }),
    run: () => choose(choice),
  }));
}

/** The workflow run through which a step is repaired. */
interface RepairTarget {
  workflow: Run;
  /** Name of its step that is the failed one, or that contains it. */
  step: string;
  /** Whether the failed step is further inside. A decision about `step` would then cover other steps too. */
  isNested: boolean;
}

/** Returns the innermost workflow that is live, or else the outermost: an ended one is retried only with its parent. */
function targetOf({ parent, job }: Run, outer: readonly Run[]): RepairTarget | undefined {
  const at = outer.findIndex((each) => isLive(each) || each.parent === undefined);
  const workflow = outer[at];
  if (outer[0]?.job?.workflow === undefined || workflow?.job?.workflow === undefined) return undefined;
  const task = job?.task_id ?? '';
  // The task id of a step in another group begins with the id of its workflow.
  const ownName = parent === undefined ? task.slice(task.indexOf('/') + 1) : task;
  return { workflow, step: stepOfPart(at === 0 ? ownName : (outer[at - 1]?.job?.task_id ?? '')), isNested: at > 0 };
}

/** Opens the dialog of a repair. Without a choice, an ended workflow runs all its failed steps again. */
async function askRepair(run: Run, outer: readonly Run[], choice?: StepChoice): Promise<void> {
  // The workflow may have ended since the page was opened.
  const target = targetOf(run, await readOuterRuns(outer[0]?.instance_id));
  if (target === undefined || (target.isNested && choice !== undefined)) throw new Error(t.workflow.cannotRepair);
  const { workflow, step } = target;
  if (choice === undefined && repairableStates.includes(stateOf(workflow))) return askAgain(workflow, true);
  const { readAndConfirmStepAction } = await import('../workflow/step-actions.tsx');
  await readAndConfirmStepAction(workflow, choice ?? 'fromHere', step);
}

/**
 * Returns the actions on the page of a failed or cancelled step that repair its workflow. Undefined for any other run.
 *
 * @param outer the runs around it, the innermost first
 */
export function workflowRepairs(
  run: Run,
  outer: readonly Run[],
): { main: Action; more: Action[]; isPrimary: boolean } | undefined {
  const target = repairableStates.includes(stateOf(run)) ? targetOf(run, outer) : undefined;
  if (target === undefined) return undefined;
  const { workflow, isNested } = target;
  if (workflow.retried_as !== undefined)
    return {
      main: { label: t.workflow.openRepair, href: runAddress(workflow.retried_as) },
      more: [],
      isPrimary: false,
    };
  return {
    main: { ...rightFor(workflow), label: t.workflow.repair, icon: 'again', run: () => askRepair(run, outer) },
    more: isNested ? [] : stepRepairs(workflow, (choice) => askRepair(run, outer, choice)),
    isPrimary: stateOf(workflow) !== 'SUCCEEDED' && !workflow.repaired,
  };
}
