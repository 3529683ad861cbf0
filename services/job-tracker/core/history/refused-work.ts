import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { EndCause } from '../../../../shared/job/ends/end-cause.ts';

/** The refusal of a part or step of a rerun, with the cause that its attempt reports if it fails. */
export class RefusedWork extends LtsError {
  readonly endCause: EndCause;

  constructor(endCause: EndCause, message: string) {
    super('INVALID_ARGUMENT', message);
    this.endCause = endCause;
  }
}
