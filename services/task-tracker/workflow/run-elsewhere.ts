import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { endCauseOf } from '../../../shared/job/ends/end-cause.ts';
import { noteCause } from '../run/noted-cause.ts';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { elsewhereId } from '../../../shared/workflow/elsewhere-id.ts';
import { rootForJobs } from '../../../shared/workflow/passed-root.ts';
import {
  onlyStepElsewhere,
  partStepName,
  proxiedStep,
  taskOfStep,
  unknownEnd,
} from '../../../shared/workflow/step-elsewhere.ts';
import { traceFields } from '../../../shared/trace/trace-context.ts';
import { earlierRuns, findInstance, type JobRef, requireEarlierRuns, unlessNotFound } from '../parts/find-instance.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';
import { sendParts } from '../parts/send-parts.ts';
import { Outcome } from '../run/outcome.ts';
import type { WorkflowContext } from './run-workflow.ts';
import { withDataOf } from './step-job.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';

const maxPollPauseMs = 1_000;
/** Minimum pause for each run that waits on this worker, so that all of them together poll 500 times a second at most. */
const pollPausePerRunMs = 2;
/** Time for which a stopping run tries to reach the owner of the other group. */
const ownerTimeoutMs = 60_000;

/** Returns the step that this run itself submits to another group. Undefined if the run has its steps as parts. */
export async function stepToPassOn(context: WorkflowContext, run: Job__Output): Promise<Step | undefined> {
  const proxied = proxiedStep(run);
  const only = onlyStepElsewhere(run);
  if (proxied !== undefined || only === undefined || context.attempt === 1) return proxied;
  // Workers before 0.15.0 take every workflow of one such step for a proxy, and one of them may have begun this run.
  const calls = context.calls.elsewhere();
  try {
    return (await findInstance(calls, context.signal, jobRefOf(context, only))) && only;
  } finally {
    await calls.close();
  }
}

/**
 * Runs a step in another group, whose owner may be another tracker: submits it there as a separate job, and waits for
 * its end. That job's id is derived from this run, so an attempt that follows a lost worker finds it.
 */
export async function runElsewhere(context: WorkflowContext, run: Job__Output, step: Step): Promise<Outcome> {
  const { instanceId, attempt, root, signal, log } = context;
  const jobRef = jobRefOf(context, step);
  const calls = context.calls.elsewhere();
  context.calls.proxies++;
  const find = (): Promise<Instance__Output | undefined> => findInstance(calls, signal, jobRef);
  const submit = async (): Promise<void> => {
    const job = checkJob({
      ...withDataOf(run, step, undefined),
      ...jobRef,
      task_id: taskOfStep(run.parent?.instance_id || instanceId, step.name ?? ''),
      inputs: run.inputs,
      repeats: await earlierJobOf(context, calls, run, step),
      root_run: rootForJobs(root, run.limit_key),
      data_period: context.fixedPeriod,
      ...traceFields(context.trace),
    });
    await sendParts(calls, signal, [{ name: step.name ?? '', bytes: encodeJob(job) }]);
  };
  let mayHaveRun = attempt > 1;
  try {
    if (!mayHaveRun || (await find()) === undefined) await submit();
    mayHaveRun = true;
    log.info(
      `the ${run.workflow?.steps[0]?.name === partStepName ? 'part' : 'step'} runs in group ${jobRef.node_group} as ${jobRef.instance_id}`,
    );
    context.idleWhen(() => true);
    // A rewind of the store may lose the job. The id of one that the retention has deleted is refused.
    const ended = await endOf(context.calls, signal, async () => (await find()) ?? submit().then(find));
    if (ended === undefined) return forgotten(signal, jobRef);
    const cause = endCauseOf(ended);
    // With these causes, the tracker would offer the proxy to other workers.
    if (cause !== 'END_CAUSE_UNREADABLE_PAYLOAD' && cause !== 'END_CAUSE_UNKNOWN_MEMBERS') noteCause(signal, cause);
    return ended.state === 'INSTANCE_STATE_SUCCEEDED' ? Outcome.success(ended.message) : Outcome.failed(ended.message);
  } catch (error) {
    if (messageOf(error).includes('a repeat could not be recognised'))
      return mayHaveRun ? forgotten(signal, jobRef) : tooLate(jobRef);
    const why = signal.aborted ? (signal.reason as { why?: string }).why : undefined;
    // If only this worker stops, another attempt continues with the job.
    if (why === 'cancelled' || why === 'timeout') await cancelAndWait(calls, jobRef);
    throw error;
  } finally {
    context.calls.proxies--;
    await calls.close();
  }
}

function forgotten(signal: AbortSignal, { instance_id: id, node_group: group }: JobRef): Outcome {
  noteCause(signal, 'END_CAUSE_STEP_JOB_DELETED');
  return Outcome.failed(`${unknownEnd}: group ${group} does not keep its job ${id} any more, which may have succeeded`);
}

/** The job's id has the time at which the proxy was added, and a full store refuses ids from before its oldest run. */
function tooLate({ node_group: group }: JobRef): Outcome {
  return Outcome.failed(
    `it has not run: it has waited for longer than the store keeps ended runs, so group ${group} refuses it; retry the run`,
  );
}

function jobRefOf(
  { instanceId, dueAt }: Pick<WorkflowContext, 'instanceId' | 'dueAt'>,
  { name = '', job }: Step,
): JobRef {
  return { instance_id: elsewhereId(name, instanceId, dueAt), node_group: job?.node_group ?? '' };
}

/** Id of the job that the step was in the runs that this one repeats. Empty if there is none. */
async function earlierJobOf(
  context: WorkflowContext,
  calls: OwnerCalls,
  run: Job__Output,
  step: Step,
): Promise<string> {
  for await (const { instance_id: instanceId, due_at: dueAt } of earlierRuns(context, run)) {
    const earlier = await findInstance(calls, context.signal, jobRefOf({ instanceId, dueAt }, step));
    if (earlier !== undefined) return earlier.instance_id;
  }
  await requireEarlierRuns(context, run);
  return '';
}

/** Polls a job until it has ended. Undefined if there is no such job. */
async function endOf(
  calls: OwnerCalls,
  signal: AbortSignal | undefined,
  read: () => Promise<Instance__Output | undefined>,
): Promise<Instance__Output | undefined> {
  for (let waitedMs = 0, pauseMs = 0; ; waitedMs += pauseMs) {
    const instance = await read();
    if (instance === undefined || instance.ended_at > 0) return instance;
    // The pause delays noticing the end by at most a twentieth of the elapsed time.
    pauseMs = Math.min(Math.max(20, waitedMs / 20), maxPollPauseMs);
    pauseMs = Math.max(pauseMs, calls.proxies * pollPausePerRunMs);
    await calls.clock.sleep(pauseMs, signal);
  }
}

/** Cancels the job and waits until it has stopped, so that the next run of the workflow does not overlap with it. */
async function cancelAndWait(calls: OwnerCalls, jobRef: JobRef): Promise<void> {
  const inTime = <T>(call: (signal: AbortSignal) => Promise<T>): Promise<T> => {
    const tooLong = new AbortController();
    const timer = calls.clock.after(ownerTimeoutMs, () => tooLong.abort(new Error('the owner of the group is away')));
    return call(tooLong.signal).finally(() => timer.cancel());
  };
  await inTime((signal) => calls.call(signal, 'JobService/CancelJob', jobRef)).catch(unlessNotFound);
  await endOf(calls, undefined, () => inTime((signal) => findInstance(calls, signal, jobRef)));
}
