import { isEmptyValue } from '../grpc/empty-value.ts';

/** Fields of a job that are maps. Each of their entries counts, whatever its name and value. */
export const mapFields: ReadonlySet<string> = new Set([
  'ext_params',
  'inputs',
  'environment',
  'headers',
  'archive_headers',
  'metadata',
  'resources',
  'overruled',
]);

/** Fields of a job in which 0 differs from no value. */
export const zeroIsValue: ReadonlySet<string> = new Set(['priority', 'max_retry_times', 'execution_timeout']);

/** Fields that describe one submission of a job. They are no part of its definition. */
export const submissionFields: readonly string[] = [
  'nominal_time',
  'pin',
  'sample',
  'instance_id',
  'request_id',
  'delay',
  'replace_on_exist',
  'ignore_on_exist',
  'same_type_only',
  'warn_other_type',
  'original_task_id',
  'max_debounce',
  'suspended',
  'trace_parent',
  'trace_state',
  'baggage',
];

/**
 * The fields of a message that are set, as a file has them. Maps are sorted by name.
 *
 * @param isSparse whether the message has no defaults, as in the console's JSON, so that a 0 in it is set
 */
export function givenFields(message: object, isSparse = false): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(message).flatMap(([name, value]: [string, unknown]) => {
      if (name.startsWith('_') || !(isSparse || isGiven(message, name))) return [];
      return [[name, mapFields.has(name) ? sorted(value as object) : given(value, isSparse)]];
    }),
  );
}

/** Whether a field is set. In a decoded message, `_name` says that an optional field is, though it may be 0 or false. */
export function isGiven(message: object, name: string): boolean {
  const value = (message as Record<string, unknown>)[name];
  return (
    !isEmptyValue(value) || (value === 0 && zeroIsValue.has(name)) || (value !== undefined && `_${name}` in message)
  );
}

function given(value: unknown, isSparse: boolean): unknown {
  if (Array.isArray(value)) return value.map((each) => given(each, isSparse));
  return typeof value === 'object' && value !== null && !(value instanceof Uint8Array)
    ? givenFields(value, isSparse)
    : value;
}

function sorted(map: object): object {
  return Object.fromEntries(Object.entries(map).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
