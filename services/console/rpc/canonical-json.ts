import { type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf';
import { LtsError } from '../../../shared/errors/lts-error.js';
import { durationFields } from '../../../shared/job/new-fields.js';
import { ExactNumber, stringifyExactly } from '../../../shared/text/exact-json.js';
import { parseDuration } from '../../../shared/time/duration.js';

type Members = Record<string, unknown>;

const durationNames: ReadonlySet<string> = new Set([...durationFields, 'wait', 'lease']);

/**
 * Converts a message as people write it to the JSON of protobuf: it may have `payload_json`, durations such as "30s" and
 * enum values without their prefix. Anything invalid is left to the decoder. Throws INVALID_ARGUMENT.
 */
export function canonicalJson(type: DescMessage, json: unknown): unknown {
  if (typeof json !== 'object' || json === null || Array.isArray(json) || json instanceof ExactNumber) return json;
  const members = type.typeName === 'lts.v1.Job' ? withPayload(json as Members) : { ...(json as Members) };
  for (const field of type.fields)
    for (const name of new Set([field.name, field.jsonName])) {
      const value = members[name];
      if (value === undefined || field.fieldKind === 'map') continue;
      members[name] = Array.isArray(value) ? value.map((each) => valueOf(field, each)) : valueOf(field, value);
    }
  return members;
}

function withPayload({ payload_json: json, ...job }: Members): Members {
  if (json === undefined) return job;
  if (job['payload']) throw new LtsError('INVALID_ARGUMENT', 'the job has payload and payload_json; give only one');
  const payload = Buffer.from(stringifyExactly(json)).toString('base64');
  return { ...(!('contentType' in job) && { content_type: 'application/json' }), ...job, payload };
}

function valueOf(field: DescField, value: unknown): unknown {
  if (field.message !== undefined) return canonicalJson(field.message, value);
  // The decoder reads a number of any kind from a string, and refuses one that does not fit.
  if (value instanceof ExactNumber && field.scalar !== ScalarType.STRING) return value.text;
  if (typeof value !== 'string') return value;
  if (field.enum !== undefined) return field.enum.values.find(({ localName }) => localName === value)?.name ?? value;
  if (field.scalar === ScalarType.INT64 && durationNames.has(field.name)) return parseDuration(value) ?? value;
  // The decoder skips spaces, so it would accept "hello world" as base64. Line breaks, which `base64` writes, are fine.
  if (field.scalar === ScalarType.BYTES && /[^\w+/=\r\n-]/.test(value))
    throw new LtsError('INVALID_ARGUMENT', `${field.name} is not base64; in JSON, "hello" is written as "aGVsbG8="`);
  return value;
}
