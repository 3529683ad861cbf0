import { invalidField, type LtsError } from '../../../../shared/errors/lts-error.ts';
import { timeOfId } from '../../../../shared/ids.ts';
import { formatInstant } from '../../../../shared/schedule/instant.ts';
import { unrecognised } from '../queue/old-id.ts';

/** Maximum lead of a client's clock. */
const maxClockLeadMs = 86_400_000;

/** Makes the error for an id from before the oldest kept instance, because nobody knows whether that id ran. */
export function forgottenId(id: string): LtsError {
  return tooOld(id, 'it is older than what the store had room to keep');
}

/** The message says when and where the id was made, because clients and gateways make ids by their own clocks. */
function tooOld(id: string, why: string, now?: number): LtsError {
  const store = now === undefined ? '' : `, and the clock of the store says ${formatInstant(now)}`;
  return invalidField(
    'instance_id',
    `instance_id is "${id}"; ${why}, ${unrecognised}. It was made at ${formatInstant(timeOfId(id))}${store}. Make a new one, or set the clock of the client or gateway that made it`,
  );
}

/**
 * Throws INVALID_ARGUMENT for an id whose repeat could not be recognised, because it was made in the future or before
 * the retention.
 *
 * @param mayBeAhead true for jobs from a FailStore, whose ids cannot change any more, and in a test, whose time can be past
 * @param firstSentAt a time before which nobody can have sent the id. Its age counts from then
 */
export function checkIdTime(id: string, now: number, retentionMs: number, mayBeAhead = false, firstSentAt = 0): void {
  const madeAt = timeOfId(id);
  if (madeAt > now + maxClockLeadMs && !mayBeAhead)
    throw invalidField(
      'instance_id',
      `instance_id is "${id}"; it was made ${Math.round((madeAt - now) / 1000)} s in the future, at ${formatInstant(madeAt)}, and the clock of the store says ${formatInstant(now)}: set the clock of the client or gateway that made it`,
    );
  if (Math.max(madeAt, firstSentAt) < now - retentionMs) throw tooOld(id, 'it is older than the retention', now);
}

/** `checkIdTime` with the retention of a tracker, and the lead that its clock allows. */
export type IdCheck = (id: string, now: number, mayBeAhead?: boolean, firstSentAt?: number) => void;
