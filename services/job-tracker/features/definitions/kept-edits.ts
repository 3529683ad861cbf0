/**
 * Serves `keep_edits`: finds the fields of a schedule whose declaration has changed since it was last applied, and merges
 * them into the stored job. The owner's entry has a hash for each declared field. Hidden values are never hashed.
 */
import { createHash } from 'node:crypto';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { changedSecrets, secretsOf, withoutSecrets } from '../../../../shared/job/built-in-jobs.ts';
import type { Values } from '../../../../shared/job/field-checks.ts';
import { hiddenValue } from '../../../../shared/job/hidden-value.ts';
import { changeableFields } from '../../../../shared/job/job-fields.ts';
import { readJob } from '../../../../shared/job/read-job.ts';
import { timingFields } from '../schedules/edits/changed-plan.ts';
import type { FieldHashes } from './applied.ts';
import { definitionOf, pickFields } from './schedule-writes.ts';

/** Fields that make sense only together. If the declaration of one changes, all of its set are written. */
const fieldSets: readonly (readonly string[])[] = [
  [...timingFields, 'repeat_count'],
  ['payload', 'content_type'],
];

/** Returns the hash of a value, whatever the order of its members. */
export function hashOfValue(value: unknown, length: number): string {
  const sorted = (_: string, each: unknown): unknown =>
    typeof each === 'object' && each !== null && !Array.isArray(each)
      ? Object.fromEntries(Object.entries(each).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : each;
  return createHash('sha256').update(JSON.stringify(value, sorted)).digest('base64url').slice(0, length);
}

/** Returns the hashes of the fields that a job declares. */
export function fieldHashesOf(job: Job__Output): FieldHashes {
  const declared = Object.entries(definitionOf(withoutSecrets(job)));
  return Object.fromEntries(declared.map(([name, value]) => [name, hashOfValue(value, 8)]));
}

/** Returns the hashes to store during a write. After a crash, the fields with an empty hash are written again. */
export function pendingHashes(applied: FieldHashes, declared: FieldHashes): FieldHashes {
  return { ...applied, ...Object.fromEntries(redeclaredFields(applied, declared).map((name) => [name, ''])) };
}

function redeclaredFields(applied: FieldHashes, declared: FieldHashes): string[] {
  return changeableFields.filter((name) => applied[name] !== declared[name]);
}

/**
 * Returns the declared job with the stored values of the fields whose declaration has not changed. Undefined if these do
 * not form a valid job.
 *
 * @param comparesHidden false in a dry run, which must not confirm the guess of a hidden value
 */
export function withKeptEdits(
  job: Job__Output,
  stored: Job__Output,
  applied: FieldHashes,
  comparesHidden: boolean,
): Job__Output | undefined {
  const redeclared = redeclaredFields(applied, fieldHashesOf(job));
  const written = new Set([
    ...redeclared,
    ...fieldSets.filter((set) => set.some((name) => redeclared.includes(name))).flat(),
    ...(comparesHidden ? fieldsWithOtherHiddenValues(stored, job) : []),
  ]);
  // This field describes the payload, so it stays exactly while an edited one does.
  if (written.has('payload') || stored.payload.equals(job.payload)) written.add('whole_payload');
  else written.delete('whole_payload');
  const kept = changeableFields.filter((name) => !written.has(name));
  const bytes = encodeJob({ ...job, ...pickFields(stored as unknown as Values, kept) });
  try {
    readJob(bytes, true);
  } catch (error) {
    if (error instanceof LtsError) return undefined;
    throw error;
  }
  return decodeJob(bytes);
}

/** Such a field is written as a whole, so that a declared password never goes to an address that someone has edited. */
function fieldsWithOtherHiddenValues(stored: Job__Output, job: Job__Output): string[] {
  const shown = secretsOf(withoutSecrets(job));
  const paths = changedSecrets(stored, job).filter((path) => shown.get(path) === hiddenValue);
  return paths.map((path) => path.slice(0, path.indexOf('.')));
}
