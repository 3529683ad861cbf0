import { LtsError } from '../../../shared/errors/lts-error.ts';
import { endCauseOf } from '../../../shared/job/ends/end-cause.ts';
import { noteCause } from '../run/noted-cause.ts';
import type { Reason } from '../../../shared/errors/reasons.ts';
import type { SubmitJobsResponse__Output } from '../../../shared/grpc/generated/lts/v1/SubmitJobsResponse.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { isTransient, type OwnerCalls } from './owner-calls.ts';

/** A part to send. */
export interface Part {
  name: string;
  bytes: Buffer;
}

/**
 * Sends parts until all are stored. Returns their ids, in the order of the parts. Rejects with a permanent error, or
 * with the reason of the signal.
 */
export async function sendParts(
  calls: OwnerCalls,
  signal: AbortSignal,
  parts: readonly Part[],
  warn?: (text: string) => void,
  onJoined?: (id: string) => void,
): Promise<string[]> {
  const ids = new Map<string, string>();
  let open = parts;
  for (let waitMs = 50; open.length > 0; waitMs = Math.min(waitMs * 2, 2_000)) {
    // A gateway that stored a part would add it later, when its run may have ended.
    const request = { jobs: open.map(({ bytes }) => bytes), from_fail_store: false, no_fail_store: true };
    const { results } = await calls.call(signal, 'JobService/SubmitJobs', request, requireOwner);
    open = open.filter(({ name }, i) => {
      const result = results[i];
      if (result?.outcome === 'SUBMIT_OUTCOME_REJECTED') noteCause(signal, endCauseOf(result));
      if (!isTaken(name, result)) return true;
      if (result?.outcome === 'SUBMIT_OUTCOME_ACCEPTED' && result.message) warn?.(result.message);
      if (result?.outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED') onJoined?.(result.instance_id);
      ids.set(name, result?.instance_id ?? '');
      return false;
    });
    if (open.length > 0) await calls.clock.sleep(waitMs, signal);
  }
  return parts.map(({ name }) => ids.get(name) ?? '');
}

/**
 * Throws if the group has moved, so that the batch is repeated at the owner. Parts that are already stored stay as they
 * are.
 */
function requireOwner({ results }: SubmitJobsResponse__Output): void {
  const moved = results.find(({ outcome }) => outcome === 'SUBMIT_OUTCOME_NOT_OWNER');
  if (moved !== undefined) throw new LtsError('NOT_OWNER', moved.message, { owner: moved.owner });
}

/** Whether the part is in the store. Throws when it never will be. */
function isTaken(name: string, result: SubmitResult__Output | undefined): boolean {
  const { outcome, reason = '', message } = result ?? {};
  if (outcome === 'SUBMIT_OUTCOME_ACCEPTED' || outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED') return true;
  if (outcome !== 'SUBMIT_OUTCOME_REJECTED' || isTransient(reason)) return false;
  if (reason === 'INSTANCE_ID_CONFLICT')
    throw new LtsError(
      reason,
      `part ${name} was added before with other content; give each part a name of its own, and the same content in each attempt or retry, since a new name would repeat its work`,
    );
  throw new LtsError(reason as Reason, `part ${name} was refused: ${message}`);
}
