import { createHash } from 'node:crypto';

/*
 * The incarnation of a worker that polls is `poll/<lease>/<hash of its description>`. It is stored with each attempt, so
 * a new owner knows the attempt's lease without asking anybody. It is no UUID, so no Hello can claim it.
 */

const prefix = 'poll/';

/** @param description everything that decides which jobs the caller gets */
export function pollIncarnation(leaseMs: number, description: unknown): string {
  return `${prefix}${leaseMs}/${createHash('sha256').update(JSON.stringify(description)).digest('hex').slice(0, 20)}`;
}

/** Returns the length of the leases of an incarnation, or undefined if it has a stream. */
export function leaseMsOf(incarnation: string): number | undefined {
  return incarnation.startsWith(prefix) ? Number.parseInt(incarnation.slice(prefix.length), 10) : undefined;
}
