import { createRequire } from 'node:module';
import { LeftOut } from './entry.ts';

/** The part of the package java-deserialization that is used. It reads the stream as data, and runs nothing. */
interface JavaParser {
  parse(bytes: Buffer): [{ map?: { map?: Map<unknown, unknown> } }?];
}

/** A Java object, with its fields as members. */
interface JavaObject {
  class?: { name?: string; isEnum?: boolean };
  /** The fields of each of its classes. `@` has the data that a class writes itself. */
  extends?: Record<string, { '@'?: unknown[]; map?: Map<unknown, unknown>; list?: unknown[]; set?: Set<unknown> }>;
  value?: unknown;
}

/** An entry of the job data. */
export interface JobValue {
  /** Undefined if nothing of it can be read. */
  text: string | undefined;
  isJson?: boolean;
  isIncomplete?: boolean;
}

/** Maximum size of a value of `ext_params`. */
const maxJsonBytes = 8_192;
const maxDepth = 20;

const streamMagic = Buffer.from([0xac, 0xed]);
const boxedValues = /^java\.lang\.(Boolean|Byte|Short|Integer|Long|Float|Double|Character)$/;

/** Reads the column JOB_DATA: a serialized JobDataMap, or the text of Java properties. Throws LeftOut. */
export function readJobData(blob: Buffer): Map<string, JobValue> {
  if (blob.length === 0 || blob[0] === '#'.charCodeAt(0)) return readProperties(blob.toString('latin1'));
  const entries = blob.subarray(0, 2).equals(streamMagic) ? readSerialized(blob) : undefined;
  if (entries === undefined)
    throw new LeftOut('its job data cannot be read; if an editor or a shell has changed the dump, use --hex-blob');
  return new Map([...entries].flatMap(([name, value]) => (value === null ? [] : [[String(name), jobValueOf(value)]])));
}

function readSerialized(blob: Buffer): Map<unknown, unknown> | undefined {
  const parser = createRequire(import.meta.url)('java-deserialization') as JavaParser;
  try {
    return parser.parse(blob)[0]?.map?.map;
  } catch {
    return undefined;
  }
}

function jobValueOf(value: unknown): JobValue {
  const reader = new PlainReader();
  const plain = reader.read(value, []);
  const isJson = typeof plain === 'object';
  const text = typeof plain === 'string' || plain === undefined ? plain : JSON.stringify(plain);
  if (isJson && Buffer.byteLength(text ?? '') > maxJsonBytes) return { text: undefined, isIncomplete: true };
  return { text, isJson, isIncomplete: reader.isIncomplete };
}

/** Turns a Java value into one of JSON. A part that has no such form becomes undefined. */
class PlainReader {
  isIncomplete = false;
  #values = 0;

  read(value: unknown, parents: readonly unknown[]): unknown {
    // References can form circles, or repeat an object very often.
    const isWithinLimits = ++this.#values <= maxJsonBytes && parents.length <= maxDepth && !parents.includes(value);
    const plain = isWithinLimits ? plainOf(value, (member) => this.read(member, [...parents, value])) : undefined;
    const isLost =
      plain === undefined || (parents.length > 0 && typeof plain === 'string' && plain.length > maxJsonBytes);
    this.isIncomplete ||= isLost;
    return isLost ? undefined : plain;
  }
}

function plainOf(value: unknown, read: (member: unknown) => unknown): unknown {
  // The package garbles characters above U+FFFF, which Java encodes in its own way.
  if (typeof value === 'string') return value.includes('\ufffd') ? undefined : value;
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value);
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(read);
  const { class: { name = '', isEnum = false } = {}, extends: classes = {}, value: content } = value as JavaObject;
  // A long is an object without a class.
  if (isEnum || (name === '' && 'high' in value)) {
    const text = (value as { toString(): string }).toString();
    return Number.isSafeInteger(Number(text)) ? Number(text) : text;
  }
  if (boxedValues.test(name)) return read(content);
  const [time] = classes['java.util.Date']?.['@'] ?? [];
  if (Buffer.isBuffer(time) && time.length === 8) return new Date(Number(time.readBigInt64BE())).toJSON() ?? undefined;
  const custom = Object.values(classes).find((fields) => (fields['@']?.length ?? 0) > 0);
  const items = custom?.list ?? custom?.set;
  if (Array.isArray(items) || items instanceof Set) return [...items].map(read);
  const isBean = custom === undefined && !/^(javax?\.|sun\.|$)/.test(name);
  const entries =
    custom?.map instanceof Map
      ? [...custom.map]
      : isBean
        ? Object.entries(value).filter(([key]) => key !== '@')
        : undefined;
  if (entries === undefined || entries.some(([key]) => typeof read(key) !== 'string')) return undefined;
  return Object.fromEntries(entries.map(([key, member]) => [read(key), read(member)]));
}

const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

/** Reads what java.util.Properties stores: comments, and one line for each entry. */
function readProperties(text: string): Map<string, JobValue> {
  const unescaped = (part: string): string =>
    part.replaceAll(/\\u([\da-f]{4})|\\(.)/gi, (_all, code: string | undefined, char: string) =>
      code === undefined ? (escapes[char] ?? char) : String.fromCharCode(Number.parseInt(code, 16)),
    );
  const lines = text.matchAll(/^(?!#)((?:[^\\=\r\n]|\\.)*)=(.*)$/gm);
  return new Map([...lines].map(([, name = '', value = '']) => [unescaped(name), { text: unescaped(value) }]));
}
