import { groupsOfEntry, type NamedKind } from '../catalog/kinds.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import { refuse, type Values } from '../job/field-checks.ts';
import { fieldsWhere } from '../job/job-fields.ts';
import { withJobs } from '../workflow/with-jobs.ts';
import { inNamespace, namespaceOf } from './names.ts';

const maxGroupLength = 64;

/** The full name of a group or pattern. Throws INVALID_ARGUMENT if the prefix makes it too long. */
export function groupInNamespace(namespace: string, group: string, field = 'node_group'): string {
  const full = inNamespace(namespace, group);
  if (full !== group && full.replace(/\*$/, '').length > maxGroupLength)
    refuse(field, full, `a group has at most ${maxGroupLength} characters, with its namespace`);
  return full;
}

/** The fields of a job whose value is a group. */
const groupFields = fieldsWhere(({ names }) => names?.('group', { need_feedback: true }).groups?.[0] === 'group');

/** A checked job with each group renamed, also in its steps at any depth. */
export function withGroups(job: Job, rename: (group: string, field: string) => string): Job {
  const renamed: Values = { ...job };
  for (const field of groupFields) if (job[field]) renamed[field] = rename(job[field] as string, field);
  if (job.workflow) renamed['workflow'] = withJobs(job.workflow, (step) => withGroups(step, rename));
  return renamed;
}

/** A checked job with the full names of its groups. Throws INVALID_ARGUMENT. */
export function jobInNamespace(namespace: string, job: Job): Job {
  return namespace === '' ? job : withGroups(job, (group, field) => groupInNamespace(namespace, group, field));
}

/**
 * The name of an entry of the catalog. Names are unique in the cluster, so those of entries with groups get the prefix,
 * too: the same file must not replace the rules of another namespace.
 */
export function entryNameInNamespace(namespace: string, { groupField }: NamedKind, name: string): string {
  return groupField === undefined ? name : inNamespace(namespace, name);
}

/** The value of an entry with the full names of its groups. One for all groups is for those of the namespace. */
export function entryInNamespace(namespace: string, kind: NamedKind, value: Values): Values {
  const { groupField: field } = kind;
  if (namespace === '' || field === undefined) return value;
  const groups = (groupsOfEntry(kind, value) ?? []).map((group) => groupInNamespace(namespace, group, field));
  return { ...value, [field]: Array.isArray(value[field]) ? groups : groups[0] };
}

/** Makes a calendar the own one of a namespace. One that is written with its full name stays as it is. */
export function calendarInNamespace<Entry extends { name: string; value: Values }>(
  namespace: string,
  entry: Entry,
): Entry {
  const name = inNamespace(namespace, entry.name);
  return name === entry.name ? entry : { ...entry, name, value: { ...entry.value, local: true } };
}

/** The namespace in which an entry reads calendars: that of all its groups, or without groups that of its name. */
export function namespaceOfEntry(name: string, { node_groups: groups = [name] }: { node_groups?: string[] }): string {
  const [first = '', ...others] = new Set(groups.map(namespaceOf));
  return others.length === 0 ? first : '';
}
