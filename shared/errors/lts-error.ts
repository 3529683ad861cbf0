import type { Reason } from './reasons.ts';
import { shareClass } from './share-class.ts';
import type { ForceReason } from './force-advice.ts';

/** Options of an LtsError. */
export interface LtsErrorOptions {
  /** Underlying error. It is logged, but never sent to a caller. */
  cause?: unknown;
  /** NOT_OWNER: host:port of the owner. */
  owner?: string;
  /** Delay before the caller should try again, in milliseconds. */
  retryAfterMs?: number;
  /** Whether the outcome of a submit is unknown. */
  mayBeStored?: boolean;
  /** Id of the submitted job. */
  instanceId?: string;
  /** Path of the wrong field. */
  field?: string | undefined;
  /** Reasons for which a repair needs `force`. */
  forceReasons?: readonly ForceReason[] | undefined;
}

/** The error class of LTS. The message has the problem, the offending value and the remedy. */
export class LtsError extends Error {
  /** Stable reason, for code that handles the error. */
  readonly reason: Reason;
  /** NOT_OWNER: host:port of the owner. */
  readonly owner: string | undefined;
  /** Delay before the caller should try again, in milliseconds. */
  readonly retryAfterMs: number | undefined;
  /**
   * Whether the job of a failed submit or wait may be stored and run. If so, send it again with `instanceId`, never
   * with a new id.
   */
  readonly mayBeStored: boolean;
  /** Id of the job of a failed submit or wait. */
  readonly instanceId: string | undefined;
  /** Path of the wrong field, if the error is about one. */
  readonly field: string | undefined;
  /** NOT_CHANGEABLE: the reasons for which a repair needs `force`, if it does. */
  readonly forceReasons: readonly ForceReason[] | undefined;

  constructor(reason: Reason, message: string, options: LtsErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'LtsError';
    this.reason = reason;
    this.owner = options.owner;
    this.retryAfterMs = options.retryAfterMs;
    this.mayBeStored = options.mayBeStored ?? false;
    this.instanceId = options.instanceId;
    this.field = options.field;
    this.forceReasons = options.forceReasons;
  }
}
shareClass(LtsError, 'LtsError');

/** Makes the error for a wrong field of a request or a job. */
export function invalidField(field: string, message: string): LtsError {
  return new LtsError('INVALID_ARGUMENT', message, { field });
}

/** The error as an LtsError; anything unknown becomes INTERNAL with its text kept as the cause only. */
export function toLtsError(error: unknown): LtsError {
  if (error instanceof LtsError) return error;
  return new LtsError('INTERNAL', 'unexpected error', { cause: error });
}

/** The text of anything that was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
