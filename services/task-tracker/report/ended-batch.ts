import type { AttemptOutcome__Output } from '../../../shared/grpc/generated/lts/v1/AttemptOutcome.ts';
import type { EndCause } from '../../../shared/job/ends/end-cause.ts';

/** Outcome of a run, unless it is a SUCCESS without a message. */
export interface EndDetails {
  outcome: AttemptOutcome__Output;
  message: string;
  endCause?: EndCause | undefined;
  truncated: boolean;
  /** Time of the retry in milliseconds since 1970 UTC. 0 means by the job's retry policy. */
  retryAt: number;
  /** Whether the runner has called `markDone`. A success then counts also after the timeout. */
  isMarkedDone?: boolean;
}

/** A run that has ended. */
export interface EndedRun extends EndDetails {
  handle: number;
  startedAt: number;
  endedAt: number;
}

/** Runs that have ended, packed like tasks (session/task-batch.ts). */
export interface EndedBatch {
  /** Handle, start and end of each run, in order. */
  numbers: Float64Array;
  /** Details by row. A row without details is a SUCCESS without a message. */
  details: Map<number, EndDetails>;
}

const numbersPerRow = 3;
const plain: EndDetails = { outcome: 'ATTEMPT_OUTCOME_SUCCESS', message: '', truncated: false, retryAt: 0 };

/** Collects ended runs into a batch. */
export class EndedBatchWriter {
  readonly #numbers: number[] = [];
  readonly #details = new Map<number, EndDetails>();

  add({ handle, startedAt, endedAt, outcome, message, endCause, truncated, retryAt, isMarkedDone }: EndedRun): void {
    const isPlain = outcome === plain.outcome && message === '' && !truncated && retryAt === 0 && !isMarkedDone;
    if (!isPlain)
      this.#details.set(this.#numbers.length / numbersPerRow, {
        outcome,
        message,
        endCause,
        truncated,
        retryAt,
        ...(isMarkedDone && { isMarkedDone }),
      });
    this.#numbers.push(handle, startedAt, endedAt);
  }

  finish(): EndedBatch {
    return { numbers: Float64Array.from(this.#numbers), details: this.#details };
  }
}

/** Calls back with each run, in order. */
export function readEnded(
  { numbers, details }: EndedBatch,
  take: (handle: number, startedAt: number, endedAt: number, details: EndDetails) => void,
): void {
  for (let at = 0; at < numbers.length; at += numbersPerRow) {
    take(
      numbers[at] as number,
      numbers[at + 1] as number,
      numbers[at + 2] as number,
      details.get(at / numbersPerRow) ?? plain,
    );
  }
}
