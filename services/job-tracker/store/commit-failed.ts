import { LtsError } from '../../../shared/errors/lts-error.ts';

/** A commit that failed. */
export class CommitFailed extends LtsError {
  /** Whether nothing of the batch is stored. False means that the outcome is unknown. */
  readonly rolledBack: boolean;

  constructor(
    reason: 'STORE_FAILED' | 'STORE_LOCKED' | 'STALE_EPOCH' | 'DISK_LOW',
    message: string,
    rolledBack: boolean,
    cause?: unknown,
  ) {
    super(reason, message, { cause });
    this.rolledBack = rolledBack;
  }
}
