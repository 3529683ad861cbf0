import { isDeepStrictEqual } from 'node:util';
import type protobuf from 'protobufjs';
import { loadProtobuf } from '../../on-demand.cjs';
import { jobJson } from '../generated/job-json.ts';
import { afterNumber, readNumber, writeNumber } from './wire.ts';
import { decodePlainJob, encodePlainJob } from './hot-codecs.ts';
import type { Job, Job__Output } from '../generated/lts/v1/Job.ts';

/*
 * Encodes and decodes jobs, and edits their bytes without decoding them.
 *
 * This code is hand-written for speed. Add no field without a measurement by `npm run bench`.
 */

const givenFieldOptions: protobuf.IConversionOptions = { longs: Number, enums: String };
const allFieldOptions: protobuf.IConversionOptions = { ...givenFieldOptions, defaults: true };

/** The reflected type of the message Job. */
interface JobType {
  type: protobuf.Type;
  /** The fields that are messages. */
  messageFields: string[];
  /** The fields from 50 on that no tracker ignores. An older tracker may lack them or their members. */
  growingFields: protobuf.Field[];
  /** A job with no field set. */
  blank: Job__Output;
}

let cachedJobType: JobType | undefined;

/** Loads the type on first use. That takes a tenth of a second, and most commands and threads never need it. */
function jobType(): JobType {
  if (cachedJobType !== undefined) return cachedJobType;
  const { Root, Type } = loadProtobuf();
  const root = Root.fromJSON(JSON.parse(jobJson) as protobuf.INamespace).resolveAll();
  const type = root.lookupType('lts.v1.Job');
  const messageFields = type.fieldsArray
    .filter(({ resolvedType }) => resolvedType instanceof Type)
    .map(({ name }) => name);
  const growingFields = type.fieldsArray.filter(({ id }) => id >= 50 && id < 1_000);
  cachedJobType = {
    type,
    messageFields,
    growingFields,
    blank: type.toObject(type.create(), allFieldOptions) as Job__Output,
  };
  return cachedJobType;
}

/** The message Job, for readers that convert values by the types of their fields. */
export function jobMessage(): protobuf.Type {
  return jobType().type;
}

/** Encodes a job. Values are coerced silently: check them first. */
export function encodeJob(job: Job): Buffer {
  return encodePlainJob(job) ?? encodeSlowly(job);
}

/** Encodes a job with protobufjs, which knows every field. */
export function encodeSlowly(job: Job): Buffer {
  const { type, growingFields } = jobType();
  const message = type.fromObject(job);
  dropDefaults(message, growingFields);
  return type.encode(message).finish() as Buffer;
}

/** Unsets the defaults that a decoded job has. An older tracker refuses a field that it does not know, even an empty one. */
function dropDefaults(message: object, fields: readonly protobuf.Field[]): void {
  const values = message as Record<string, unknown>;
  for (const { name, resolvedType: type, partOf: optional, long, repeated, map } of fields) {
    if (!Object.hasOwn(values, name)) continue;
    const value = values[name];
    if (type !== null && 'fieldsArray' in type)
      for (const each of [value].flat()) dropDefaults(each as object, type.fieldsArray);
    else if (!optional && !repeated && !map && !(long ? Number(value) : value)) values[name] = undefined;
  }
}

/** Decodes a job. Throws on invalid bytes. */
export function decodeJob(bytes: Uint8Array): Job__Output {
  const { type } = jobType();
  return type.toObject(type.decode(bytes), allFieldOptions) as Job__Output;
}

/**
 * Decodes a job in transit, where most fields are never read. Only given fields are own properties; the others come
 * from a shared blank job. Read it, but do not list, compare or change it.
 */
export function readGivenFields(bytes: Uint8Array): Job__Output {
  if (!Buffer.isBuffer(bytes)) return readSlowly(bytes);
  return decodePlainJob(bytes, Object.create(jobType().blank) as Job__Output) ?? readSlowly(bytes);
}

/** Reads the given fields with protobufjs, which knows every field. */
export function readSlowly(bytes: Uint8Array): Job__Output {
  const { type, messageFields, blank } = jobType();
  const message = type.decode(bytes);
  // Nested messages have defaults of their own.
  if (messageFields.some((part) => Object.hasOwn(message, part)))
    return type.toObject(message, allFieldOptions) as Job__Output;
  return Object.assign(Object.create(blank) as Job__Output, type.toObject(message, givenFieldOptions));
}

