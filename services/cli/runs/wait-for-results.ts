import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { exitCodes, type ExitName } from '../exit-codes.ts';
import type { Output } from '../output/output.ts';
import type { Target } from '../target.ts';
import { UsageError } from '../usage-error.ts';
import { waitForEnd } from './wait-for-end.ts';

/** Throws UsageError when `job` is a schedule, which has no end to wait for. */
export function refuseSchedule(job: Job | undefined): void {
  if (job !== undefined)
    throw new UsageError(
      `--wait waits for the end of one run, but task ${job.task_id} is a schedule with many runs; leave out --wait`,
    );
}

/** Waits for submitted jobs. An interrupt ends the wait, not the jobs. */
export function waitForResults(
  submitted: readonly { job: Job; result: SubmitResult__Output }[],
  timeoutMs: number,
  target: Target,
  output: Output,
): Promise<ExitName> {
  const results = submitted.map(({ result }) => result);
  const warnings = results.flatMap(({ outcome, message }) => (/ACCEPTED|REPLACED/.test(outcome) && message) || []);
  for (const warning of new Set(warnings)) output.message(`warning: ${warning}`);
  const stored = submitted.filter(({ result }) => result.outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY');
  return waitForRuns(
    results.map(idToWaitFor),
    timeoutMs,
    target,
    output,
    new Map(stored.map(({ job, result }) => [result.instance_id, job])),
  );
}

/** Waits for these runs. An interrupt ends the wait, not the runs. */
export function waitForRuns(
  ids: readonly string[],
  timeoutMs: number,
  target: Target,
  output: Output,
  stored?: ReadonlyMap<string, Job>,
): Promise<ExitName> {
  // Exit at once. A call may be in flight, but nothing is lost with it.
  process.once('SIGINT', () => {
    output.message(
      ids.length === 1
        ? `the job continues; see: lts job get ${ids[0]}`
        : `the jobs continue; see: lts job get ${ids[0]}, lts job list`,
    );
    process.exit(exitCodes.interrupted.code);
  });
  // Print after the handler is installed, because a script may send its signal as soon as it reads this.
  output.message(`waiting for ${ids.length === 1 ? ids[0] : `${ids.length} jobs, ${ids[0]} first`} …`);
  return waitForEnd(ids, timeoutMs, target, output, stored);
}

/** Returns the run to wait for. For an ignored duplicate, that is the run which already waits. */
function idToWaitFor(result: SubmitResult__Output): string {
  return result.outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED' ? result.existing_instance_id : result.instance_id;
}
