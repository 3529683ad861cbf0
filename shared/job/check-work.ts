import { checkWorkflow } from '../workflow/check-workflow.js';
import { checkBuiltIn } from './built-in-jobs.js';
import { checkPlacement } from './check-placement.js';
import { checkSecrets } from './check-secrets.js';
import type { AnyJob } from './job-field.js';
import { checkSharding } from './sharding.js';
import { checkWait } from './wait.js';

/** Checks the work and placement fields of a job or step against each other. Throws INVALID_ARGUMENT. */
export function checkWork(job: AnyJob): void {
  checkPlacement(job);
  checkSharding(job);
  checkBuiltIn(job);
  checkWait(job);
  checkSecrets(job);
  checkWorkflow(job);
}
