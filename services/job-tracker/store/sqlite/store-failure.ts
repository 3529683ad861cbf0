import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../../shared/errors/reasons.ts';

/** A failure inside a store thread. The caller gets it as a FailureMessage. */
export class StoreFailure extends LtsError {
  /** Whether nothing of the work is stored. False means that the outcome is unknown. */
  readonly rolledBack: boolean;

  constructor(reason: Reason, message: string, rolledBack: boolean, cause?: unknown) {
    super(reason, message, { cause });
    this.rolledBack = rolledBack;
  }
}

/** A failure on its way between threads. */
export interface FailureMessage {
  reason: Reason;
  message: string;
  rolledBack: boolean;
}
