import { newId } from '../../../shared/ids.ts';
import type { JobInput } from '../../../shared/job/new-job.ts';
import { withShorthands } from '../../../shared/job/library/shorthands.ts';
import { type Clock, systemClock } from '../../../shared/time/clock.ts';
import { delayOf } from '../../../shared/time/relative-time.ts';

/** Returns the job without shorthands, and in a test with its id and its `delay` by the time of that. */
export function atTestTime(given: JobInput | undefined, clock: Clock): unknown {
  // A delay counts from the time of the id, which the caller gets for a resend.
  const job = withShorthands(
    given?.delay === undefined || given.instance_id || clock.test ? given : { ...given, instance_id: newId() },
  );
  if (clock.test === undefined || typeof job !== 'object' || job === null || Array.isArray(job)) return job;
  const delayMs = delayOf(job, job.trigger_time);
  return {
    ...job,
    instance_id: job.instance_id || clock.test.newId(clock.now()),
    ...(delayMs !== undefined && { trigger_time: clock.now() + delayMs }),
  };
}

/** Makes the id of a job, in a test by the time of that. */
export function newJobId(clock: Clock): string {
  return clock.test?.newId(clock.now()) ?? newId();
}

/** Returns the time until the deadline of a call. In a test it is endless, because callers have the real clock. */
export function msUntil(deadline: number, clock: Clock): number {
  return clock.test ? Number.POSITIVE_INFINITY : deadline - clock.now();
}

/** Returns the time of the insert of a row. A test moves its time only after it has read all rows. */
export function insertTime(storedTime: number | string, clock: Clock): number | string {
  return clock.test ? clock.now() : storedTime;
}

let relayClock: Clock = systemClock;

/** Returns the clock of the ids and delays of new rows of an outbox. */
export function rowClock(): Clock {
  return relayClock;
}

/** Lets new rows follow the clock of a relay in a test, until the returned function is called. */
export function followClock(clock: Clock): () => void {
  if (clock.test) relayClock = clock;
  return () => {
    if (relayClock === clock) relayClock = systemClock;
  };
}
