import type { Rerun__Output } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import { planWorkflowRerun } from '../../../../shared/rerun/plan-workflow.ts';
import type { ObstacleStore } from '../../core/history/done-work.ts';
import { storedSteps } from '../../core/reads/stored-steps.ts';
import { withRepeated } from '../../store/find-runs.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { jobOf } from '../waiting/run-state.ts';

/** A rerun that makes up for optional steps. */
export interface OptionalRerun {
  rerun: Rerun__Output;
  /** The failed runs of these steps, by name. A step is missing if the retention has deleted its run. */
  runs: Map<string, string>;
  warning: string;
}

/** Plans the rerun of the failed optional steps that a workflow has gone on from. Undefined if it has none. */
export async function optionalRerunOf(store: ObstacleStore, row: InstanceRow): Promise<OptionalRerun | undefined> {
  const job = jobOf(row);
  const steps = job.workflow?.steps ?? [];
  const { begun, rerun: decided } = await storedSteps(store, row, job.rerun);
  const usual = planWorkflowRerun(steps, begun, decided);
  const names = steps
    .filter(({ name, optional }) => optional && begun.get(name)?.end === 'FAILED' && usual.get(name) === 'KEEP')
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  const runs = new Map<string, string>();
  // A rerun that has kept a failure has no run of that step.
  for (const run of (await withRepeated(store, row)).toReversed())
    for (const [name, { id }] of (await storedSteps(store, run, jobOf(run).rerun)).parts)
      if (names.includes(name)) runs.set(name, id);
  const rerun = { ...decided, from_steps: [], resumed_steps: names, overruled: {} };
  const plan = planWorkflowRerun(steps, begun, rerun);
  const repeated = [...plan.keys()].filter((name) => plan.get(name) === 'WHOLE' && begun.has(name));
  const cost = repeated.length > 0 ? `, and the steps after them repeat their work: ${repeated.join(', ')}` : '';
  return { rerun, runs, warning: `its failed optional steps run again (${names.join(', ')})${cost}` };
}