/**
 * Returns a decoded job in the form of `readGivenFields`, and its steps likewise. It then takes a tenth of the memory,
 * which matters for a workflow that waits for days.
 */
export function withGivenFields(job: Job__Output): Job__Output {
  const { blank } = jobType();
  for (const step of job.workflow?.steps ?? []) step.job &&= withGivenFields(step.job);
  const given = Object.entries(job).filter(
    ([name, value]) => !isDeepStrictEqual(value, blank[name as keyof Job__Output]),
  );
  return Object.assign(Object.create(blank) as Job__Output, Object.fromEntries(given));
}

/** Field 17, length-delimited, 36 bytes: appending a field to a message sets it. */
const instanceIdTag = Buffer.from([0x8a, 0x01, 36]);

/** The bytes of the same job under this instance_id, with all fields that this version does not know. */
export function withInstanceId(bytes: Buffer, instanceId: string): Buffer {
  return Buffer.concat([bytes, instanceIdTag, Buffer.from(instanceId, 'latin1')]);
}

/** The bytes of a message without some of its fields. */
export function withoutFields(bytes: Buffer, fields: readonly number[]): Buffer[] {
  const kept: Buffer[] = [];
  let from = 0;
  for (let at = 0; at < bytes.length;) {
    const start = at;
    const tag = readNumber(bytes, at);
    at = afterField(bytes, tag % 8, afterNumber());
    if (tag < 0 || at < 0 || at > bytes.length) throw new RangeError('the job is cut off');
    if (!fields.includes(Math.floor(tag / 8))) continue;
    kept.push(bytes.subarray(from, start));
    from = at;
  }
  kept.push(bytes.subarray(from));
  return kept;
}

/** The bytes of a message with each value at a path of field numbers converted. The same buffer if none changes. */
export function mapField(bytes: Buffer, path: readonly number[], convert: (value: Buffer) => Buffer): Buffer {
  const [field, ...inner] = path;
  if (field === undefined) return convert(bytes);
  const parts: Buffer[] = [];
  let from = 0;
  for (let at = 0; at < bytes.length;) {
    const tag = readNumber(bytes, at);
    const sizeAt = afterNumber();
    at = afterField(bytes, tag % 8, sizeAt);
    if (tag < 0 || at < 0 || at > bytes.length) return bytes;
    if (tag !== field * 8 + 2) continue;
    const value = bytes.subarray(afterNumber(), at);
    const converted = mapField(value, inner, convert);
    if (converted === value) continue;
    const size = Buffer.alloc(5);
    parts.push(bytes.subarray(from, sizeAt), size.subarray(0, writeNumber(size, 0, converted.length)), converted);
    from = at;
  }
  return from === 0 ? bytes : Buffer.concat([...parts, bytes.subarray(from)]);
}

export const isRecurring = (bytes: Buffer): boolean => hasField(bytes, scheduleFieldNumbers);
export const hasRequestId = (bytes: Buffer): boolean => hasField(bytes, requestIdNumbers);
export const withoutRequestId = (bytes: Buffer): Buffer => Buffer.concat(withoutFields(bytes, [...requestIdNumbers]));

/** Whether a message has one of these fields. Reads only the field tags. */
export function hasField(bytes: Buffer, fields: ReadonlySet<number>): boolean {
  for (let at = 0; at < bytes.length && at >= 0;) {
    const tag = readNumber(bytes, at);
    if (tag < 0 || fields.has(Math.floor(tag / 8))) return tag >= 0;
    at = afterField(bytes, tag % 8, afterNumber());
  }
  return false;
}

/** Returns the end offset of the field value that begins here, or -1 if it cannot be read. */
export function afterField(bytes: Buffer, wireType: number, at: number): number {
  if (wireType === 1) return at + 8;
  if (wireType === 5) return at + 4;
  if (wireType === 0) {
    let end = at;
    while ((bytes[end] ?? 0) >= 0x80) end++;
    return end + 1;
  }
  const size = wireType === 2 ? readNumber(bytes, at) : -1;
  return size < 0 ? -1 : afterNumber() + size;
}

