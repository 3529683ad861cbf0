import { LtsError } from '../../../shared/errors/lts-error.ts';
import { shareClass } from '../../../shared/errors/share-class.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { isSchedule } from '../../../shared/job/check-schedule.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { JobInput } from '../../../shared/job/new-job.ts';
import type { Duration } from '../../../shared/job/new-fields.ts';
import { resultReader, type WithResultReader } from '../../../shared/job/library/typed-job.ts';
import { parseDuration } from '../../../shared/time/duration.ts';
import { newJobId } from '../submit/test-time.ts';
import { type AwaitedRun, type EndWaiter, unlessAborted } from './wait-for-end.ts';
import { withoutTemporal } from '../../../shared/time/given-time.ts';

/** Options of `run` and `wait`. */
export interface RunOptions {
  /**
   * Timeout in milliseconds or such as '30s', after which the promise rejects with DEADLINE_PASSED. The job
   * continues, so the error has `mayBeStored` and `instanceId`. Default: no limit.
   */
  timeout?: Duration | undefined;
  /** Signal that ends the wait: the promise rejects with its reason. The job continues. */
  signal?: AbortSignal | undefined;
}

/** Error of `run` for a job that ended in any state but SUCCEEDED. */
export class JobFailed extends Error {
  /** The ended run, with its state, message and number of attempts, but without its job's payload. */
  readonly instance: Instance__Output;

  constructor(instance: Instance__Output) {
    const { instance_id: id, job, state, message } = instance;
    const ended = state.replace('INSTANCE_STATE_', '');
    super(`job ${job?.task_id ?? ''} (${id}) ended as ${ended}${message === '' ? '' : `: ${message}`}`);
    this.name = 'JobFailed';
    this.instance = instance;
  }
}
shareClass(JobFailed, 'JobFailed');

export interface RunJobDeps {
  submit(job: JobInput): Promise<SubmitResult__Output>;
  find(run: SubmitResult__Output, signal: AbortSignal): Promise<AwaitedRun>;
  waiter: EndWaiter;
  clock: Clock;
  /** Aborted when the client is closed. */
  closed: AbortSignal;
}

/** Submits the job and waits for its end. */
export async function runJob(deps: RunJobDeps, job: JobInput, options: RunOptions): Promise<Instance__Output> {
  if (isSchedule(job) || typeof job.repeat_interval === 'string')
    throw new LtsError('INVALID_ARGUMENT', `task ${job.task_id} is a schedule, which has no end; submit it`);
  // The wait can end before the submit is answered.
  const id = job.instance_id || newJobId(deps.clock);
  const submit = (signal: AbortSignal): Promise<AwaitedRun> => submitted(deps, { ...job, instance_id: id }, signal);
  const instance = await waitForSuccess(deps, { name: job.task_id, id }, submit, options);
  const read = (job as WithResultReader)[resultReader];
  return read === undefined ? instance : Object.assign(instance, { result: read(instance) });
}

/** Waits for the end of the run that `find` names. Rejects with JobFailed unless it succeeds. */
export async function waitForSuccess(
  deps: RunJobDeps,
  { name, id }: { name: string; id: string | undefined },
  find: (signal: AbortSignal) => Promise<AwaitedRun>,
  { timeout: given, signal }: RunOptions,
): Promise<Instance__Output> {
  const timeout =
    typeof given === 'string' ? (parseDuration(given) ?? Number(given)) : withoutTemporal(given, 'timeout');
  if (timeout !== undefined && !(timeout > 0))
    throw new LtsError(
      'INVALID_ARGUMENT',
      `timeout is ${typeof given === 'string' ? given : timeout}; give milliseconds, or leave it out`,
    );
  signal?.throwIfAborted();
  const ended = new AbortController();
  const sets = [deps.closed, ...(signal === undefined ? [] : [signal])].map((source) => followersOf(source).add(ended));
  const timer =
    timeout === undefined
      ? undefined
      : deps.clock.after(
          timeout,
          () =>
            ended.abort(
              new LtsError(
                'DEADLINE_PASSED',
                `job ${name} has not ended within ${timeout} ms; it continues. client.explain() or "lts job explain" says what a job waits for`,
              ),
            ),
          { timeout: true },
        );
  let run: AwaitedRun | undefined;
  try {
    run = await unlessAborted(find(ended.signal), ended.signal);
    const instance = await deps.waiter.end(run, ended.signal);
    if (instance.state === 'INSTANCE_STATE_SUCCEEDED') return instance;
    throw new JobFailed(instance);
  } catch (error) {
    const isOfWait = (run !== undefined || error === ended.signal.reason) && error !== signal?.reason;
    throw isOfWait ? withUnknownOutcome(error, run?.id ?? id) : error;
  } finally {
    timer?.cancel();
    for (const each of sets) each.delete(ended);
  }
}

/** Marks the error of a wait like that of an unanswered submit: a retry under a new id would repeat the job. */
function withUnknownOutcome(error: unknown, instanceId: string | undefined): unknown {
  if (!(error instanceof LtsError) || !instanceId || error.reason === 'DUPLICATE_IGNORED') return error;
  return new LtsError(error.reason, error.message, { cause: error.cause, mayBeStored: true, instanceId });
}

const followers = new WeakMap<AbortSignal, Set<AbortController>>();

/** Returns the controllers that abort with a signal. They share a listener, because adding one walks all others. */
function followersOf(source: AbortSignal): Set<AbortController> {
  const known = followers.get(source);
  if (known !== undefined) return known;
  const all = new Set<AbortController>();
  followers.set(source, all);
  source.addEventListener('abort', () => all.forEach((each) => each.abort(source.reason)), { once: true });
  return all;
}

async function submitted(deps: RunJobDeps, job: JobInput, signal: AbortSignal): Promise<AwaitedRun> {
  const result = await deps.submit(job);
  const { instance_id: id, outcome, existing_instance_id: existing } = result;
  if ('request_id' in result) return deps.find(result, signal);
  if (outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED')
    throw new LtsError(
      'DUPLICATE_IGNORED',
      `job ${job.task_id} was ignored: ${existing} has this task_id already, and waits or is a schedule`,
    );
  return { id, nodeGroup: job.node_group, isStored: outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY' };
}
