/*
 * The wire format of protobuf, for plain values: ASCII texts, bytes, numbers from 0, flags and enums. Writer and reader
 * give up on anything else, and their callers then use protobufjs.
 *
 * This code is hand-written for speed. Add no field without a measurement by `npm run bench`.
 */

/**
 * A Buffer with a method that its types lack. `latin1Slice` skips the checks of `toString`, which cost more than
 * decoding a short text.
 */
type RawBuffer = Buffer & {
  latin1Slice(from: number, to: number): string;
};

const varint = 0;
const lengthDelimited = 2;
const maxInt32 = 0x7fff_ffff;
const noBytes = Buffer.alloc(0);
/** Maximum size of a tag with a number. */
const maxHeadBytes = 12;
/** Size of the buffer that a writer keeps between messages. */
const keptBufferBytes = 256 * 1024;

/** End position of the last read. */
let end = 0;

/** Reads a number of up to 53 bits; `end` is behind it. Returns -1 for any other. */
export function readNumber(bytes: Buffer, at: number): number {
  let byte = bytes[at++] ?? -1;
  if (byte < 0x80) {
    end = at;
    return byte;
  }
  let value = byte & 0x7f;
  for (let scale = 0x80; byte >= 0x80; scale *= 0x80) {
    byte = bytes[at++] ?? -1;
    if (byte < 0 || scale > 2 ** 49) return -1;
    value += (byte & 0x7f) * scale;
  }
  end = at;
  return value <= Number.MAX_SAFE_INTEGER ? value : -1;
}

/** Position behind the number that was read last. */
export function afterNumber(): number {
  return end;
}

function sizeOfNumber(value: number): number {
  let size = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size++;
  return size;
}

/** Writes a number and returns the position behind it. */
export function writeNumber(bytes: Buffer, at: number, value: number): number {
  let rest = value;
  for (; rest > maxInt32; rest = Math.floor(rest / 0x80)) bytes[at++] = rest | 0x80;
  for (; rest >= 0x80; rest >>>= 7) bytes[at++] = rest | 0x80;
  bytes[at++] = rest;
  return at;
}

/** Writes one message after the other. Fields whose value is undefined are left out. */
export class WireWriter {
  readonly #kept = Buffer.allocUnsafeSlow(keptBufferBytes);
  #bytes = this.#kept;
  #at = 0;
  #isPlain = true;

