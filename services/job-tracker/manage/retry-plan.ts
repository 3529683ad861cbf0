import { LtsError } from '../../../shared/errors/lts-error.js';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { Rerun } from '../../../shared/grpc/generated/lts/v1/Rerun.js';
import type { RetryJobsRequest__Output } from '../../../shared/grpc/generated/lts/v1/RetryJobsRequest.js';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.js';
import type { Workflow } from '../../../shared/grpc/generated/lts/v1/Workflow.js';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import { compensationIn, readJournal } from '../../../shared/workflow/journal.js';
import { withFollowers } from '../../../shared/workflow/order-steps.js';
import { planAgain } from '../../../shared/workflow/plan-again.js';
import { proxiedStep, taskOfStep, unknownEnd } from '../../../shared/workflow/step-elsewhere.js';
import { withItemSteps } from '../../../shared/workflow/step-items.js';
import { hasParts } from '../queue/part-pages.js';
import { enclosingRunOf } from '../status/enclosing-run.js';
import { retryIdOf } from '../store/retry-id.js';
import { storedSteps } from '../status/stored-steps.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import { choosesSteps, rerunOf } from './rerun-of.js';
import { jobOf } from './run-state.js';

type Store = WithStatus<'findInstance' | 'listByIds'>;

/** The fields that tie a new run to the ended one, and a warning for the caller, which may be empty. */
export interface RetryPlan {
  again: Pick<Job__Output, 'repeats' | 'rerun'>;
  warning: string;
}

/**
 * Decides what the retry of an ended run keeps. Throws NOT_CHANGEABLE if it would build on work that was undone, or repeat
 * work that may be done.
 */
export async function planRetry(
  store: Store & WithStatus<'findJobs' | 'findSchedule'>,
  row: InstanceRow,
  request: RetryJobsRequest__Output,
): Promise<RetryPlan> {
  const job = jobOf(row);
  const around = await enclosingRunOf(store, row);
  const warnings = around === undefined ? [] : [aloneWarning(around)];
  const hasSteps = readJournal(row.runState?.checkpoint) !== undefined;
  // The parts that a shard or part has added belong to its run, so alone it has nothing to go on from. A durable one has none.
  const keeps =
    (request.only_failed || choosesSteps(request)) && (row.parent === undefined || job.parent?.step || hasSteps);
  if (!keeps && hasSteps) warnings.push('its durable steps all run again, with new keys; --only-failed keeps them');
  if (!keeps) return { again: { repeats: '', rerun: null }, warning: warnings.join('; ') };
  const compensation = compensationIn(row.runState?.checkpoint);
  if (compensation) throw new LtsError('NOT_CHANGEABLE', `${compensation}; run all of it again`);
  if (request.payload !== undefined && row.runState?.checkpoint)
    warnings.push('the new run keeps the checkpoint, which was made with the former payload');
  const decided = job.workflow ? (await storedSteps(store, row, job.rerun)).rerun : {};
  const rerun = rerunOf(job, decided, request);
  if (job.workflow && row.scheduledAt > 0 && !choosesSteps(request)) await refuseNewSteps(store, row);
  const handler =
    (job.workflow || job.sharding || row.runState?.checkpoint) &&
    (await store.status.findInstance({ nodeGroup: row.nodeGroup, taskId: `failure:${row.id}` }));
  if (handler) warnings.push(`its failure handler ${handler.id} may have undone work that the new run keeps`);
  if (job.workflow) warnings.push(...(await checkSteps(store, row, rerun, choosesSteps(request))));
  else if (row.runState?.checkpoint && (await hasParts(store, row)))
    warnings.push(
      'the run has parts, so it keeps its checkpoint only with the Node.js library, and if the parts have names',
    );
  return { again: { repeats: row.id, rerun }, warning: warnings.join('; ') };
}

/** A retry has the current steps of its schedule. Refuses it if a new one comes before a step that has succeeded. */
async function refuseNewSteps(store: Store & WithStatus<'findSchedule'>, row: InstanceRow): Promise<void> {
  const { workflow, rerun } = jobOf(row);
  const current = (await store.status.findSchedule(row.nodeGroup, row.taskId))?.job;
  const steps = (current && decodeJob(current).workflow?.steps) ?? [];
  const known = new Set(workflow?.steps.map(({ name }) => name));
  const affected = withFollowers(
    steps,
    steps.flatMap(({ name }) => (known.has(name) ? [] : name)),
  );
  if (affected.size === 0) return;
  const { begun } = await storedSteps(store, row, rerun);
  const name = [...affected].find((each) => begun.get(each)?.end === 'SUCCEEDED');
  if (name !== undefined)
    throw new LtsError(
      'NOT_CHANGEABLE',
      `step ${name} has succeeded, and would run again after a new step of the schedule; undo that edit first, or confirm with --from-step ${name}`,
    );
}

