import { createHash } from 'node:crypto';
import { derivedId, timeOfId } from '../ids.js';

export const numberForm: RegExp = /^\d{1,9}$/;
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
  const rest = numberForm.test(name)
    ? Number(name).toString(16).padStart(13, '0')
    : createHash('sha256').update(`${name} of ${runId}`).digest('hex').slice(0, 13);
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
