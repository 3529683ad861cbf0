/*
 * Jobs are stored and passed on as the bytes that came, and protobufjs writes half of an emoji as invalid UTF-8. The
 * decoders of other languages refuse a whole reply for one such text, with all the jobs in it.
 */
import { isUtf8 } from 'node:buffer';
import type protobuf from 'protobufjs';
import { invalidField } from '../../errors/lts-error.ts';
import { afterField, jobMessage } from '../../grpc/codecs/job-codec.ts';
import { afterNumber, readNumber, writeNumber } from '../../grpc/codecs/wire.ts';
import { halfCharacterFault } from './name-rule.ts';

/** The fields of the contract that tell things apart. Mending would make two different values of one equal. */
export const nameFields: ReadonlySet<string> = new Set([
  'task_id',
  'followers',
  'follows_all',
  'request_id',
  'limit_key',
  'key',
  'name',
  'names',
  'step',
  'signal',
  'origin',
  'batch',
  'message_id',
]);

/** Takes the name of a field whose text is broken. Throws INVALID_ARGUMENT if that text must not be mended. */
export function refuseBrokenName(field: string): void {
  if (nameFields.has(field)) throw invalidField(field, `${field} is not valid text; ${halfCharacterFault}`);
}

type Field = Pick<protobuf.Field, 'name' | 'type' | 'resolvedType' | 'map'>;
type Fields = Readonly<Record<number, Field | undefined>>;
type OnBroken = (field: string) => void;

const entryText: Field = { name: 'entry', type: 'string', resolvedType: null, map: false };
/** All maps of a job have texts as keys and values. */
const mapEntry: Fields = { 1: entryText, 2: entryText };
const delimited = 2;

/**
 * Returns a job whose texts are valid UTF-8, with U+FFFD for each broken character. It is the same buffer if none is broken.
 *
 * @param onBroken is called for each broken text, and may throw
 */
export function withValidText(job: Buffer, onBroken?: OnBroken): Buffer {
  return mendedMessage(job, jobMessage().fieldsById, onBroken);
}

function mendedMessage(bytes: Buffer, fields: Fields, onBroken: OnBroken | undefined): Buffer {
  let pieces: Buffer[] | undefined;
  let keptFrom = 0;
  for (let at = 0; at < bytes.length;) {
    const tag = readNumber(bytes, at);
    const sizeAt = afterNumber();
    at = afterField(bytes, tag % 8, sizeAt);
    if (tag < 0 || at < 0 || at > bytes.length) return bytes;
    const valueAt = afterNumber();
    const field = tag % 8 === delimited ? fields[Math.floor(tag / 8)] : undefined;
    if (field === undefined || field.type === 'bytes' || isAscii(bytes, valueAt, at)) continue;
    const value = bytes.subarray(valueAt, at);
    const mended = mendedValue(value, field, onBroken);
    if (mended === value) continue;
    const size = Buffer.alloc(5);
    pieces ??= [];
    pieces.push(bytes.subarray(keptFrom, sizeAt), size.subarray(0, writeNumber(size, 0, mended.length)), mended);
    keptFrom = at;
  }
  return pieces === undefined ? bytes : Buffer.concat([...pieces, bytes.subarray(keptFrom)]);
}

function mendedValue(value: Buffer, field: Field, onBroken: OnBroken | undefined): Buffer {
  const { resolvedType: type } = field;
  const inner = field.map ? mapEntry : type !== null && 'fieldsById' in type ? type.fieldsById : undefined;
  if (inner !== undefined) return mendedMessage(value, inner, onBroken);
  if (field.type !== 'string' || isUtf8(value)) return value;
  onBroken?.(field.name);
  // The decoder of Node.js would make three U+FFFD of the three bytes of a lone surrogate.
  const whole = value.toString('latin1').replaceAll(/\xed[\xa0-\xbf][\x80-\xbf]/g, '\xef\xbf\xbd');
  return Buffer.from(Buffer.from(whole, 'latin1').toString());
}

/** Nearly all texts are short and ASCII, and a slice of each would cost more than this loop. */
function isAscii(bytes: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if ((bytes[at] as number) >= 0x80) return false;
  return true;
}
