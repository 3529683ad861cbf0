import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { readDecision } from '../../../shared/job/run-state.js';
import { awaitedSignal, waitMsOf } from '../../../shared/job/wait.js';
import { formatDuration } from '../../../shared/time/duration.js';
import { Outcome } from './outcome.js';
import type { RunnerContext } from './runner.js';

/** Returns the result of a wait. It gets an attempt only with its signal, or after its deadline. */
export function endWait(job: Job__Output, signals: RunnerContext['signals']): Outcome {
  const { wait } = job;
  if (!wait) return Outcome.failed('the job has no field wait');
  const name = awaitedSignal(wait);
  if (name === undefined) return Outcome.success();
  const value = signals[name];
  if (value !== undefined)
    return !wait.approval || readDecision(value)?.decision === 'approved'
      ? Outcome.success(value)
      : Outcome.failed(value);
  if (wait.succeed_on_timeout) return Outcome.success();
  const missing = wait.approval ? 'nobody decided' : `no signal ${name} came`;
  return Outcome.failed(`${missing} within ${formatDuration(waitMsOf(job))}`);
}
