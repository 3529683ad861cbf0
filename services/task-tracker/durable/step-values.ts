/*
 * The result of a step is stored as plain JSON, which any reader of a journal can show. Its `kinds` name the members that
 * were something else, such as a Date, so that each attempt gets them back.
 */
import { isDeepStrictEqual, types } from 'node:util';
import type { JournalEntry, Kinds, MemberKinds } from '../../../shared/workflow/journal.ts';
import { isError } from '../run/error-text.ts';
import { opaque } from '../run/lazy-result.ts';

type Stored = Pick<JournalEntry, 'value'> & { kinds?: Kinds };
type Members = Record<string, unknown>;

/** Fails the run for the use of a value that was not stored, and throws. Returns only after the runner has returned. */
export type RefuseUse = (description: string) => void;

/** In the kinds of a list, stands for each index. */
const everyItem = '*';

const typedArrays = [
  ...[Int8Array, Int16Array, Int32Array, BigInt64Array, Float16Array, Float32Array, Float64Array],
  ...[Uint8Array, Uint8ClampedArray, Uint16Array, Uint32Array, BigUint64Array],
] as unknown as (new (items: unknown[]) => unknown)[];
const errorClasses = [TypeError, RangeError, SyntaxError, ReferenceError, URIError, EvalError];

/** Keeps nothing of a circular value: that is mostly a connection or a reply with its request, which may hold credentials. */
export function storedResult(result: unknown): Stored {
  if (result === undefined) return {};
  try {
    // A cycle throws here at once.
    JSON.stringify(result, (_, member: unknown) => (typeof member === 'bigint' ? 0 : withoutClass(member)));
    return stored(result);
  } catch {
    return unstorable('a value that is circular or cannot be read');
  }
}

/** Returns a new copy of a stored result. */
export function restoredResult(value: unknown, kinds: JournalEntry['kinds'], refuse: RefuseUse): unknown {
  if (kinds === undefined || typeof kinds === 'number') return value;
  const [kind, inner = {}, ...details] =
    typeof kinds === 'string' ? [kinds] : Array.isArray(kinds) ? kinds : ['', kinds];
  const items = (list: unknown): unknown[] =>
    Object.values(list as object).map((item, at) => restoredResult(item, inner[at] ?? inner[everyItem], refuse));
  const entries = (): [string, unknown][] => {
    const members = new Map(Object.entries(typeof value === 'object' ? (value ?? {}) : {}));
    for (const [name, each] of Object.entries(inner))
      if (each !== 'getter') members.set(name, restoredResult(members.get(name), each, refuse));
    return [...members];
  };
  switch (kind) {
    case '':
      return Array.isArray(value) ? items(value) : withGetters(Object.fromEntries(entries()), inner, refuse);
    case 'undefined':
      return undefined;
    case 'NaN':
    case 'Infinity':
    case '-Infinity':
    case '-0':
      return Number(kind);
    case 'BigInt':
      return BigInt(value as string);
    case 'Date':
      return new Date((value as string | null) ?? Number.NaN);
    case 'Set':
      return new Set(items(value));
    case 'Map':
      return new Map(Array.isArray(value) ? (items(value) as [unknown, unknown][]) : entries());
    case 'Buffer':
      return Buffer.from((value as { data: number[] }).data);
    case 'ArrayBuffer':
      return Uint8Array.from(value as number[]).buffer;
    case 'Error':
      return Object.assign(errorOf(details), Object.fromEntries(entries()));
    case 'function':
      return (): void => refuse('a function');
    default: {
      const TypedArray = typedArrays.find(({ name }) => name === kind);
      return TypedArray ? new TypedArray(items(value)) : standIn(() => refuse(details[0] ?? kind));
    }
  }
}

function withoutClass(value: unknown): unknown {
  if (ArrayBuffer.isView(value)) return 0;
  return types.isMap(value) || types.isSet(value) ? [...value] : value;
}

function stored(value: unknown): Stored {
  if (value === undefined) return { kinds: 'undefined' };
  if (typeof value === 'function') return { kinds: 'function' };
  if (typeof value === 'symbol') return unstorable('a Symbol');
  if (typeof value === 'bigint') return { value: String(value), kinds: 'BigInt' };
  if (Object.is(value, -0)) return { value: 0, kinds: '-0' };
  if (typeof value === 'number' && !Number.isFinite(value)) return { value: null, kinds: String(value) };
  return typeof value === 'object' && value !== null ? storedObject(value) : { value };
}

