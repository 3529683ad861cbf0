import { plainJob } from '../../../shared/definitions/plain-fields.ts';
import { yamlOf } from '../../../shared/definitions/yaml-text.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import { fieldsWhere } from '../../../shared/job/job-fields.ts';
import { unaryMethods } from '../../../shared/json-api/methods.ts';

const { path, requestDeserialize } = contract.JobService.service.SubmitJob;
const schedulerFields: readonly string[] = fieldsWhere(({ writer }) => writer !== 'anyone');

/** Formats the job in the JSON of a SubmitJobRequest as `lts export` does. Throws INVALID_ARGUMENT. */
export function jobYaml(request: unknown): string {
  const { job } = requestDeserialize(unaryMethods.get(path)?.encode(request) ?? Buffer.alloc(0));
  const fields = Object.entries(plainJob(job ?? {})).filter(([name]) => !schedulerFields.includes(name));
  return yamlOf({ jobs: [{ ...Object.fromEntries(fields), ...(job?.suspended && { suspended: true }) }] });
}
