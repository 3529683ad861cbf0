import type protobuf from 'protobufjs';
import { LtsError } from '../errors/lts-error.ts';
import { jobMessage } from '../grpc/codecs/job-codec.ts';
import { readNumber } from '../grpc/codecs/wire.ts';

/** The first field number that a release may ignore if it does not know the field. */
const firstIgnorableField = 1_000;
/** Maximum nesting depth of messages. The check of a job has a lower limit. */
const maxDepth = 64;

const [varint, fixed64, delimited, fixed32] = [0, 1, 2, 5];
const wireTypes: Readonly<Record<string, number>> = {
  string: delimited,
  bytes: delimited,
  double: fixed64,
  fixed64,
  sfixed64: fixed64,
  float: fixed32,
  fixed32,
  sfixed32: fixed32,
};

/** The properties of a field that determine its encoding. */
type Field = Pick<protobuf.Field, 'name' | 'type' | 'resolvedType' | 'repeated' | 'map'>;
type Fields = Readonly<Record<number, Field | undefined>>;

const text: Field = { name: 'entry', type: 'string', resolvedType: null, repeated: false, map: false };
/** Returns the fields of an entry of a map. All maps of the contract have texts as keys. */
const entryOf = ({ type, resolvedType }: Field): Fields => ({ 1: text, 2: { ...text, type, resolvedType } });

/**
 * Finds a field or a value of an enum that this release does not know and must not ignore, at any depth. Returns words for
 * a message, such as "field 42 in workflow.steps.job".
 *
 * Throws INVALID_ARGUMENT for bytes that no encoder writes, even if protobufjs reads them: it goes by the number of a field,
 * not by its wire type. Parts and retries cut fields out of the bytes, which would make another job than the checked one.
 */
export function unknownField(bytes: Buffer, type: protobuf.Type = jobMessage()): string | undefined {
  const walk = new FieldScanner(bytes);
  walk.message(bytes.length, type.fieldsById, '', 0);
  return walk.unknown;
}

/** The error for bytes that are not a job. */
export function unreadableJob(cause?: unknown): LtsError {
  const message = 'the job is not a readable lts.v1.Job; generate the client from proto/lts/v1';
  return new LtsError('INVALID_ARGUMENT', message, { cause });
}

/**
 * Refuses a job or a request of a later release. Without its field, a job would run without its limit, or a cancel
 * without its filter. Throws OLDER_TRACKER.
 */
export function refuseUnknown(found: string | undefined, what: 'job' | 'request' = 'job'): void {
  if (found === undefined) return;
  throw new LtsError(
    'OLDER_TRACKER',
    `the ${what} has ${found}, which this server does not know; upgrade it, or generate the client from its proto/lts/v1`,
  );
}

/** One pass over the bytes of a message. Each `end` is that of the enclosing message. */
class FieldScanner {
  unknown: string | undefined;
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  message(end: number, fields: Fields, path: string, depth: number): void {
    if (depth > maxDepth) throw unreadableJob();
    while (this.#at < end) {
      const tag = this.#size(end);
      const number = Math.floor(tag / 8);
      const field = fields[number];
      if (number === 0) throw unreadableJob();
      if (field !== undefined) this.#value(end, field, tag % 8, path, depth);
      else {
        this.#skip(end, tag % 8);
        if (number < firstIgnorableField) this.unknown ??= `field ${number}${path && ` in ${path}`}`;
      }
    }
  }

  #value(end: number, field: Field, wireType: number, path: string, depth: number): void {
    const { resolvedType: type } = field;
    const inner = field.map ? entryOf(field) : type !== null && 'fieldsById' in type ? type.fieldsById : undefined;
    const expected = inner === undefined ? (wireTypes[field.type] ?? varint) : delimited;
    if (field.repeated && expected !== delimited && wireType === delimited) {
      for (const packedEnd = this.#endOfValue(end); this.#at < packedEnd;)
        this.#value(packedEnd, field, expected, path, depth);
    } else if (wireType !== expected) throw unreadableJob();
    else if (inner !== undefined) this.message(this.#endOfValue(end), inner, within(path, field), depth + 1);
    else if (expected !== varint) this.#skip(end, wireType);
    else {
      const value = this.#number(end, field.type.endsWith('64'));
      // Negative numbers are no values of a later release either: the check of the field refuses them.
      if (type !== null && 'valuesById' in type && value >= 0 && !(value in type.valuesById))
        this.unknown ??= `value ${value} of ${within(path, field)}`;
    }
  }

  #skip(end: number, wireType: number): void {
    if (wireType === varint) this.#number(end, true);
    else if (wireType === delimited) this.#at = this.#endOfValue(end);
    else if (wireType === fixed64 || wireType === fixed32) this.#at += wireType === fixed64 ? 8 : 4;
    else throw unreadableJob();
    if (this.#at > end) throw unreadableJob();
  }

  #endOfValue(end: number): number {
    const valueEnd = this.#size(end) + this.#at;
    if (valueEnd > end) throw unreadableJob();
    return valueEnd;
  }

  /** Reads a tag or a length. */
  #size(end: number): number {
    const from = this.#at;
    const value = this.#number(end, false);
    if (this.#at - from > 5 || value >= 2 ** 32) throw unreadableJob();
    return value;
  }

  /** Reads a varint. Returns -1 beyond 53 bits. A number of 32 bits has at most 5 bytes, or 10 if it is negative. */
  #number(end: number, has64Bits: boolean): number {
    const from = this.#at;
    while (this.#at < end && (this.#bytes[this.#at] ?? 0) >= 0x80) this.#at++;
    const length = ++this.#at - from;
    if (this.#at > end || length > 10 || (!has64Bits && length > 5 && length < 10)) throw unreadableJob();
    return readNumber(this.#bytes, from);
  }
}

function within(path: string, { name }: Field): string {
  return path === '' ? name : `${path}.${name}`;
}
