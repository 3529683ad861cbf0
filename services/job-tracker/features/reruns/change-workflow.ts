import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { Reason } from '../../../../shared/errors/reasons.ts';
import type { ChangeWorkflowRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ChangeWorkflowRequest.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { isId } from '../../../../shared/ids.ts';
import { groupForm } from '../../../../shared/job/job-names.ts';
import {
  decisionPart,
  holdPart,
  isHoldPart,
  lastValidTime,
  timeoutPart,
  waitingPart,
  repeatPart,
  type StoredSteps,
} from '../../../../shared/workflow/changed-steps.ts';
import { withFollowers } from '../../../../shared/workflow/order-steps.ts';
import { planSteps } from '../../../../shared/workflow/plan-steps.ts';
import { proxiedStep } from '../../../../shared/workflow/step-elsewhere.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';
import { forceReasonsOf, listed, type PlanRow } from '../../../../shared/rerun/plan.ts';
import type { ChangeWorkflowResponse } from '../../../../shared/grpc/generated/lts/v1/ChangeWorkflowResponse.ts';
import type { Admission } from '../../core/admit/admission.ts';
import { announceChange } from '../../core/dispatch/announce-step.ts';
import type { WorkerDirectory } from '../../core/dispatch/worker-directory.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import { isFinal } from '../../store/instance-state.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { RepairLocks } from '../../core/history/repair-locks.ts';
import { outermostRunOf } from '../../core/reads/enclosing-run.ts';
import { decideApproval } from '../waiting/decide-approval.ts';
import { requireRun } from '../../core/reads/require-run.ts';
import { requireStartAround } from '../../core/reads/require-start-around.ts';
import { jobOf, type RunStateDeps } from '../waiting/run-state.ts';
import type { Cancellation } from '../../core/complete/cancellation.ts';
import { type StepPart, storedSteps } from '../../core/reads/stored-steps.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { hasSavedWork, type ObstacleStore } from '../../core/history/done-work.ts';
import { ofStep, reviewStep } from './rerun-obstacles.ts';
import { currentJobOf, currentStep, reviewLaterSteps } from './undone-work.ts';
import { judgePlan } from './judge-plan.ts';
import { maxParts, WorkRows } from './work-rows.ts';
import { findRejections, rejectionRows } from './rejections.ts';

export interface ChangeDeps {
  ownership: Pick<Ownership, 'require'>;
  groups: Pick<OwnedGroups, 'executions'>;
  store: ObstacleStore & WithStatus<'findSchedule'>;
  repairLocks: RepairLocks;
  admission: Pick<Admission, 'submit' | 'addPartTo'>;
  cancellation: Pick<Cancellation, 'cancel'>;
  directory: Pick<WorkerDirectory, 'find' | 'touched' | 'flush'>;
  /** The check of the jobs that the caller may start. */
  checkStart?: StartCheck | undefined;
}

/** A change. `isDryRun` goes only with RUN_STEP. */
type Change = ChangeWorkflowRequest__Output & { isDryRun?: true };

/**
 * Changes a live run of a workflow. Each change is stored as a part of the run, so the worker that runs the workflow,
 * or its successor, reads it with the steps.
 */
export async function changeWorkflow(
  deps: ChangeDeps & RunStateDeps,
  request: Change,
  caller: string,
): Promise<ChangeWorkflowResponse> {
  check(request);
  const { instance_id: id, node_group: group } = request;
  const row = await requireRun(deps, group, id);
  if (isDecision(request.change)) return decideApproval(deps, row, request, caller).then(() => ({}));
  if (request.change !== 'WORKFLOW_CHANGE_RUN_STEP') return changeSteps(deps, row, request);
  const outermost = await outermostRunOf(deps.store, row);
  return deps.repairLocks.run(outermost, async () => changeSteps(deps, await requireRun(deps, group, id), request));
}

async function changeSteps(deps: ChangeDeps, row: InstanceRow, request: Change): Promise<ChangeWorkflowResponse> {
  const { id, nodeGroup: group } = row;
  const job = jobOf(row);
  if (!job.workflow) throw new LtsError('INVALID_ARGUMENT', `run ${id} is not a workflow; it has no steps`);
  // A hold starts nothing.
  if (request.change !== 'WORKFLOW_CHANGE_HOLD') {
    deps.checkStart?.({ workflow: job.workflow });
    await requireStartAround(deps, row);
  }
  if (isFinal(row.state))
    throw new LtsError(
      'NOT_CHANGEABLE',
      `run ${id} has ended; resume it with lts job retry ${id} ${rerunOption(request)}`,
    );
  if (row.state === 'WAITING' || row.state === 'CANCELLING')
    throw new LtsError(
      'NOT_CHANGEABLE',
      `run ${id} ${row.state === 'WAITING' ? 'has not begun' : 'is being cancelled'}; only a workflow that runs can be changed`,
    );
  if (proxiedStep(job) !== undefined)
    throw new LtsError('NOT_CHANGEABLE', `run ${id} is a step in another group; change its workflow ${row.parent}`);
  const run = deps.groups.executions.get(id);
  if (run === undefined ? row.attempts === 0 : run.finishing)
    throw new LtsError('LOADING', `run ${id} has no worker at this moment; repeat the call`);
  const steps = await storedSteps(deps.store, row, job.rerun);
  if (steps.begun.has(timeoutPart))
    throw new LtsError('NOT_CHANGEABLE', `run ${id} has passed its total_timeout; retry it when it has ended`);
  let reply: ChangeWorkflowResponse = {};
  if (request.change === 'WORKFLOW_CHANGE_RELEASE')
    for (const hold of steps.holds.filter(({ ended_at: endedAt }) => endedAt === 0))
      await deps.cancellation.cancel({ instance_id: hold.id, node_group: group, task_id: '' });
  else if (request.change === 'WORKFLOW_CHANGE_HOLD') {
    if (!steps.isHeld) await add(deps, row, waitingPart(holdPart(steps.holds.length), request.until || lastValidTime));
  } else {
    const workflow = withItemSteps(job.workflow);
    if (!workflow.steps.some(({ name }) => name === request.step))
      throw invalidField('step', `step is ${quoted(request.step)}; the workflow has no such step`);
    const added =
      request.change === 'WORKFLOW_CHANGE_RUN_STEP'
        ? await partsToRun(deps, workflow, request, steps)
        : partsToDecide(request, steps);
    const rows = added.length > 0 ? await reviewChange(deps, row, workflow, request, steps) : [];
    const { plan, warnings, refusal } = judgePlan(rows, request);
    if (refusal) throw refusal;
    if (request.isDryRun) return { plan };
    reply = { plan, warnings };
    for (const part of added) await add(deps, row, part);
  }
  announceChange(deps.directory, deps.groups.executions.get(id));
  deps.directory.flush();
  return reply;
}

/** Returns the option of a rerun that makes the same change to an ended run. */
function rerunOption({ change, step }: ChangeWorkflowRequest__Output): string {
  if (change === 'WORKFLOW_CHANGE_SKIP_STEP') return `--skip-step ${step}`;
  return change === 'WORKFLOW_CHANGE_STEP_SUCCEEDED' ? `--succeeded-step ${step}` : '--only-failed';
}

/** Throws NOT_PERMITTED if a cancel of this instance would release a workflow that the caller may not start. */
export async function requireNoRelease({ store, checkStart }: ChangeDeps, id: string): Promise<void> {
  const row = checkStart !== undefined && isId(id) ? await store.status.findInstance({ id }) : undefined;
  if (row !== undefined && isHoldPart(row.taskId)) await requireStartAround({ store, checkStart }, row);
}

/** Returns the parts that run a step again, or revoke a decision about it. None if that was done before. */
async function partsToRun(
  { store }: ChangeDeps,
  workflow: Workflow,
  { step }: ChangeWorkflowRequest__Output,
  { newest, begun, rerun, decisionCounts }: StoredSteps<StepPart>,
): Promise<Job[]> {
  const { part, count = 0 } = newest.get(step) ?? {};
  const decisions = decisionCounts.get(step) ?? 0;
  const isDecided = rerun.succeeded_steps.includes(step) || rerun.skipped_steps.includes(step);
  const undone = isDecided ? [waitingPart(decisionPart(step, 'undecided', decisions))] : [];
  if (part !== undefined && hasFailed(part)) {
    const job = jobOf(await store.status.findInstance({ id: part.id }));
    return [...undone, { ...job, task_id: repeatPart(step, count), repeats: part.id }];
  }
  if (part === undefined ? isDecided || decisions > 0 : part.ended_at === 0 && count > 1) return undone;
  const error = part === undefined ? planSteps(workflow, begun, rerun).ends.get(step)?.result : undefined;
  throw new LtsError(
    'NOT_CHANGEABLE',
    error === undefined
      ? `step ${step} ${stateText(part)}; only a failed step runs again`
      : `step ${step} would fail again: ${error}`,
  );
}

/** Returns the plan for going on from a failed step. */
async function reviewChange(
  { store }: ChangeDeps,
  row: InstanceRow,
  { steps = [] }: Workflow,
  { change, step }: ChangeWorkflowRequest__Output,
  { parts, newest }: StoredSteps<StepPart>,
): Promise<PlanRow[]> {
  const runs = change === 'WORKFLOW_CHANGE_RUN_STEP';
  const part = runs ? newest.get(step)?.part : parts.get(step);
  const done = steps.flatMap(({ name = '' }) => (parts.get(name)?.state === 'INSTANCE_STATE_SUCCEEDED' ? name : []));
  const lists = runs
    ? [...listed('KEPT', 'step', done), ...listed('RUNS', 'step', [step])]
    : rejectionRows(await findRejections(store, row, [step]));
  if (part === undefined || !hasFailed(part)) return lists;
  const current = await currentJobOf(store, row);
  const affected = withFollowers(steps, [step]);
  const begun = steps.filter(
    ({ name = '', on_any_failure: isForAny }) => name !== step && newest.has(name) && (isForAny || affected.has(name)),
  );
  const keepsWork =
    !runs || done.some((name) => !begun.some((each) => each.name === name)) || (await hasSavedWork(store, part.id));
  const later = reviewLaterSteps(row.id, keepsWork ? begun : [], (name) => affected.has(name), current);
  const run = runs ? await store.status.findInstance({ id: part.id }) : undefined;
  const own = run ? await reviewStep(store, run.id, currentStep(current, step)?.job) : [];
  const advice = forceReasonsOf(later.rows).length === 0 ? '; if all of its work is done, use lts step succeed' : '';
  const work = run ? await new WorkRows(store, own, false, maxParts.named).of(run, step) : [];
  return [...lists, ...work, ...ofStep(step, own, advice), ...later.rows];
}

/** Returns the part that stores a decision about a step. The last decision counts. None if it was made before. */
function partsToDecide(
  { change, step }: ChangeWorkflowRequest__Output,
  { parts, rerun, decisionCounts }: StoredSteps<StepPart>,
): Job[] {
  const part = parts.get(step);
  if (part !== undefined && !hasFailed(part))
    throw new LtsError(
      'NOT_CHANGEABLE',
      `step ${step} ${stateText(part)}; only a step that has failed or not begun can be marked or skipped, so cancel it first`,
    );
  const decision = change === 'WORKFLOW_CHANGE_SKIP_STEP' ? 'skipped' : 'succeeded';
  if (rerun[`${decision}_steps`].includes(step)) return [];
  return [waitingPart(decisionPart(step, decision, decisionCounts.get(step) ?? 0))];
}

function hasFailed({ state, ended_at: endedAt }: StepPart): boolean {
  return endedAt > 0 && state !== 'INSTANCE_STATE_SUCCEEDED';
}

function stateText(part: StepPart | undefined): string {
  return part === undefined ? 'has not begun' : `is ${String(part.state).replace('INSTANCE_STATE_', '')}`;
}

async function add({ admission, groups, store, cancellation }: ChangeDeps, run: InstanceRow, job: Job): Promise<void> {
  const attempt = groups.executions.get(run.id);
  const parent = { instance_id: run.id, fencing_token: attempt?.fence ?? 0, step: true };
  const bytes = encodeJob({ ...job, instance_id: '', node_group: run.nodeGroup, parent });
  const [result] = attempt ? await admission.submit([bytes], false) : [await admission.addPartTo(run, bytes)];
  if (result?.outcome === 'SUBMIT_OUTCOME_ACCEPTED') {
    if (attempt || (await store.status.findInstance({ id: run.id }))?.endedAt === 0) return;
    await cancellation.cancel({ instance_id: result.instance_id ?? '', node_group: run.nodeGroup, task_id: '' });
    throw new LtsError('NOT_CHANGEABLE', `run ${run.id} has just ended`);
  }
  const { reason = 'INTERNAL', message = '', owner = '' } = result ?? {};
  if (reason === 'PARENT_OVER')
    throw new LtsError('LOADING', `the worker of run ${run.id} has just changed; repeat the call`);
  throw new LtsError(reason as Reason, message, { owner });
}

function isDecision(change: ChangeWorkflowRequest__Output['change']): boolean {
  return change === 'WORKFLOW_CHANGE_APPROVE' || change === 'WORKFLOW_CHANGE_REJECT';
}

/** Validates a request. Throws INVALID_ARGUMENT. */
function check({
  instance_id: id,
  node_group: group,
  change,
  step,
  until,
  comment,
}: ChangeWorkflowRequest__Output): void {
  const refuse = (message: string): never => {
    throw new LtsError('INVALID_ARGUMENT', message);
  };
  if (!groupForm.test(group)) refuse(`node_group is ${quoted(group)}; name the group of the run`);
  if (!isId(id)) refuse(`instance_id is ${quoted(id)}; use the UUIDv7 that submit gave`);
  const isOfRun = change === 'WORKFLOW_CHANGE_HOLD' || change === 'WORKFLOW_CHANGE_RELEASE';
  if (!String(change).startsWith('WORKFLOW_CHANGE_') || change === 'WORKFLOW_CHANGE_UNSPECIFIED')
    refuse('change is missing, or newer than this tracker; name what to do');
  if (isOfRun && step !== '') refuse(`step is ${quoted(step)}; the change is for the whole run, so leave it out`);
  if (until !== 0 && change !== 'WORKFLOW_CHANGE_HOLD') refuse(`until is ${until}; it belongs to HOLD alone`);
  if (comment !== '' && !isDecision(change)) refuse('comment belongs to APPROVE and REJECT alone');
  if (until < 0 || until > lastValidTime) refuse(`until is ${until}; use milliseconds since 1970`);
}
