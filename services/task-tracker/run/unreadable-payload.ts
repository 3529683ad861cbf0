import { shareClass } from '../../../shared/errors/share-class.ts';
import { DoNotRetry } from './outcome.ts';

/**
 * Error for a payload that does not fit its schema, before the runner's code has begun. The tracker then offers the job to
 * other workers. Unlike a noted cause it counts only if it ends the attempt, because code that catches it may do work.
 */
export class UnreadablePayload extends DoNotRetry {
  /** Paths of the members that the schema would drop, if that is the reason. The job then waits for a worker that knows them. */
  readonly unknownMembers: readonly string[];

  constructor(message: string, unknownMembers: readonly string[] = []) {
    super(message);
    this.unknownMembers = unknownMembers;
  }
}

shareClass(UnreadablePayload, 'UnreadablePayload');
