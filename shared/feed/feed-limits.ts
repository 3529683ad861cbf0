import { LtsError } from '../errors/lts-error.ts';

/** A value of a feed, as a worker sends it. */
export interface FeedValue {
  /** Empty for only a mark. */
  json: string;
  /** Name of the durable step, or empty. */
  step: string;
  /** Whether it is the first value of its attempt or try. */
  begins: boolean;
}

const maxValueBytes = 64 * 1024;
const maxAttemptBytes = 16 * 1024 * 1024;

/** Weight of the values that fill one call, or one page of a reader. */
export const fullWeight = 1024 * 1024;
/** Maximum number of runs in one call. */
export const maxFeedsPerCall = 1_000;

/** Returns the size of a value in a message or in memory, roughly. */
export function weightOf({ json, step }: FeedValue): number {
  return Buffer.byteLength(json) + Buffer.byteLength(step) + 100;
}

/** Returns the bytes that an attempt has used after this value. Throws INVALID_ARGUMENT beyond a limit. */
export function bytesAfter(usedBytes: number, { json, step }: FeedValue): number {
  const bytes = Buffer.byteLength(json);
  if (bytes > maxValueBytes)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `cannot emit a value of ${bytes.toLocaleString('en-US')} bytes: the limit is 64 KiB of JSON; emit it in pieces`,
    );
  const total = usedBytes + bytes + Buffer.byteLength(step);
  if (total <= maxAttemptBytes) return total;
  throw new LtsError(
    'INVALID_ARGUMENT',
    'cannot emit more than 16 MiB in one attempt; store large output elsewhere, and emit its address',
  );
}
