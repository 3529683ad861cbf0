/* Finds the rejected approvals over which a user would pass by marking or skipping a step. */
import type { Rerun } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { obstacle, type PlanRow } from '../../../../shared/rerun/plan.ts';
import { stepOfPart } from '../../../../shared/workflow/changed-steps.ts';
import { rejectionText } from '../../../../shared/workflow/decision.ts';
import { planSteps } from '../../../../shared/workflow/plan-steps.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';
import { jobOf } from '../waiting/run-state.ts';
import { stepParts, storedSteps } from '../../core/reads/stored-steps.ts';
import { withRepeated } from '../../store/find-runs.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { type ObstacleStore, runElsewhere } from '../../core/history/done-work.ts';

/** The text of a rejection, by the name of its step. */
type Rejections = Record<string, string>;

/** Returns the rejections of these steps that no later success has replaced, in a run and in those that it repeats. */
export async function findRejections(
  store: ObstacleStore,
  run: InstanceRow,
  steps: readonly string[],
): Promise<Rejections> {
  const found = new Map<string, string>();
  const open = new Set(steps);
  for (const each of open.size > 0 ? await withRepeated(store, run) : [])
    for (const { row } of (await stepParts(store, each)).toSorted((a, b) => b.row.seq - a.row.seq)) {
      const step = stepOfPart(row.taskId);
      if (!open.has(step)) continue;
      const text = await rejectionIn(store, row);
      if (text !== undefined) found.set(step, text);
      if (text !== undefined || row.state === 'SUCCEEDED') open.delete(step);
    }
  return Object.fromEntries(found);
}

export function rejectionRows(rejections: Rejections): PlanRow[] {
  return Object.entries(rejections).flatMap(([step, text]) =>
    // Advice follows the first semicolon, and a comment must be shown whole.
    obstacle('REJECTED', `step ${step} was ${text.replaceAll('; ', ', ')}; to ask again, retry that step`),
  );
}

/** Returns the rejections of the steps that a rerun marks or skips. */
export function overruledIn(
  { succeeded_steps: succeeded = [], skipped_steps: skipped = [] }: Rerun,
  rejections: Rejections,
): Rejections {
  return Object.fromEntries(Object.entries(rejections).filter(([step]) => [...succeeded, ...skipped].includes(step)));
}

/** Returns the rejection for which a step has failed, also one in a nested workflow. */
async function rejectionIn(
  store: ObstacleStore,
  { id, type, state, endedAt }: InstanceRow,
): Promise<string | undefined> {
  const mayWait = type === builtInTypes.wait || type === builtInTypes.workflow;
  const row = mayWait && endedAt > 0 && state !== 'SUCCEEDED' ? await store.status.findInstance({ id }) : undefined;
  if (row === undefined) return undefined;
  const { workflow, rerun } = jobOf(row);
  const own = rejectionText(row.message);
  if (own !== undefined || !workflow) return own;
  const there = await runElsewhere(store, row);
  if (there) return rejectionIn(store, there);
  const { begun, rerun: decided } = await storedSteps(store, row, rerun);
  const { failures } = planSteps(withItemSteps(workflow), begun, decided);
  return Object.values(await findRejections(store, row, failures))[0];
}
