/* Parts that are jobs of their own. They take the fields of a step, and follow its rules. */
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { stepJobCheck } from '../../../shared/job/job-fields.ts';
import { checkPartName } from '../../../shared/job/names/name-rule.ts';
import { jobInNamespace } from '../../../shared/namespace/groups.ts';
import { inNamespace, namespaceOf } from '../../../shared/namespace/names.ts';
import type { JobPart } from '../run/runner.ts';

export function isGivenAsJob(part: object): part is JobPart {
  return (part as Partial<JobPart> | undefined)?.as_job === true;
}

/** Whether such a part runs in another group than its run. */
export function isElsewhere({ node_group: group }: JobPart, ownGroup: string): boolean {
  return group ? inNamespace(namespaceOf(ownGroup), group) !== ownGroup : false;
}

/** Returns the job of such a part, with the full names of its groups. Throws INVALID_ARGUMENT. */
export function checkedJobOf({ name, as_job: _flag, ...fields }: JobPart, ownGroup: string): Job {
  checkPartName(name);
  return jobInNamespace(namespaceOf(ownGroup), stepJobCheck(fields, 'part') as Job);
}
