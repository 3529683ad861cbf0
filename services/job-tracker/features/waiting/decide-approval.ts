import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { ChangeWorkflowRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ChangeWorkflowRequest.ts';
import { text } from '../../../../shared/job/field-checks.ts';
import { type Decision, decisionSignal, readDecision } from '../../../../shared/job/run-state.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';
import { storedSteps } from '../../core/reads/stored-steps.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { requireStartAround } from '../../core/reads/require-start-around.ts';
import { jobOf, type RunStateDeps } from './run-state.ts';
import { storeSignal } from './pass-signals.ts';

/**
 * Approves or rejects a run that waits for it, or that step of a workflow. The first decision stays, and only the same
 * one by the same caller succeeds again.
 */
export async function decideApproval(
  deps: RunStateDeps,
  named: InstanceRow,
  { change, step, comment }: ChangeWorkflowRequest__Output,
  by: string,
): Promise<void> {
  text(4_000)(comment, 'comment');
  const row = step === '' ? named : await runOfStep(deps, named, step);
  const subject = step === '' ? `run ${row.id}` : `step ${step}`;
  if (!jobOf(row).wait?.approval)
    throw new LtsError('INVALID_ARGUMENT', `${subject} is no approval${step === '' ? '; name the step that is' : ''}`);
  await requireStartAround(deps, row);
  const decision = change === 'WORKFLOW_CHANGE_APPROVE' ? 'approved' : 'rejected';
  const at = new Date(deps.clock.now()).toISOString();
  const value = JSON.stringify({ decision, by, at, comment } satisfies Decision);
  const { result, value: known } = await storeSignal(deps, row, { name: decisionSignal, value, endsWait: true });
  if (result === 'stored' || result === 'woke') return;
  // The decision of an ended run is its result.
  const now = await deps.store.status.findInstance({ id: row.id });
  const first = readDecision(known ?? now?.message ?? '');
  if (first?.decision === decision && first.by === by && first.comment === comment) return;
  const why =
    first === undefined
      ? lateText(now)
      : `was ${first.decision}${first.by && ` by ${first.by}`} at ${first.at}, and that stays`;
  throw new LtsError('NOT_CHANGEABLE', `${subject} ${why}`);
}

function lateText(row: InstanceRow | undefined): string {
  if (row?.blocked) return 'waits behind another run of its task; repeat the call';
  return row?.state === 'CANCELLED' || row?.state === 'REPLACED' ? `has ended ${row.state}` : 'has passed its deadline';
}

async function runOfStep({ store }: RunStateDeps, run: InstanceRow, step: string): Promise<InstanceRow> {
  const { workflow, rerun } = jobOf(run);
  if (!workflow || !withItemSteps(workflow).steps.some(({ name }) => name === step))
    throw invalidField('step', `step is ${quoted(step)}; run ${run.id} has no such step`);
  const { part } = (await storedSteps(store, run, rerun)).newest.get(step) ?? {};
  const row = part && (await store.status.findInstance({ id: part.id }));
  if (row === undefined) throw new LtsError('NOT_CHANGEABLE', `step ${step} has not begun; decide when it waits`);
  return row;
}
