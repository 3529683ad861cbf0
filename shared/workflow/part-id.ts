import { createHash } from 'node:crypto';
import { derivedId, timeOfId } from '../ids.ts';

/** A number as shards and unnamed parts have it. */
export const numberForm: RegExp = /^(?:0|[1-9]\d{0,8})$/;
/** A number with leading zeros, such as that of an account. */
export const paddedForm: RegExp = /^0\d{1,8}$/;
/** Length of the prefix that the ids of a run's parts share. The rest has 13 digits and a dash. */
const commonLength = 22;

/** The last run whose common part was needed. */
let last = { runId: '', common: '' };

/** Returns the prefix that the ids of a run's parts share. */
export function partPrefixOf(runId: string): string {
  if (last.runId !== runId)
    last = { runId, common: derivedId(`parts of ${runId}`, timeOfId(runId)).slice(0, commonLength) };
  return last.common;
}

/**
 * Derives the id of a part from its run and its name, so that the store recognises a part that is added again. The ids
 * of a run's parts are adjacent, which makes them quick to find, and those with numbers as names are consecutive, which
 * makes them quick to store.
 */
export function partIdOf(runId: string, name: string): string {
  if (numberForm.test(name)) return numberedId(runId, Number(name));
  // Each length has a range of its own, above that of the plain numbers.
  if (paddedForm.test(name)) return numberedId(runId, name.length * 2 ** 32 + Number(name));
  return hashedPartIdOf(runId, name);
}

/**
 * Derives an id that depends on the whole id of the run. The prefix has only 22 bits besides the time, and all parts of a
 * run have the same time. So among a thousand parts that have parts of their own, two may well share their prefix, and
 * would give the same number the same id. The batches of such parts therefore use this form for numbers too.
 */
export function hashedPartIdOf(runId: string, name: string): string {
  return idWith(runId, createHash('sha256').update(`${name} of ${runId}`).digest('hex').slice(0, 13));
}

/** Returns the id that trackers up to 0.24.0 give a part with a padded name. It is also the id of the plain number. */
export function olderPartIdOf(runId: string, name: string): string {
  return numberedId(runId, Number(name));
}

/** Returns the ids under which a part may be stored. A row under one of them may be that of another number, or run. */
export function possiblePartIds(runId: string, name: string): string[] {
  const ids = [partIdOf(runId, name)];
  if (paddedForm.test(name)) ids.push(olderPartIdOf(runId, name));
  if (paddedForm.test(name) || numberForm.test(name)) ids.push(hashedPartIdOf(runId, name));
  return ids;
}

function numberedId(runId: string, number: number): string {
  return idWith(runId, number.toString(16).padStart(13, '0'));
}

function idWith(runId: string, rest: string): string {
  return Buffer.from(`${partPrefixOf(runId)}${rest.charAt(0)}-${rest.slice(1)}`, 'latin1').toString('latin1');
}

/** Returns the prefix of an id. For a part it is the `partPrefixOf` its run. */
export function prefixOf(id: string): string {
  return id.slice(0, commonLength);
}

/** The range of the ids of all parts of a run. Other runs of the same millisecond may have ids in it. */
export function partIds(runId: string): { from: string; before: string } {
  const common = partPrefixOf(runId);
  return { from: `${common}0-000000000000`, before: `${common}f-ffffffffffff` };
}
