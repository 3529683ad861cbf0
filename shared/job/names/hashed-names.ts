/*
 * Up to 0.25.0, typed jobs and the importers replaced a task id by a hash unless it had the form of `olderTaskIdForm`.
 * Stores still have such tasks, so these rules are frozen. Long keys of typed jobs are hashed in the same way.
 */
import { createHash } from 'node:crypto';
import { olderTaskIdForm } from './older-names.ts';

const maxLength = 128;
/** Maximum number of colons in a text that are tried as the end of a job's type. */
const maxScopes = 8;

function hashOf(text: string, digits: number): string {
  return createHash('sha256').update(text).digest('hex').slice(0, digits);
}

/** Returns the hash that typed jobs have made of a text. Different texts stay different. */
export function asTaskId(text: string): string {
  if (olderTaskIdForm.test(text)) return text;
  const hash = hashOf(text, 24);
  return `${text.replaceAll(/[^\w.:/@+=,-]/g, '_').slice(0, maxLength - hash.length - 1)}-${hash}`;
}

/** Returns the key of a typed job for any text. */
export function asKey(text: string): string {
  return Array.from(text).length <= maxLength ? text : asTaskId(text);
}

/** Returns the name that an importer gives a job or group whose own is not valid. */
export function importedName(kind: 'job' | 'group', name: string): string {
  return `${kind}-${hashOf(name, 12)}`;
}

/** Returns the hashed task ids that may stand for a text: of a typed job, of one with `scope_ids`, and of an import. */
export function hashedTaskIds(text: string): string[] {
  if (olderTaskIdForm.test(text)) return [];
  const scoped = [...text.matchAll(/:/g)]
    .slice(0, maxScopes)
    .map(({ index }) => asTaskId(text.slice(0, index + 1) + asTaskId(text.slice(index + 1))));
  return [...new Set([asTaskId(text), ...scoped, importedName('job', text)])];
}
