import { didYouMean } from '../config/nearest-name.ts';
import { LtsError } from '../errors/lts-error.ts';
import { isEmptyValue } from '../grpc/empty-value.ts';
import { plainJson } from '../text/plain-json.ts';
import { parseDuration } from '../time/duration.ts';
import { momentMs, withoutTemporal } from '../time/given-time.ts';

/*
 * Protobuf coerces silently ("5" becomes 5, 1.5 becomes 1, an unknown field vanishes): values are checked before they
 * are serialised, against the limits that the contract states.
 */

const maxDurationMs = 366 * 86_400_000;
const maxPayloadBytes = 1024 * 1024;
/**
 * The maximum time, 9999-12-31T23:59:59.999Z. Later values are times that no Date can show, and the stores' marker for
 * "not yet".
 */
export const maxTime = 253_402_300_799_999;

export type Values = Record<string, unknown>;
export type FieldCheck = (value: unknown, field: string) => unknown;

export function refuse(field: string, value: unknown, rule: string): never {
  throw new LtsError('INVALID_ARGUMENT', refusalText(field, value, rule), { field });
}

export function refusalText(subject: string, value: unknown, rule: string): string {
  return `${subject} is ${show(value)}; ${rule}`;
}

function show(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.length > 100 ? `${value.slice(0, 100)}…` : value);
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value === 'function' || typeof value === 'symbol') return `a ${typeof value}`;
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (typeof value !== 'object' || value === null) return String(value);
  const kind = value.constructor?.name ?? 'Object';
  return kind === 'Object' ? 'an object' : `a ${kind}`;
}

export function whole(min: number, max: number, unit: string): FieldCheck {
  return (value, field) => {
    if (typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max) return value;
    return refuse(field, value, `give a whole number from ${min} to ${max}${unit}`);
  };
}

const wholeMilliseconds = whole(0, maxDurationMs, ' (milliseconds), or a duration such as "30s", "2h" or "7d"');

/** Checks a duration, and returns it in milliseconds. */
export function milliseconds(value: unknown, field: string): unknown {
  return durationMs(value) ?? wholeMilliseconds(withoutTemporal(value, field), field);
}

/** The milliseconds of a text such as "90s", or "1m30s" as Go prints it. Undefined for any other value, and beyond the maximum. */
export function durationMs(value: unknown): number | undefined {
  if (typeof value !== 'string') return undefined;
  const terms = value.length > 64 ? [value] : value.split(/(?<=[a-z])(?=\d)/);
  const sum = terms.reduce((ms, term) => ms + (parseDuration(term) ?? Infinity), 0);
  return sum <= maxDurationMs ? sum : undefined;
}

export function durationText(value: unknown, field: string): unknown {
  if (durationMs(value) !== undefined) return value;
  return refuse(field, value, 'give a number with one of the units ms, s, m, h and d, such as "90s", up to 366 days');
}

export function fraction(value: unknown, field: string): unknown {
  return typeof value === 'number' && value >= 0 && value <= 1
    ? value
    : refuse(field, value, 'give a number from 0 to 1');
}

export function flag(value: unknown, field: string): unknown {
  return typeof value === 'boolean' ? value : refuse(field, value, 'give true or false');
}

export function matching(form: RegExp, rule: string, emptyAllowed: boolean): FieldCheck {
  return (value, field) =>
    typeof value === 'string' && (form.test(value) || (emptyAllowed && value === ''))
      ? value
      : refuse(field, value, rule);
}

export function shortText(value: unknown, field: string): unknown {
  if (typeof value === 'string' && value.length <= 128 && !value.includes('\0')) return value;
  return refuse(field, value, 'give a text of at most 128 characters without NUL');
}

export function payload(value: unknown, field: string): unknown {
  const bytes = typeof value === 'string' ? Buffer.from(value, 'utf8') : value;
  if (!(bytes instanceof Uint8Array))
    return refuse(field, value, 'give a Uint8Array, a Buffer or a text, or use payload_json');
  if (bytes.length > maxPayloadBytes)
    refuse(field, `${bytes.length} bytes long`, 'at most 1 MiB; store the data elsewhere and submit its URL or id');
  return bytes;
}

/** Returns the fields of a job with its `payload_json` or `payload_text` as the payload. */
export function withJsonPayload(values: Values, prefix: string): Values {
  if (values['payload_json'] === undefined) return withTextPayload(values);
  const { payload_json: json, ...fields } = values;
  if ((fields['payload'] ?? undefined) !== undefined)
    refuse(`${prefix}payload`, fields['payload'], 'the job has payload_json; give only one');
  const text = plainJson(json, `${prefix}payload_json`);
  return { ...fields, payload: text, content_type: fields['content_type'] || 'application/json' };
}

function withTextPayload(values: Values): Values {
  if (typeof values['payload_text'] !== 'string' || !isEmptyValue(values['payload'])) return values;
  const { payload_text: plain, ...fields } = values;
  return { ...fields, payload: plain, content_type: fields['content_type'] || 'text/plain' };
}

/** Refuses a `payload_text` that could not become the payload. */
export function unconvertedText(value: unknown, field: string): never {
  return refuse(field, value, typeof value === 'string' ? 'the job has a payload too; give only one' : 'give a text');
}

