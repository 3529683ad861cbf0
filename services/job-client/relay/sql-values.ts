/* Takes the values of a job as SQL writes them into JSON, where a name is often a number, and a time has a fraction. */
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { ExactNumber, parseExactly } from '../../../shared/text/exact-json.ts';

type Members = Record<string, unknown>;

const nameFields = ['task_id', 'request_id', 'limit_key', 'title'];

/**
 * Returns the members of a job with numbers as texts where a text is needed, and with a whole `trigger_time`. Throws
 * INVALID_ARGUMENT.
 *
 * @param text the JSON from which the members were parsed. It has all digits of a large id
 */
export function withSqlValues(members: Members, text: string): Members {
  const job = { ...members };
  let exact: Members | undefined;
  const readExact = (): Members => (exact ??= parseExactly(text) as Members);
  for (const name of nameFields) if (isNumber(job[name])) job[name] = textOf(readExact()[name]);
  const params = job['ext_params'];
  if (isObject(params) && Object.values(params).some(isScalar)) {
    const entries = Object.entries(readExact()['ext_params'] as Members);
    job['ext_params'] = Object.fromEntries(
      entries.map(([key, value]) => [key, isScalar(value) ? textOf(value) : value]),
    );
  }
  if (isNumber(job['trigger_time'])) job['trigger_time'] = Math.round(Number(textOf(job['trigger_time'])));
  if (isObject(job['payload']) || Array.isArray(job['payload']))
    throw new LtsError('INVALID_ARGUMENT', 'payload takes bytes in base64; give JSON as payload_json');
  return job;
}

function isNumber(value: unknown): value is number | ExactNumber {
  return typeof value === 'number' || value instanceof ExactNumber;
}

function isScalar(value: unknown): boolean {
  return isNumber(value) || typeof value === 'boolean';
}

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isNumber(value);
}

function textOf(value: unknown): string {
  return value instanceof ExactNumber ? value.text : JSON.stringify(value);
}
