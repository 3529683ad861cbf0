/*
 * Patches between consecutive answers, so that a page with a long list does not get all of it again. The console creates
 * patches, and its pages apply them.
 */

/**
 * Difference between two JSON values: `[value]` replaces, `[]` deletes, an object patches members by key, and a splice
 * changes a list.
 */
export type Patch = [unknown] | [] | MemberPatches | Splice;

type MemberPatches = { [key: string]: Patch };
/** Change of a list: items removed or added at one index, and patches of the others by their new indexes. */
type Splice = [at: number, removed: number, added: unknown[], others: MemberPatches];

type Members = Record<string, unknown>;

/** Returns the patch between two values of JSON, or undefined if they are equal. */
export function patchOf(before: unknown, after: unknown): Patch | undefined {
  if (before === after) return undefined;
  if (after === undefined) return [];
  if (Array.isArray(before) && Array.isArray(after) && before.length !== after.length) return spliceOf(before, after);
  if (!hasMembers(before) || !hasMembers(after) || Array.isArray(before) !== Array.isArray(after)) return [after];
  const patches: [string, Patch][] = [];
  for (const key of Object.keys({ ...before, ...after })) {
    const patch = patchOf(memberOf(before, key), memberOf(after, key));
    if (patch !== undefined) patches.push([key, patch]);
  }
  return patches.length === 0 ? undefined : Object.fromEntries(patches);
}

/** Finds the splice index that leaves the smallest patches for the items before and after it. */
function spliceOf(before: unknown[], after: unknown[]): Splice {
  const kept = Math.min(before.length, after.length);
  const [removed, added] = [before.length - kept, after.length - kept];
  const ahead = Array.from({ length: kept }, (_, i) => patchOf(before[i], after[i]));
  const behind = Array.from({ length: kept }, (_, i) => patchOf(before[i + removed], after[i + added]));
  const sizeOf = (patch: Patch | undefined): number => (patch === undefined ? 0 : JSON.stringify(patch).length);
  let [at, size, smallest] = [0, 0, 0];
  for (let i = 0; i < kept; i++) {
    size += sizeOf(ahead[i]) - sizeOf(behind[i]);
    if (size <= smallest) [at, smallest] = [i + 1, size];
  }
  const others: MemberPatches = {};
  for (let i = 0; i < kept; i++) {
    const patch = i < at ? ahead[i] : behind[i];
    if (patch !== undefined) others[i < at ? i : i + added] = patch;
  }
  return [at, removed, after.slice(at, at + added), others];
}

/** Applies a patch. The result shares unchanged members with the former value. */
export function patched(before: unknown, patch: Patch): unknown {
  if (Array.isArray(patch)) {
    if (patch.length !== 4) return patch[0];
    const [at, removed, added, others] = patch;
    const list = before as unknown[];
    return patched([...list.slice(0, at), ...added, ...list.slice(at + removed)], others);
  }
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

/** Reads only own members, because users choose parameter keys, such as "constructor". */
function memberOf(value: Members, key: string): unknown {
  return Object.hasOwn(value, key) ? value[key] : undefined;
}