const instanceIdField = 17;
const triggerTimeField = 8;
/** The field numbers of cron_expression and repeat_interval. */
const scheduleFieldNumbers: ReadonlySet<number> = new Set([18, 23]);
const requestIdNumbers: ReadonlySet<number> = new Set([65]);
const parentField = 33;
const repeatsField = 36;
const knownResultField = 37;
const rerunField = 39;
const suspendedField = 44;
const traceFieldNumbers = [1003, 1004, 1015];

/** The bytes of the same job without `suspended`, with all fields that this version does not know. */
export function withoutSuspended(bytes: Buffer): Buffer {
  return Buffer.concat(withoutFields(bytes, [suspendedField]));
}

/** The bytes of the same job with these trace fields in place of its own. */
export function withTraceFields(bytes: Buffer, fields: Pick<Job, 'trace_parent' | 'trace_state' | 'baggage'>): Buffer {
  return Buffer.concat([...withoutFields(bytes, traceFieldNumbers), encodeJob(fields)]);
}

/** Field 33 with its field 1, a text of 36 bytes, and nothing else. Nearly all parts have this form. */
const parentTag = Buffer.from([0x8a, 0x02, 38, 0x0a, 36]);
/** Fields of the parent: 3 and 5, texts of 36 bytes, and 4, set. */
const parentRepeatsTag = Buffer.from([0x1a, 36]);
const parentStep = Buffer.from([0x20, 1]);
const parentAddedByTag = Buffer.from([0x2a, 36]);
/** Field 36, a text of 36 bytes. */
const repeatsTag = Buffer.from([0xa2, 0x02, 36]);

/** The run of a part, and the values that the part derives from it. */
export interface PartOrigin {
  runId: string;
  /** The run that the run of the part repeats. Empty if there is none. */
  repeats: string;
  /** The result that the part had in that run. */
  knownResult?: string | undefined;
  /** Whether the part is a step of a workflow. */
  isStep?: boolean;
  /** The part that adds this one. Undefined if the run itself does. */
  addedBy?: string | undefined;
}

/** The bytes of a part as they are stored: the same in every attempt that adds it. */
export function asPartOf(bytes: Buffer, { runId, repeats, knownResult, isStep, addedBy }: PartOrigin): Buffer {
  // A step repeats parts of its own.
  const ofRun = isStep ? [] : [repeatsField];
  const kept = withoutFields(bytes, [instanceIdField, parentField, knownResultField, ...ofRun]);
  const more = [
    ...(repeats === '' ? [] : [parentRepeatsTag, Buffer.from(repeats, 'latin1')]),
    ...(isStep ? [parentStep] : []),
    ...(addedBy === undefined ? [] : [parentAddedByTag, Buffer.from(addedBy, 'latin1')]),
  ];
  const parent = [parentTag, Buffer.from(runId, 'latin1'), ...more];
  if (more.length > 0) {
    const tag = Buffer.from(parentTag);
    tag[2] = more.reduce((sum, { length }) => sum + length, 38);
    parent[0] = tag;
  }
  return Buffer.concat([...kept, ...parent, ...(knownResult === undefined ? [] : knownResultOf(knownResult))]);
}

/** The first bytes of the stored field `added_by`, for ids with this prefix. */
export function addedByPrefix(idPrefix: string): Buffer {
  return Buffer.concat([parentAddedByTag, Buffer.from(idPrefix, 'latin1')]);
}

/** The bytes of a job with another due time. */
export function withTriggerTime(bytes: Buffer, at: number): Buffer {
  return Buffer.concat([...withoutFields(bytes, [triggerTimeField]), encodeSlowly({ trigger_time: at })]);
}

function knownResultOf(result: string): Buffer[] {
  const text = Buffer.from(result);
  const tag = Buffer.alloc(8);
  const end = writeNumber(tag, writeNumber(tag, 0, knownResultField * 8 + 2), text.length);
  return [tag.subarray(0, end), text];
}

/**
 * The bytes of a job that runs again. `repeats`: the run whose succeeded parts do not run again. If it is empty, all
 * parts run.
 */
export function asRepeated(bytes: Buffer, { repeats, rerun }: Pick<Job__Output, 'repeats' | 'rerun'>): Buffer {
  const kept = withoutFields(bytes, [parentField, repeatsField, knownResultField, rerunField]);
  if (repeats !== '') kept.push(repeatsTag, Buffer.from(repeats, 'latin1'));
  if (rerun) kept.push(encodeSlowly({ rerun }));
  return Buffer.concat(kept);
}
