/* Which fields the generated pages show, and in which order. */

/** The fields that most jobs need, in the order in which the pages show them. */
export const commonJobFields: readonly string[] = [
  'task_id',
  'node_group',
  'type',
  'payload',
  'payload_text',
  'delay',
  'trigger_time',
  'priority',
  'max_retry_times',
  'retry_policy',
  'execution_timeout',
  'request_id',
  'replace_on_exist',
  'ignore_on_exist',
  'limit_key',
  'cron_expression',
  'time_zone',
  'need_feedback',
  'submit_node_group',
];

interface Described {
  name: string;
  comment: string | null;
}

export const isPublic = ({ comment }: Described): boolean => !comment?.startsWith('Internal');

export const isOutputOnly = ({ comment }: Described): boolean => comment?.startsWith('Output only') ?? false;

/** Puts the common fields of a job first, and the fields that only the server sets last. */
export function commonFirst<Field extends Described>(fields: readonly Field[], isJob: boolean): Field[] {
  const common = isJob ? commonJobFields : [];
  const rank = (field: Field): number =>
    common.includes(field.name) ? common.indexOf(field.name) : common.length + Number(isOutputOnly(field));
  return fields.toSorted((a, b) => rank(a) - rank(b));
}
