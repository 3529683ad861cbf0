/** The hashes of a `RequestKey`. They are stored, so they must not change. */
import { createHash } from 'node:crypto';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { idFromBytes } from '../../../shared/ids.js';

export function requestKeyOf(nodeGroup: string, requestId: string): string {
  return idFromBytes(createHash('sha256').update(`${nodeGroup}\n${requestId}`).digest());
}

export function contentHashOf({ payload, ext_params: params }: Job__Output): number {
  const sorted = Object.entries(params).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return createHash('sha256').update(JSON.stringify(sorted)).update(Buffer.from(payload)).digest().readInt32BE();
}
