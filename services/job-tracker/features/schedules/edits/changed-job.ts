import { isDeepStrictEqual } from 'node:util';
import { invalidField } from '../../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../../shared/errors/quoted.ts';
import { isEmptyValue } from '../../../../../shared/grpc/empty-value.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { withoutSecrets } from '../../../../../shared/job/built-in-jobs.ts';
import { durationText, refuse, unconvertedText } from '../../../../../shared/job/field-checks.ts';
import { isGiven } from '../../../../../shared/job/given-fields.ts';
import { changeableFields } from '../../../../../shared/job/job-fields.ts';
import { withSecretsOf } from '../../../../../shared/job/kept-values.ts';

type Values = Record<string, unknown>;

/** A job with some of its fields changed. */
export interface ChangedJob {
  job: Job__Output;
  /** Names of the top-level fields that changed. */
  names: ReadonlySet<string>;
}

/** Fields that belong to cron expressions or to repeats only. Setting one kind clears the other. */
const cronFields = ['cron_expression', 'cron_dialect', 'dst_gap', 'dst_overlap'] as const;
const repeatFields = ['repeat_interval', 'repeat_count', 'repeat_mode', 'daily_window'] as const;
const zonedFields = ['cron_expression', 'daily_window', 'calendar', 'data_period'] as const;

/**
 * Returns the job with the named fields of `change`, or with all its set fields if none is named. Other fields stay,
 * except that a cron expression and a repeat replace each other. Throws INVALID_ARGUMENT.
 */
export function changedJob(job: Job__Output, change: Job__Output, fields: readonly string[]): ChangedJob {
  const given = change as unknown as Values;
  // Valid short fields are converted by now.
  if (change.payload_text !== undefined) unconvertedText(change.payload_text, 'payload_text');
  if (change.delay !== undefined)
    refuse('delay', durationText(change.delay, 'delay'), 'the job has trigger_time; give only one');
  const paths = fields.length > 0 ? fields : changeableFields.filter((name) => isGiven(given, name));
  if (paths.length === 0) throw invalidField('fields', 'fields is empty, and so is job; name what changes');
  // Unchanged values are treated like hidden ones that a caller sends back from a list.
  const changed: Values = { ...withoutSecrets(job) };
  for (const path of paths) {
    const [name = '', part, ...more] = path.split('.');
    if (!changeableFields.includes(name) || more.length > 0 || part === '')
      throw invalidField(
        'fields',
        `fields has ${quoted(path)}, which cannot change; use ${changeableFields.join(', ')}`,
      );
    const value = part === undefined ? given[name] : withPart(changed[name], given[name], part, path);
    if (value === undefined || value === null) delete changed[name];
    else changed[name] = value;
  }
  const names = new Set(paths.map((path) => path.split('.')[0] ?? ''));
  const clear = (others: readonly string[]): void => {
    for (const name of others) if (!names.has(name)) delete changed[name];
  };
  if (names.has('cron_expression') && !isEmptyValue(change.cron_expression)) clear(repeatFields);
  if (names.has('repeat_interval') && !isEmptyValue(change.repeat_interval) && !isEmptyValue(job.cron_expression)) {
    clear(cronFields);
    if (isEmptyValue(changed['daily_window']) && isEmptyValue(changed['repeat_count'])) changed['repeat_count'] = -1;
  }
  if (names.has('payload')) clear(['whole_payload']);
  if (names.has('need_feedback') && !change.need_feedback) clear(['submit_node_group']);
  // The zone goes with the last field that needs it.
  const needsZone = (values: Values): boolean => zonedFields.some((name) => !isEmptyValue(values[name]));
  if (needsZone(job as unknown as Values) && !needsZone(changed)) clear(['time_zone']);
  return { job: withSecretsOf(changed as unknown as Job__Output, job), names };
}

/** Returns the job with all changeable fields of an earlier definition. */
export function restoredJob(job: Job__Output, earlier: Job__Output): ChangedJob {
  const [now, then] = [job, earlier] as unknown as [Values, Values];
  const names = new Set(changeableFields.filter((name) => !isDeepStrictEqual(now[name], then[name])));
  const entries = [
    ...Object.entries(now).filter(([name]) => !names.has(name)),
    ...Object.entries(then).filter(([name]) => names.has(name)),
  ];
  return { job: Object.fromEntries(entries) as unknown as Job__Output, names };
}

/** Returns a copy of a message with one field taken from the change. */
function withPart(old: unknown, change: unknown, part: string, path: string): Values {
  const [before, after] = [old ?? {}, change ?? {}] as [Values, Values];
  if (typeof before !== 'object' || Buffer.isBuffer(before) || Array.isArray(before))
    throw invalidField('fields', `fields has ${quoted(path)}, which has no parts; name the field alone`);
  const { [part]: _old, ...others } = before;
  return after[part] === undefined ? others : { ...others, [part]: after[part] };
}
