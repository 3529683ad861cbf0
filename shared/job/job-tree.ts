import { isDeepStrictEqual } from 'node:util';
import { isEmptyValue } from '../grpc/empty-value.ts';
import { withJobs } from '../workflow/with-jobs.ts';
import type { AnyJob, JobField, JobFieldName, LaterMember } from './job-field.ts';
import { jobFieldRows } from './job-fields.ts';

/*
 * The columns of the table of fields, applied to a job and to its steps at any depth.
 */

type Rows = typeof jobFieldRows;

/** A field that a job or one of its steps has. */
export interface SetField {
  name: JobFieldName;
  row: JobField<unknown>;
  value: unknown;
  /** The job or step that has it. */
  job: AnyJob;
}

/** The fields among `rows` that are set in a job or in its steps. */
export function setFields(root: AnyJob, rows: Rows): SetField[] {
  const found: SetField[] = [];
  const jobs = [root];
  for (const job of jobs) {
    for (const [name, row] of rows) {
      const value = job[name];
      if (isSet(value, row)) found.push({ name, row, value, job });
    }
    for (const step of job.workflow?.steps ?? []) if (step.job) jobs.push(step.job);
  }
  return found;
}

function isSet(value: unknown, { writer, names }: JobField<unknown>): boolean {
  // An empty `known_result` is a result, too.
  if (writer === 'scheduler') return value !== undefined;
  // A name may end like the empty value of an enum.
  return typeof value === 'string' && names !== null ? value !== '' : !isEmptyValue(value);
}

const rowsWithNames: Rows = jobFieldRows.filter(([, { names }]) => names !== null);
const rowsWithHide: Rows = jobFieldRows.filter(([, { hide }]) => hide !== null);
const rowsWithMembers: Rows = jobFieldRows.filter(([, { laterMembers }]) => laterMembers !== undefined);
const rowsWithCapability: Rows = jobFieldRows.filter(([, { capability }]) => capability !== undefined);

/** A group or run, and the field that names it. */
export interface Reference {
  field: JobFieldName;
  name: string;
}

/** The groups and the runs that a job names. */
export function namedBy(root: AnyJob): { groups: Reference[]; runs: Reference[] } {
  const named = { groups: [] as Reference[], runs: [] as Reference[] };
  for (const { name: field, row, value, job } of setFields(root, rowsWithNames)) {
    const { groups = [], runs = [] } = row.names?.(value, job) ?? {};
    for (const name of groups) named.groups.push({ field, name });
    for (const name of runs) named.runs.push({ field, name });
  }
  return named;
}

/** Whether a job has values that need the role `inspect`. */
export function needsInspect(job: AnyJob): boolean {
  return setFields(job, rowsWithHide).some(({ row, value }) => !isDeepStrictEqual(row.hide?.(value), value));
}

/** The job as callers without the role `inspect` see it. */
export function withoutInspected<T extends AnyJob>(job: T): T {
  const hidden = rowsWithHide.flatMap(([name, { hide }]) => (job[name] ? [[name, hide?.(job[name])] as const] : []));
  return {
    ...job,
    ...Object.fromEntries(hidden),
    ...(job.workflow && { workflow: withJobs(job.workflow, withoutInspected) }),
  };
}

/** The later members that are set in a job or in its steps. */
function setMembers(job: AnyJob): LaterMember[] {
  return setFields(job, rowsWithMembers).flatMap(({ row, value }) =>
    Object.entries(row.laterMembers ?? {})
      .filter(([member, later]) => hasMember(value, member.split('.'), later.values))
      .map(([, later]) => later),
  );
}

function hasMember(value: unknown, path: readonly string[], wanted?: LaterMember['values']): boolean {
  const [name, ...rest] = path;
  if (name === undefined && wanted !== undefined)
    return wanted instanceof RegExp ? typeof value === 'string' && wanted.test(value) : wanted.includes(value);
  if (name === undefined || isEmptyValue(value)) return !isEmptyValue(value);
  if (Array.isArray(value)) return value.some((each) => hasMember(each, path, wanted));
  return hasMember((value as Record<string, unknown>)[name], rest, wanted);
}

const laterMembers = rowsWithMembers.flatMap(([, row]) => Object.values(row.laterMembers ?? {}));

/** The tag of the workers that have the capability of a field or member. */
export const tagOf = ({ capability }: { capability?: string }): string => `lts.can:${capability}`;

/** The tags by which a worker of this release announces the fields that it knows. */
export const capabilityTags: readonly string[] = [
  ...new Set([...rowsWithCapability.map(([, row]) => row), ...laterMembers].map(tagOf)),
];

/** The tags among `capabilityTags` that the worker of a job must have. */
export function demandedCapabilities(job: AnyJob): string[] {
  const tags = setFields(job, rowsWithCapability).map(({ row }) => tagOf(row));
  if (job.sharding || job.workflow || job.script?.archive_url) tags.push(...setMembers(job).map(tagOf));
  return [...new Set(tags)];
}
