import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.js';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.js';
import { contentHashOf } from '../../../../shared/workflow/part-content.js';
import { attemptsOf } from '../find-instance.js';
import type { OwnerCalls } from '../owner-calls.js';
import type { PartsOwner } from '../parts-owner.js';

export interface PartFacts {
  name: string;
  type: string;
  /** Hash of its content. Empty without a payload, since such a part takes its work from its name. */
  content: string;
}

/** A part as a later attempt finds it. */
export interface StoredPart extends PartFacts {
  /** 0 if a node before 0.23.0 has added or stored it. */
  waitNumber: number;
  /** Whether the run itself has added it. */
  isOwn: boolean;
  /** Whether it was added before the last sleep of the run. */
  isBeforeSleep: boolean;
}

/** The parts of a run, by name. */
export type StoredParts = ReadonlyMap<string, StoredPart>;

export function factsOf(job: Job__Output): PartFacts {
  return { name: job.task_id, type: job.type || 'default', content: job.payload.length > 0 ? contentHashOf(job) : '' };
}

/** @param list all parts with their jobs */
export async function readStoredParts(
  calls: OwnerCalls,
  owner: PartsOwner,
  list: AsyncIterable<Instance__Output>,
): Promise<StoredParts> {
  const wokeAt = await wakeTimeOf(calls, owner);
  const parts = new Map<string, StoredPart>();
  for await (const { job, created_at: createdAt } of list) {
    if (!job?.parent) continue;
    parts.set(job.task_id, {
      ...factsOf(job),
      waitNumber: job.parent.wait_number,
      isOwn: !job.parent.added_by,
      isBeforeSleep: createdAt < wokeAt,
    });
  }
  return parts;
}

/** Returns when the attempt after the last sleep began, or 0 if the run has not slept. */
async function wakeTimeOf(calls: OwnerCalls, { signal, instanceId, attempt }: PartsOwner): Promise<number> {
  const attempts = await attemptsOf(calls, signal, instanceId);
  const sleep = attempts.findLastIndex(({ outcome }) => outcome === 'ATTEMPT_OUTCOME_SLEEPS');
  if (sleep < 0) return 0;
  const woken = attempts[sleep + 1];
  // A signal can end a sleep in the millisecond of its last part, above all in a test scheduler.
  return woken === undefined || woken.attempt === attempt ? Infinity : woken.assigned_at;
}
