import { createHash, randomFillSync } from 'node:crypto';

const digits = Buffer.from('0123456789abcdef');
const poolBytes = 8 * 512;
/** Minimum backward step that counts as a clock reset, which ids follow. Smaller steps must not change their order. */
const clockResetThresholdMs = 10_000;

/**
 * A generator of UUIDv7 (RFC 9562): 48 bits of milliseconds, then a 12-bit counter within the millisecond (method 1 of
 * section 6.2, so ids of one generator sort in the order they were made, unless the clock is set back), then 62 random
 * bits, which `fill` gives.
 */
export function idGenerator(fill: (bytes: Buffer) => void): (nowMs?: number) => string {
  // The id is written into one buffer, digit by digit: the cheapest way to a text, and every job has one.
  const text = Buffer.from('00000000-0000-7000-8000-000000000000');
  const pool = Buffer.alloc(poolBytes);
  let used = poolBytes;
  let lastMs = 0;
  let counter = 0;
  const write = (at: number, byte: number): void => {
    text[at] = digits[byte >> 4] as number;
    text[at + 1] = digits[byte & 15] as number;
  };
  const next = (ms: number): void => {
    lastMs = ms;
    counter = 0;
    const time = ms.toString(16).padStart(12, '0');
    text.write(time.slice(0, 8), 0, 'latin1');
    text.write(time.slice(8), 9, 'latin1');
  };
  return (nowMs = Date.now()) => {
    if (nowMs > lastMs || nowMs < lastMs - clockResetThresholdMs) next(nowMs);
    else if (++counter > 0xfff) next(lastMs + 1);
    if (used === poolBytes) {
      fill(pool);
      used = 0;
    }
    text[15] = digits[counter >> 8] as number;
    write(16, counter & 0xff);
    write(19, ((pool[used++] as number) & 0x3f) | 0x80);
    write(21, pool[used++] as number);
    for (let at = 24; at < 36; at += 2) write(at, pool[used++] as number);
    return text.toString('latin1');
  };
}

/** Generates a UUIDv7, such as for the `instance_id` of a job. */
export const newId: (nowMs?: number) => string = idGenerator(randomFillSync);

const uuidV7 = /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

/** Whether the text is a UUIDv7 in its canonical lower-case form. */
export function isId(text: string): boolean {
  return uuidV7.test(text);
}

/** Whether the text is a UUID of any version, in either case. */
export function isUuid(text: string): boolean {
  return /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(text);
}

/** Derives a UUIDv7 from a text and a time, so that duplicates get the same id. */
export function derivedId(text: string, atMs: number): string {
  const bytes = createHash('sha256').update(text).digest().subarray(0, 16);
  bytes.writeUIntBE(atMs, 0, 6);
  bytes[6] = 0x70 | ((bytes[6] as number) & 0x0f);
  bytes[8] = 0x80 | ((bytes[8] as number) & 0x3f);
  return idFromBytes(bytes);
}

/** The creation time of an id, in milliseconds since 1970 UTC, by the clock of its generator. */
export function timeOfId(id: string): number {
  let time = 0;
  // Twelve hexadecimal digits around a hyphen. Parsing them as a text takes several times as long.
  for (let at = 0; at < 13; at++) {
    const char = id.charCodeAt(at);
    if (at !== 8) time = time * 16 + (char & 15) + (char >> 6) * 9;
  }
  return time;
}

/** The 16 bytes of the id. */
export function idToBytes(id: string): Buffer {
  return Buffer.from(id.replaceAll('-', ''), 'hex');
}

/** The id of 16 bytes. */
export function idFromBytes(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, 16).toString('hex');
  return `${text.slice(0, 8)}-${text.slice(8, 12)}-${text.slice(12, 16)}-${text.slice(16, 20)}-${text.slice(20)}`;
}
