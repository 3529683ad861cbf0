import { isDeepStrictEqual } from 'node:util';
import { isEmptyValue } from '../grpc/empty-value.js';
import { withJobs } from '../workflow/with-jobs.js';
import type { AnyJob, JobField, JobFieldName } from './job-field.js';
import { jobFieldRows } from './job-fields.js';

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

const tagOf = ({ capability }: JobField<unknown>): string => `lts.can:${capability}`;

/** The tags by which a worker of this release announces the fields that it knows. */
export const capabilityTags: readonly string[] = [...new Set(rowsWithCapability.map(([, row]) => tagOf(row)))];

/** The tags among `capabilityTags` that the worker of a job must have. */
export function demandedCapabilities(job: AnyJob): string[] {
  return [...new Set(setFields(job, rowsWithCapability).map(({ row }) => tagOf(row)))];
}
