import { z } from 'zod';
import { LtsError } from '../errors/lts-error.ts';
import type { Member } from './registry.ts';
import { memberKinds } from './registry.ts';

/** Maximum size of an encoded member in bytes. */
export const maxMemberBytes = 4096;

// A text without control characters, because the texts end up in logs and terminals.
const text = (minLength: number, maxLength: number) =>
  z
    .string()
    .min(minLength)
    .max(maxLength)
    .regex(/^\P{Cc}*$/u, 'has control characters');

const schema = z.object({
  kind: z.enum(memberKinds),
  nodeId: text(1, 256),
  incarnation: z.string().regex(/^[A-Za-z0-9-]{1,64}$/, 'is not 1 to 64 letters, digits or "-"'),
  nodeGroup: text(0, 256),
  address: z
    .string()
    .max(300)
    .regex(/^$|^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/, 'is not host:port'),
  version: text(0, 64),
  startedAt: z.int().min(0),
  tzdata: text(0, 64).optional(),
  // An unknown value from a later release must not hide the member.
  tls: z.enum(['required', 'optional']).optional().catch(undefined),
});

/** Validates a member and drops unknown fields. Throws INVALID_ARGUMENT for a field out of bounds. */
export function checkMember(member: unknown): Member {
  const result = schema.safeParse(member);
  if (result.success) return result.data;
  const problems = result.error.issues
    .slice(0, 5)
    .map((issue) => `${issue.path.join('.') || 'member'} ${issue.message}`);
  throw new LtsError('INVALID_ARGUMENT', `not a member: ${problems.join('; ')}`);
}

/** Encodes a member for the registry. */
export function encodeMember(member: Member): Buffer {
  const bytes = Buffer.from(JSON.stringify(checkMember(member)));
  if (bytes.length > maxMemberBytes)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `member ${member.nodeId} has ${bytes.length} bytes: at most ${maxMemberBytes}`,
    );
  return bytes;
}

/** Decodes a member from untrusted bytes. Throws INVALID_ARGUMENT if they are invalid. */
export function decodeMember(bytes: Uint8Array | null | undefined): Member {
  if (!bytes || bytes.byteLength > maxMemberBytes)
    throw new LtsError('INVALID_ARGUMENT', `not a member: ${bytes?.byteLength ?? 'no'} bytes`);
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString());
  } catch (error) {
    throw new LtsError('INVALID_ARGUMENT', 'not a member: no JSON', { cause: error });
  }
  return checkMember(value);
}

/** Order in which members are listed: by node, then by incarnation. */
export function compareMembers(a: Member, b: Member): number {
  return a.nodeId < b.nodeId
    ? -1
    : a.nodeId > b.nodeId
      ? 1
      : a.incarnation < b.incarnation
        ? -1
        : a.incarnation > b.incarnation
          ? 1
          : 0;
}
