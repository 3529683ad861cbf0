/*
 * What has changed from one answer to the next, so that a page with a long list does not get all of it again. The console
 * makes patches, and its pages apply them.
 */

/** A new value in a list of one, an empty list for a member that is gone, or the patches of some members by their keys. */
export type Patch = [unknown] | [] | { [key: string]: Patch };

type Members = Record<string, unknown>;

/** Returns the patch between two values of JSON, or undefined if they are equal. */
export function patchOf(before: unknown, after: unknown): Patch | undefined {
  if (before === after) return undefined;
  if (after === undefined) return [];
  if (!hasMembers(before) || !hasMembers(after) || lengthOf(before) !== lengthOf(after)) return [after];
  const patches: [string, Patch][] = [];
  for (const key of Object.keys({ ...before, ...after })) {
    const patch = patchOf(memberOf(before, key), memberOf(after, key));
    if (patch !== undefined) patches.push([key, patch]);
  }
  return patches.length === 0 ? undefined : Object.fromEntries(patches);
}

/** Returns the new value, which shares with the former one what has not changed. */
export function patched(before: unknown, patch: Patch): unknown {
  if (Array.isArray(patch)) return patch[0];
  const members = new Map(Object.entries(before as Members));
  for (const [key, each] of Object.entries(patch)) {
    const value = patched(members.get(key), each);
    if (value === undefined) members.delete(key);
    else members.set(key, value);
  }
  return Array.isArray(before) ? [...members.values()] : Object.fromEntries(members);
}

function hasMembers(value: unknown): value is Members {
  return typeof value === 'object' && value !== null;
}

function lengthOf(value: object): number | undefined {
  return Array.isArray(value) ? value.length : undefined;
}

/** Users choose the keys of parameters, such as "constructor". */
function memberOf(value: Members, key: string): unknown {
  return Object.hasOwn(value, key) ? value[key] : undefined;
}