export function params(value: unknown, field: string): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return refuse(field, value, 'give an object with texts as values');
  const entries = Object.entries(value);
  if (entries.length > 64) refuse(field, `${entries.length} entries`, 'at most 64; put more into the payload');
  for (const [name, entry] of entries) {
    if (Buffer.byteLength(name) > 128 || name.includes('\0'))
      refuse(`the ${field} key`, name, 'at most 128 bytes without NUL');
    if (typeof entry !== 'string') return refuse(`${field}.${name}`, entry, 'give a text');
    if (Buffer.byteLength(entry) > 8_192 || entry.includes('\0'))
      refuse(`${field}.${name}`, entry, 'at most 8,192 bytes without NUL');
  }
  return value;
}

export function time(value: unknown, field: string): unknown {
  const ms = momentMs(value) ?? value;
  if (typeof ms === 'number' && Number.isSafeInteger(ms) && ms >= 0 && ms <= maxTime) return ms;
  return refuse(
    field,
    value,
    `give milliseconds since 1970 UTC, or a Date, Instant or ZonedDateTime, at most ${maxTime} (the end of the year 9999)`,
  );
}

/**
 * Whether a time is in seconds, for the years 2001 to 2286. In milliseconds these are four months of 1970, which nobody
 * means.
 */
export function isInSeconds(time: number): boolean {
  return time >= 1e9 && time < 1e10;
}

/** Refuses a time that was given in seconds. */
export function refuseSeconds(field: string, value: unknown): void {
  const time = Number(value ?? 0);
  if (isInSeconds(time)) refuse(field, time, `that is in seconds; give milliseconds since 1970, here ${time * 1_000}`);
}

/** Checks a time in a request, which is not stored. */
export function requestTime(value: unknown, field: string): unknown {
  const checked = time(value, field);
  refuseSeconds(field, checked);
  return checked;
}

/** The check of an enum: its names with or without their prefix. Numbers are for other languages. */
export function oneOf(names: readonly string[], prefix: string): FieldCheck {
  const full = new Map(
    [...names, 'UNSPECIFIED'].flatMap(
      (name) =>
        [
          [name, prefix + name],
          [prefix + name, prefix + name],
        ] as const,
    ),
  );
  return (value, field) =>
    (typeof value === 'string' ? full.get(value) : undefined) ??
    refuse(field, value, `give one of ${names.join(', ')}`);
}

export function delays(value: unknown, field: string): unknown {
  if (!Array.isArray(value) || value.length > 100) return refuse(field, value, 'give a list of at most 100 delays');
  return value.map((delay, index) => milliseconds(delay, `${field}[${index}]`));
}

/** Field names of other tools, with their equivalent in a job. */
const foreignFieldNames: Readonly<Record<string, string>> = {
  attempts: 'give max_retry_times, which does not count the first attempt',
  concurrency: 'give workThreads to the worker, or max_running to the group or key',
  steps: 'steps belong into workflow: { steps: […] }',
  ...Object.fromEntries(
    ['depends_on', 'dependsOn', 'depends', 'needs', 'requires', 'upstream'].map((name) => [
      name,
      'name the steps before it in after: [a, b]',
    ]),
  ),
};

/**
 * Checks each field of an object.
 *
 * @param suggested the names that an error lists. Default: all
 */
export function checkFields(
  values: Values,
  checks: Record<string, FieldCheck>,
  prefix: string,
  suggested?: readonly string[],
): Values {
  const checked: Values = {};
  for (const name in values) {
    const value = values[name];
    if (value === undefined || value === null) continue;
    const check = Object.hasOwn(checks, name) ? checks[name] : undefined;
    if (check === undefined) {
      const hint = Object.hasOwn(foreignFieldNames, name) ? foreignFieldNames[name] : undefined;
      const rule = hint ?? unknownFieldRule(name, suggested ?? Object.keys(checks));
      return refuse(prefix + name, value, rule);
    }
    checked[name] = check(value, prefix + name);
  }
  return checked;
}

/** Maximum number of field names that an error lists. */
const maxListedFields = 20;

function unknownFieldRule(name: string, known: readonly string[]): string {
  const more = known.length > maxListedFields ? ' and more' : '';
  return `there is no such field${didYouMean(name, known)}; there are ${known.slice(0, maxListedFields).join(', ')}${more}`;
}

/** The check of a nested message. In a decoded job an unset one is null. */
export function message(checks: Record<string, FieldCheck>): FieldCheck {
  return (value, field) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      return refuse(field, value, 'give an object');
    return checkFields(value as Values, checks, `${field}.`);
  };
}

/** A list of at most `max` entries, each as its check returns it. */
export function listOf(check: FieldCheck, max: number): FieldCheck {
  return (value, field) => {
    if (!Array.isArray(value) || value.length > max)
      return refuse(field, value, `give a list of at most ${max.toLocaleString('en-US')} entries`);
    return value.map((entry, index) => check(entry, `${field}[${index}]`));
  };
}

/** Any text of at most `max` characters. */
export function text(max: number): FieldCheck {
  return (value, field) =>
    typeof value === 'string' && value.length <= max
      ? value
      : refuse(field, value, `give a text of at most ${max.toLocaleString('en-US')} characters`);
}

/** Up to `maxCount` texts of 1 to 128 characters. */
export function texts(max: number): FieldCheck {
  return (value, field) => {
    if (!Array.isArray(value) || value.length > max) return refuse(field, value, `give a list of at most ${max} texts`);
    value.forEach((entry, index) => {
      if (entry === '') refuse(`${field}[${index}]`, entry, 'give 1 to 128 characters');
      shortText(entry, `${field}[${index}]`);
    });
    return value;
  };
}
