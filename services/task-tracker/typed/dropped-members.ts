/*
 * Finds the members of a payload that a schema would drop. A Standard Schema cannot be inspected, so it is tried: a member
 * is dropped if the output lacks it, and stays the same when a symbol takes its place. Paths have no indexes of lists.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Checker, pathOf } from './schema.ts';

type Members = Record<string, unknown>;

/** Maximum number of paths that are tried one by one. Each try validates the whole payload. */
const maxTries = 200;

const probe = Symbol('probe');

const isPlain = (value: unknown): value is Members =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date);
const joined = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

/** Returns the paths of the outermost members that the schema drops from an input which it accepts. */
export function droppedMembers(checker: Checker<unknown>, input: unknown, output: unknown): string[] {
  const lacking = new Set<string>();
  findLacking(input, output, '', lacking);
  if (lacking.size === 0) return [];
  const areDropped = (paths: ReadonlySet<string>): boolean =>
    givesSame(checker, input, output, replaced(input, output, paths, probe));
  if (areDropped(lacking)) return [...lacking].filter((path) => !isBelow(path, lacking));
  const dropped = new Set<string>();
  for (const path of lacking.values().take(maxTries))
    if (!isBelow(path, dropped) && areDropped(new Set([path]))) dropped.add(path);
  return [...dropped];
}

/** Returns the input without the members that the schema drops. Undefined if that would change the output. */
export function withoutDropped(checker: Checker<unknown>, input: unknown, output: unknown): unknown {
  const dropped = droppedMembers(checker, input, output);
  if (dropped.length === 0) return input;
  const kept = replaced(input, output, new Set(dropped), undefined);
  return givesSame(checker, input, output, kept) ? kept : undefined;
}

/** Returns the paths of the members that a schema has passed over, in objects of which it has read others. */
export function unreadMembers(checker: Checker<unknown>, input: unknown): string[] {
  const visited: { path: string; unread: Set<string> }[] = [];
  // A strict schema lists the members after it has read its own, and may read an unknown one for its message.
  const readLate = new Set<string>();
  const watched = (value: unknown, path: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => watched(item, path));
    if (!isPlain(value)) return value;
    const members = Object.entries(value).map(([name, each]) => [name, watched(each, joined(path, name))]);
    let unread: Set<string> | undefined;
    let isListed = false;
    const note = (name: string | symbol): void => {
      // Libraries ask any value for these.
      if (typeof name === 'symbol' || (['then', 'constructor'].includes(name) && !Object.hasOwn(value, name))) return;
      if (unread === undefined) visited.push({ path, unread: (unread = new Set(Object.keys(value))) });
      if (unread.delete(name) && isListed) readLate.add(joined(path, name));
    };
    return new Proxy(Object.fromEntries(members) as Members, {
      get: (target, name): unknown => (note(name), Reflect.get(target, name)),
      ownKeys: (target) => ((isListed = unread !== undefined), Reflect.ownKeys(target)),
      has: (target, name) => (note(name), Reflect.has(target, name)),
    });
  };
  const { issues } = checker.validateQuietly(watched(input, '')) ?? {};
  if (issues === undefined) return [];
  const refused = issues.map((issue) =>
    pathOf(issue)
      .filter((name) => !/^\d+$/.test(name))
      .join('.'),
  );
  const passedOver = visited.flatMap(({ path, unread }) => Array.from(unread, (name) => joined(path, name)));
  return [...new Set([...passedOver, ...refused.filter((path) => readLate.has(path))])];
}

/** Whether `removed` of a job type lists the member, or one around it. A `*` stands for any name. */
export function isRemoved(path: string, removed: readonly string[]): boolean {
  const names = path.split('.');
  return removed.some((each) =>
    each.split('.').every((name, at) => name === names[at] || (name === '*' && at < names.length)),
  );
}

function isBelow(path: string, paths: ReadonlySet<string>): boolean {
  for (let dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1))
    if (paths.has(path.slice(0, dot))) return true;
  return false;
}

const memberOf = (output: unknown, name: string | number): unknown => (output as Members | null | undefined)?.[name];
const has = (output: unknown, name: string): boolean => isPlain(output) && Object.hasOwn(output, name);

/** Adds the paths of the members that the output lacks, each before those inside it. */
function findLacking(input: unknown, output: unknown, path: string, found: Set<string>): void {
  if (input === output) return;
  if (Array.isArray(input))
    for (let at = 0; at < input.length; at++) findLacking(input[at], memberOf(output, at), path, found);
  else if (isPlain(input))
    for (const name of Object.keys(input)) {
      const isKept = has(output, name);
      if (!isKept) found.add(joined(path, name));
      if (typeof input[name] === 'object')
        findLacking(input[name], isKept ? memberOf(output, name) : undefined, joined(path, name), found);
    }
}

/** Returns a copy in which the members at these paths that the output lacks have another value, or are left out. */
function replaced(input: unknown, output: unknown, paths: ReadonlySet<string>, by: unknown, path = ''): unknown {
  if (Array.isArray(input)) return input.map((item, at) => replaced(item, memberOf(output, at), paths, by, path));
  if (!isPlain(input)) return input;
  const members = Object.entries(input).map(([name, value]) => {
    const [inner, isKept] = [joined(path, name), has(output, name)];
    if (!isKept && paths.has(inner)) return [name, by];
    return [name, replaced(value, isKept ? memberOf(output, name) : undefined, paths, by, inner)];
  });
  return Object.fromEntries(members.filter(([, value]) => value !== undefined));
}

/** Whether another input gives the same output, apart from values that the schema generates anew each time. */
function givesSame(checker: Checker<unknown>, input: unknown, output: unknown, other: unknown): boolean {
  const tried = checker.validateQuietly(other);
  if (tried === undefined || tried.issues) return false;
  if (isDeepStrictEqual(tried.value, output)) return true;
  const again = checker.validateQuietly(input);
  return again !== undefined && !again.issues && differsOnlyWhere(output, tried.value, again.value);
}

function differsOnlyWhere(output: unknown, tried: unknown, again: unknown): boolean {
  if (isDeepStrictEqual(output, tried)) return true;
  if (!isPlain(output) && !Array.isArray(output)) return !isDeepStrictEqual(output, again);
  if (isDeepStrictEqual(output, again)) return false;
  const names = new Set([...Object.keys(output), ...Object.keys(tried ?? {})]);
  return names
    .values()
    .every((name) => differsOnlyWhere(memberOf(output, name), memberOf(tried, name), memberOf(again, name)));
}
