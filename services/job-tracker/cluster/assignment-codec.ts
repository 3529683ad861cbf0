import { z } from 'zod';
import { parseDocument } from '../../../shared/registry/document-json.ts';
import type { AssignedTracker, Assignment } from './assign.ts';

/** Schema of an entry. Data from the registry is untrusted, so its size and form are checked. */
const tracker = z.object({
  nodeId: z.string().max(128),
  incarnation: z.string().max(64),
  address: z.string().max(300),
  isUnreached: z.literal(true).optional(),
});
const maxTrackers = 1_000;
const schema = z.object({
  leader: z.object({ nodeId: z.string().max(128), sequence: z.number().int() }),
  trackers: z.array(tracker).max(maxTrackers),
  owners: z.array(z.string().max(128)).max(4_096),
});

/**
 * Returns the members that fit into an assignment. If readers refused the document, no partition would have an owner.
 */
export function assignable<T extends AssignedTracker>(members: readonly T[]): T[] {
  return members.filter((member) => tracker.safeParse(member).success).slice(0, maxTrackers);
}

export function encodeAssignment(assignment: Assignment): Uint8Array {
  return Buffer.from(JSON.stringify(assignment), 'utf8');
}

/** Returns the assignment, or undefined for invalid bytes. */
export function decodeAssignment(bytes: Uint8Array): Assignment | undefined {
  return parseDocument(bytes, schema);
}
