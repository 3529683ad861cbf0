/** Serves RestoreSchedule: submits the stored job of a deleted schedule again, suspended. */
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { ReplyOf } from '../../../../shared/grpc/methods.ts';
import type { StartedSchedule } from '../schedules/edits/schedule-control.ts';
import type { DeclaredScheduleDeps } from './declared-schedules.ts';
import { createSchedule } from './schedule-writes.ts';

/** The fields that were meant for the first submit alone. A restore must replace nothing. */
const newSubmission = { request_id: '', replace_on_exist: false, ignore_on_exist: false, suspended: true } as const;

/** Call it in the turn of the group. Throws NOT_FOUND, NOT_CHANGEABLE, NOT_PERMITTED, and the errors of a submit. */
export async function restoreSchedule(
  deps: DeclaredScheduleDeps,
  name: StartedSchedule,
  requireSameEpoch: () => void,
): Promise<ReplyOf<'ScheduleService/RestoreSchedule'>> {
  const found = await deps.schedules.get(name);
  if ('schedule' in found) return { changed: false };
  const job = { ...decodeJob(found.job), ...newSubmission };
  name.checkStart?.(job);
  const warnings = await createSchedule(deps, { job, id: deps.newId(deps.clock.now()), requireSameEpoch }, 'scheduler');
  return { changed: true, warnings: [...restartWarnings(job), ...warnings] };
}

/** Warns of what begins anew, because the store keeps only the job of a deleted schedule. */
function restartWarnings(job: Job__Output): string[] {
  const hasNoStart = job.repeat_interval > 0 && !job.trigger_time && !job.start_time && !job.daily_window;
  return [
    job.repeat_count > 0
      ? `its ${job.repeat_count} runs are counted anew; lower repeat_count by those that it has had`
      : [],
    hasNoStart ? 'its interval is counted from now; give it a trigger_time to keep its former times' : [],
  ].flat();
}