function aloneWarning(runId: string): string {
  return `it belongs to run ${runId}, which does not get the new result; to go on with that: lts job retry ${runId} --only-failed`;
}

/** Refuses a workflow that cannot go on from its failed steps. Returns warnings. */
async function checkSteps(store: Store, row: InstanceRow, rerun: Rerun | null, isChosen: boolean): Promise<string[]> {
  const { resumed, undoing, cleaning } = await stepsOf(store, row, rerun);
  const advice = 'name the first step to run again with --from-step, or run all of it again';
  if (!isChosen && undoing !== undefined) throw new LtsError('NOT_CHANGEABLE', `${undoing}; ${advice}`);
  if (!isChosen && row.state === 'SUCCEEDED' && resumed.size === 0)
    throw new LtsError('NOT_CHANGEABLE', `run ${row.id} succeeded, and has gone on from its failures; ${advice}`);
  for (const [name, id] of resumed) {
    const obstacle = await obstacleOf(store, id);
    if (obstacle !== undefined)
      throw new LtsError(
        'NOT_CHANGEABLE',
        `step ${name} cannot go on: ${obstacle}; decide with --from-step ${name} or --succeeded-step ${name}; the former also repeats its succeeded items and steps`,
      );
  }
  return [undoing ?? cleaning ?? []].flat();
}

/** Returns the runs of the steps that would go on by name, and texts if a step for a failure, or for any end, may have undone their work. */
async function stepsOf(
  store: Store,
  row: InstanceRow,
  rerun: Rerun | null,
): Promise<{ resumed: Map<string, string>; undoing: string | undefined; cleaning: string | undefined }> {
  const job = jobOf(row);
  const { steps = [] } = withItemSteps<Workflow>(job.workflow ?? {});
  const { parts, begun } = await storedSteps(store, row, job.rerun);
  const plan = planAgain(steps, begun, rerun);
  const decided = new Set([...(rerun?.succeeded_steps ?? []), ...(rerun?.skipped_steps ?? [])]);
  const resumed = [...parts].filter(([name]) => plan.get(name) === 'RESUME' && !decided.has(name));
  const isForFailure = ({ after = [], on_any_failure: onAnyFailure }: Step): boolean =>
    onAnyFailure === true || after.some(({ when }) => when === 'EDGE_WHEN_FAILURE');
  // A handler that is kept or goes on still has the failure that it is for.
  const repeated = steps.filter(({ name = '' }) => parts.has(name) && plan.get(name) === 'WHOLE');
  const isForAnyEnd = ({ after = [] }: Step): boolean => after.some(({ when }) => when === 'EDGE_WHEN_ALWAYS');
  const textOf = (step: Step | undefined): string | undefined =>
    step && `step ${step.name} of run ${row.id} has run after a failure, and may have undone earlier work`;
  return {
    resumed: new Map(resumed.map(([name, { id }]) => [name, id])),
    undoing: textOf(repeated.find(isForFailure)),
    cleaning: row.state === 'SUCCEEDED' ? undefined : textOf(repeated.find(isForAnyEnd)),
  };
}

/** Returns why the failed run of a step cannot go on where it was, at any depth. Undefined if it can. */
export async function obstacleOf(store: Store, id: string): Promise<string | undefined> {
  const row = await store.status.findInstance({ id });
  if (row === undefined) return undefined;
  if (row.message.startsWith(unknownEnd)) return row.message;
  for (let last: InstanceRow | undefined = row; last !== undefined;) {
    if (last.endedAt === 0 || last.state === 'SUCCEEDED')
      return `its work runs or has succeeded by itself, as ${last.id}`;
    last = await store.status.findInstance({ id: retryIdOf(last) });
  }
  const job = jobOf(row);
  const { name = '', job: elsewhere } = proxiedStep(job) ?? {};
  if (elsewhere) {
    const task = { nodeGroup: elsewhere.node_group ?? '', taskId: taskOfStep(row.parent ?? '', name) };
    const there = await store.status.findInstance(task);
    return there && obstacleOf(store, there.id);
  }
  if (!job.workflow) return compensationIn(row.runState?.checkpoint);
  const { resumed, undoing } = await stepsOf(store, row, null);
  let obstacle = undoing;
  for (const inner of resumed.values()) obstacle ??= await obstacleOf(store, inner);
  return obstacle;
}
