import type { StoredEntry } from '../../../shared/failstore/entry.ts';
import type { FailStore } from '../../../shared/failstore/fail-store.ts';
import { withTriggerTime } from '../../../shared/grpc/codecs/job-codec.ts';
import { timeOfId } from '../../../shared/ids.ts';
import { isSchedule } from '../../../shared/job/check-schedule.ts';
import { fieldsOf } from '../submit/pending-job.ts';
import { type EntryKind, storedCancel } from './entries.ts';

/** Time within which the cancel of a job must follow it to the tracker. */
const holdMs = 86_400_000;

/**
 * Returns the bytes with which a job is sent whose cancel waits behind it: it is not due, or a free worker would start it
 * first. It is sent all the same, so that it ends as CANCELLED for those who wait for it. Undefined for any other job.
 */
export function heldForCancel(store: FailStore, entry: StoredEntry, now: number): Buffer | undefined {
  const isCancelled = store
    .behind(entry, 'CANCEL' satisfies EntryKind)
    .map(storedCancel)
    .some(({ instanceId, at }) => (instanceId === '' ? timeOfId(entry.id) <= at : instanceId === entry.id));
  if (!isCancelled) return undefined;
  const job = fieldsOf(entry.body);
  if (isSchedule(job)) return undefined;
  return withTriggerTime(entry.body, Math.max(Math.floor(now), Number(job.trigger_time ?? 0)) + holdMs);
}