function storedObject(value: object): Stored {
  if (types.isDate(value)) return { value: Date.prototype.toJSON.call(new Date(value.getTime())), kinds: 'Date' };
  if (Buffer.isBuffer(value)) return { value: value.toJSON(), kinds: 'Buffer' };
  if (types.isArrayBuffer(value)) return { value: [...new Uint8Array(value)], kinds: 'ArrayBuffer' };
  if (types.isTypedArray(value)) {
    const list = storedList([...value]);
    return withKind(value[Symbol.toStringTag], { ...list, value: Object.fromEntries(list.value.entries()) });
  }
  const { toJSON } = value as { toJSON?: unknown };
  const json: unknown = typeof toJSON === 'function' ? toJSON.call(value) : value;
  if (isError(value)) {
    const members = storedMembers(Object.entries(json ?? {}));
    const shown = Object.keys(members.value).length > 0 ? members.value : String(value);
    return { value: shown, kinds: ['Error', members.kinds ?? {}, String(value.name), String(value.message)] };
  }
  if (json !== value) return stored(json);
  if (types.isBoxedPrimitive(value)) return stored(value.valueOf());
  if (Array.isArray(value)) return storedList([...(value as unknown[])]);
  if (types.isSet(value)) return withKind('Set', storedList([...value]));
  if (types.isMap(value)) {
    // An object has only texts as names, and sorts those that are numbers.
    const isObject = value.keys().every((key) => typeof key === 'string');
    const pairs = [...value] as [string, unknown][];
    const keepsOrder = isObject && isDeepStrictEqual(Object.keys(Object.fromEntries(pairs)), [...value.keys()]);
    const hasGaps = pairs.some(([, member]) => member === undefined);
    return withKind('Map', keepsOrder && !hasGaps ? storedMembers(pairs) : storedList(pairs));
  }
  const members = Object.entries(value);
  const type = (value.constructor as { name?: string } | undefined)?.name ?? 'Object';
  // Such an instance has only getters or private fields.
  if (members.length === 0 && type !== 'Object') return { ...unstorable(`an instance of ${type}`), value: {} };
  const own = storedMembers(members);
  const getters = gettersOf(value).filter((name) => !Object.hasOwn(value, name));
  if (getters.length === 0) return own;
  return { ...own, kinds: { ...Object.fromEntries(getters.map((name) => [name, 'getter'])), ...own.kinds } };
}

/** Lists the getters of an object's classes. They are not called, since they may have effects. */
function gettersOf(object: object): string[] {
  const prototype = Object.getPrototypeOf(object) as object | null;
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(prototype)).filter(([, each]) => 'get' in each);
  return [...own.map(([name]) => name), ...gettersOf(prototype)];
}

/** Makes the getters that were not stored refuse their use. */
function withGetters(object: Members, kinds: MemberKinds, refuse: RefuseUse): Members {
  for (const [name, kind] of Object.entries(kinds))
    if (kind === 'getter')
      Object.defineProperty(object, name, { get: () => refuse(`an instance with the getter ${name}`) });
  return object;
}

function storedList(list: readonly unknown[]): { value: unknown[]; kinds?: MemberKinds } {
  const items = list.map(stored);
  const value = items.map((item) => item.value ?? null);
  const kinds = items.flatMap((item, at) => (item.kinds ? [[at, item.kinds] as const] : []));
  const first = kinds[0]?.[1];
  if (first === undefined) return { value };
  const isUniform = items.every((item) => isDeepStrictEqual(item.kinds, first));
  return { value, kinds: isUniform ? { [everyItem]: first } : Object.fromEntries(kinds) };
}

function storedMembers(entries: readonly [string, unknown][]): { value: Members; kinds?: MemberKinds } {
  const members = entries.flatMap(([name, member]) => (member === undefined ? [] : { name, ...stored(member) }));
  const value = Object.fromEntries(members.flatMap((each) => ('value' in each ? [[each.name, each.value]] : [])));
  const kinds = members.flatMap((each) => (each.kinds ? [[each.name, each.kinds] as const] : []));
  return { value, ...(kinds.length > 0 && { kinds: Object.fromEntries(kinds) }) };
}

function withKind(kind: string, { value, kinds }: { value: unknown; kinds?: MemberKinds }): Stored {
  return { value, kinds: kinds ? [kind, kinds] : kind };
}

function unstorable(description: string): Stored {
  return { kinds: ['unstorable', {}, description] };
}

function errorOf([name = '', message = '']: readonly string[]): Error {
  const error = new (errorClasses.find((each) => each.name === name) ?? Error)(message);
  if (error.name !== name) Object.defineProperty(error, 'name', { value: name, writable: true, configurable: true });
  // The stack would be that of this function.
  return Object.assign(error, { stack: String(error) });
}

/** Returns an object that reports each use. A promise may be resolved with it. */
function standIn(onUse: () => void): object {
  const value = new Proxy(
    {},
    {
      get: (_, name) => (name === 'then' ? undefined : onUse()),
      has: () => (onUse(), false),
      ownKeys: () => (onUse(), []),
    },
  );
  opaque.add(value);
  return value;
}