  /** Returns the bytes of a message, or undefined if it has a value that is not plain. */
  encode<T>(message: T, write: (writer: WireWriter, message: T) => void): Buffer | undefined {
    this.#at = 0;
    this.#isPlain = true;
    write(this, message);
    const written = this.#bytes;
    this.#bytes = this.#kept;
    if (!this.#isPlain) return undefined;
    const bytes = Buffer.allocUnsafe(this.#at);
    written.copy(bytes, 0, 0, this.#at);
    return bytes;
  }

  giveUp(): void {
    this.#isPlain = false;
  }

  text(field: number, value: unknown): void {
    if (value === undefined) return;
    if (typeof value !== 'string') return this.giveUp();
    const { length } = value;
    const at = this.#content(field, length);
    const bytes = this.#bytes;
    let bits = 0;
    for (let i = 0; i < length; i++) bits |= bytes[at + i] = value.charCodeAt(i);
    if (bits >= 0x80) this.giveUp();
  }

  bytes(field: number, value: unknown): void {
    if (value === undefined) return;
    if (!(value instanceof Uint8Array)) return this.giveUp();
    const at = this.#content(field, value.length);
    this.#bytes.set(value, at);
  }

  int64(field: number, value: unknown, most = Number.MAX_SAFE_INTEGER): void {
    if (value === undefined) return;
    if (typeof value !== 'number' || !Number.isInteger(value) || value < 0 || value > most) return this.giveUp();
    this.#makeRoom(maxHeadBytes);
    this.#at = writeNumber(this.#bytes, writeNumber(this.#bytes, this.#at, (field << 3) | varint), value);
  }

  int32(field: number, value: unknown): void {
    this.int64(field, value, maxInt32);
  }

  bool(field: number, value: unknown): void {
    if (value !== undefined) this.int64(field, typeof value === 'boolean' ? Number(value) : -1);
  }

  /**
   * Writes an enum value.
   *
   * @param names the values of the enum, in order from 0
   */
  enum(field: number, value: unknown, names: readonly unknown[]): void {
    if (value !== undefined) this.int64(field, names.indexOf(value));
  }

  /** Writes a message within the message. Its content moves if its size takes more than one byte. */
  message<T>(field: number, value: T, write: (writer: WireWriter, message: T) => void): void {
    const from = this.#content(field, 0);
    write(this, value);
    const size = this.#at - from;
    if (size >= 0x80) {
      const shift = sizeOfNumber(size) - 1;
      this.#makeRoom(shift);
      this.#bytes.copyWithin(from + shift, from, this.#at);
      this.#at += shift;
    }
    writeNumber(this.#bytes, from - 1, size);
  }

  /** Writes the tag and the size of a field, and returns the place for its content. */
  #content(field: number, size: number): number {
    this.#makeRoom(maxHeadBytes + size);
    const at = writeNumber(this.#bytes, writeNumber(this.#bytes, this.#at, (field << 3) | lengthDelimited), size);
    this.#at = at + size;
    return at;
  }

  #makeRoom(size: number): void {
    if (this.#at + size <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(2 * (this.#at + size));
    this.#bytes.copy(larger, 0, 0, this.#at);
    this.#bytes = larger;
  }
}

/**
 * Reads a message whose fields come in the order of their numbers, as all usual encoders write them. Ask for the fields
 * in that order: one that is missing has its default value.
 */
export class WireReader {
  /** The text that was read last, by the number of its field. */
  static readonly #names: string[] = Array.from({ length: 16 }, () => '');
  readonly #bytes: Buffer;
  /** End of the message that is being read. */
  #to: number;
  /** The next tag. 0 is the end of the message, -1 means that the reader has given up. */
  #tag = 0;
  /** The number behind the tag: the value, or its size. */
  #number = 0;
  /** Position behind that number. */
  #at = 0;

  private constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#to = bytes.length;
    this.#moveTo(0);
  }

  /** Returns a message, or undefined if the bytes have anything that `read` does not ask for. */
  static decode<T>(bytes: Buffer, read: (reader: WireReader) => T): T | undefined {
    const reader = new WireReader(bytes);
    const message = read(reader);
    return reader.#tag === 0 ? message : undefined;
  }

  /** Whether this field comes next. */
  has(field: number): boolean {
    return this.#tag >> 3 === field;
  }

  text(field: number): string {
    if (!this.#isAt(field, lengthDelimited)) return '';
    const bytes = this.#bytes as RawBuffer;
    const from = this.#at;
    const to = from + this.#number;
    let bits = 0;
    for (let i = from; i < to; i++) bits |= bytes[i] as number;
    if (bits >= 0x80) this.#tag = -1;
    else this.#moveTo(to);
    return from === to || bits >= 0x80 ? '' : bytes.latin1Slice(from, to);
  }

  /** Reads a text that rarely changes between messages, and reuses the last string if it is equal. */
  name(field: number): string {
    if (!this.#isAt(field, lengthDelimited)) return '';
    const last = WireReader.#names[field] ?? '';
    let isSame = last.length === this.#number;
    for (let i = 0; isSame && i < last.length; i++) isSame = last.charCodeAt(i) === this.#bytes[this.#at + i];
    if (!isSame) return (WireReader.#names[field] = this.text(field));
    this.#moveTo(this.#at + last.length);
    return last;
  }

  bytes(field: number): Buffer {
    if (!this.#isAt(field, lengthDelimited)) return noBytes;
    const bytes = this.#bytes.subarray(this.#at, this.#at + this.#number);
    this.#moveTo(this.#at + this.#number);
    return bytes;
  }

  int64(field: number, most = Number.MAX_SAFE_INTEGER): number {
    if (!this.#isAt(field, varint)) return 0;
    const value = this.#number;
    if (value > most) this.#tag = -1;
    else this.#moveTo(this.#at);
    return value;
  }

  int32(field: number): number {
    return this.int64(field, maxInt32) | 0;
  }

  bool(field: number): boolean {
    return this.int64(field, 1) === 1;
  }

  /**
   * Reads an enum value.
   *
   * @param names the values of the enum, in order from 0
   */
  enum<Name>(field: number, names: readonly Name[]): Name {
    return names[this.int64(field, names.length - 1)] as Name;
  }

  message<T>(field: number, read: (reader: WireReader) => T): T | null {
    if (!this.#isAt(field, lengthDelimited)) return null;
    const outer = this.#to;
    const to = (this.#to = this.#at + this.#number);
    this.#moveTo(this.#at);
    const message = read(this);
    this.#to = outer;
    if (this.#tag === 0) this.#moveTo(to);
    else this.#tag = -1;
    return message;
  }

  messages<T>(field: number, read: (reader: WireReader) => T): T[] {
    const messages: T[] = [];
    while (this.has(field)) messages.push(this.message(field, read) as T);
    return messages;
  }

  #isAt(field: number, wireType: number): boolean {
    if (this.#tag === ((field << 3) | wireType)) return true;
    if (this.has(field)) this.#tag = -1;
    return false;
  }

  /** Reads the beginning of the field at this position. */
  #moveTo(at: number): void {
    this.#tag = 0;
    if (at === this.#to) return;
    const tag = readNumber(this.#bytes, at);
    const number = readNumber(this.#bytes, end);
    const after = (tag & 7) === lengthDelimited ? end + number : end;
    this.#tag = tag < 8 || tag > maxInt32 || number < 0 || after > this.#to ? -1 : tag | 0;
    this.#number = number;
    this.#at = end;
  }
}
