import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import { refuse } from './field-checks.ts';
import { hiddenValue } from './hidden-value.ts';

/** The field value of RFC 9110, and the ASCII value of gRPC. */
export const headerForm = /^[\t\x20-\x7e\x80-\xff]*$/;
export const metadataForm = /^[\x20-\x7e]*$/;

/**
 * Refuses headers and metadata that cannot be sent as they are, also in steps. Earlier releases accepted them, so stored
 * jobs are exempt until they run. Throws INVALID_ARGUMENT.
 */
export function checkHeaders(job: Pick<Job, 'script' | 'web_call' | 'grpc_call' | 'workflow'>, prefix = ''): void {
  const headers = job.web_call?.headers ?? job.script?.archive_headers;
  if (headers) {
    const field = prefix + (job.web_call ? 'web_call.headers' : 'script.archive_headers');
    checkValues(headers, field, headerForm, 'Latin-1; percent-encode others');
    const duplicate = repeatedHeader(Object.keys(headers));
    if (duplicate !== undefined) refuse(`a name in ${field}`, duplicate, repeatedHeaderRule);
  }
  if (job.grpc_call)
    checkValues(
      job.grpc_call.metadata ?? {},
      `${prefix}grpc_call.metadata`,
      metadataForm,
      'ASCII; give others as base64 under a name that ends in -bin',
    );
  job.workflow?.steps?.forEach((step, index) => checkHeaders(step.job ?? {}, `${prefix}workflow.steps[${index}].job.`));
}

export const repeatedHeaderRule = 'give each header once, with its values separated by commas';

/** The first name that occurs twice, ignoring case. */
export function repeatedHeader(names: readonly string[]): string | undefined {
  return names.find((name, index) => names.findIndex((each) => each.toLowerCase() === name.toLowerCase()) < index);
}

function checkValues(values: Readonly<Record<string, string>>, field: string, form: RegExp, characters: string): void {
  for (const [name, value] of Object.entries(values))
    if (!form.test(value)) refuse(`${field}.${name}`, hiddenValue, `use printable characters of ${characters}`);
}
