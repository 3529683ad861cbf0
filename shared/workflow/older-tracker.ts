import { LtsError } from '../errors/lts-error.js';

/** Throws the error of ChangeWorkflow, as OLDER_TRACKER if the tracker does not know the change. */
export function throwChangeError(error: unknown): never {
  if (!(error instanceof LtsError && error.message.startsWith('change is missing, or newer'))) throw error;
  const message = 'the JobTracker does not know this change; approvals need version 0.22.0 or newer, so update it';
  throw new LtsError('OLDER_TRACKER', message, { cause: error });
}
