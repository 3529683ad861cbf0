import { checkWorkflow } from '../workflow/check-workflow.ts';
import { checkBuiltIn } from './built-in-jobs.ts';
import { checkPlacement } from './check-placement.ts';
import { checkSecrets } from './check-secrets.ts';
import type { AnyJob } from './job-field.ts';
import { checkSharding } from './sharding.ts';
import { checkWait } from './wait.ts';

/** Checks the work and placement fields of a job or step against each other. Throws INVALID_ARGUMENT. */
export function checkWork(job: AnyJob): void {
  checkPlacement(job);
  checkSharding(job);
  checkBuiltIn(job);
  checkWait(job);
  checkSecrets(job);
  checkWorkflow(job);
}
