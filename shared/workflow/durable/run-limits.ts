import { type JournalEntry, jsonOfEntry, type StepError } from '../journal.ts';

const mebibyte = 1024 * 1024;
const maxResultBytes = mebibyte;
const maxRunBytes = 32 * mebibyte;
export const maxSteps = 10_000;
/** Results of this size always fit, so that steps beside the one that fills the run do not fail. */
const smallBytes = 256;

/** Returns the size of the results of some entries. */
export function resultBytes(entries: readonly Pick<JournalEntry, 'value' | 'isJsonText' | 'kinds'>[]): number {
  return entries.reduce(
    (sum, entry) => sum + Buffer.byteLength(jsonOfEntry(entry) + (JSON.stringify(entry.kinds) ?? '')),
    0,
  );
}

/** The place of a call among those of its run. */
export type Quota = 'within' | 'beyond' | 'reserve';

/** The limits of a durable run. Once its runner has got the error of a full run, it has a reserve to compensate. */
export class RunLimits {
  #bytes: number;
  #calls = 0;
  #hasReserve = false;

  /** @param storedBytes the size of the results that the run has already */
  constructor(storedBytes: number) {
    this.#bytes = storedBytes;
  }

  /** Counts a step, sleep or wait. Throws if the reserve is used up. */
  count(): Quota {
    if (++this.#calls <= maxSteps) return this.#hasReserve ? 'reserve' : 'within';
    if (this.#hasReserve) throw new Error(`the run has gone on for ${maxSteps} steps after it was full`);
    return 'beyond';
  }

  /** Notes an entry that the runner gets. */
  see({ error }: JournalEntry): void {
    if (error?.code === 'RUN_TOO_LARGE' && !error.cause && !this.#hasReserve)
      [this.#hasReserve, this.#calls] = [true, 0];
  }

  /** Books the room for a result, or returns the error that takes its place. */
  book(bytes: number, quota: Quota): StepError | undefined {
    const advice = 'store large data elsewhere, and return where it is';
    if (bytes > maxResultBytes)
      return {
        code: 'RESULT_TOO_LARGE',
        message: `it has run, but its result has ${bytes} bytes, and the limit is 1 MiB; ${advice}`,
      };
    if (bytes > smallBytes && this.#bytes + bytes > maxRunBytes + (quota === 'reserve' ? 4 * mebibyte : 0))
      return { code: 'RUN_TOO_LARGE', message: `its result does not fit into the 32 MiB of the run; ${advice}` };
    this.#bytes += bytes;
    return undefined;
  }
}

export const tooManySteps: StepError = {
  code: 'RUN_TOO_LARGE',
  message: `a run can have ${maxSteps} steps; use parts, or go on in a new job`,
};
