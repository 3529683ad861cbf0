import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { readDecision } from '../../../shared/job/run-state.ts';
import { awaitedSignal, waitMsOf } from '../../../shared/job/wait.ts';
import { formatDuration } from '../../../shared/time/duration.ts';
import { Outcome } from './outcome.ts';
import type { RunnerContext } from './runner.ts';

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
