import type { JobInput } from '../../../shared/job/new-job.js';
import type { Clock } from '../../../shared/time/clock.js';
import { delayOf } from '../../../shared/time/relative-time.js';

/** Returns the job with its id and its `delay` by the time of a test. With any other clock it stays as it is. */
export function atTestTime(job: JobInput | undefined, clock: Clock): unknown {
  if (clock.test === undefined || typeof job !== 'object' || job === null || Array.isArray(job)) return job;
  const delayMs = delayOf(job, job.trigger_time);
  return {
    ...job,
    instance_id: job.instance_id || clock.test.newId(clock.now()),
    ...(delayMs !== undefined && { trigger_time: clock.now() + delayMs }),
  };
}
