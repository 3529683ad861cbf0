import type { DescField, DescMessage } from '@bufbuild/protobuf';
import { joinedCron } from '../job/check-schedule.ts';
import { refuseDelay } from '../definitions/checks.ts';
import { LtsError } from '../errors/lts-error.ts';
import { withBuiltInType } from '../job/built-in-jobs.ts';
import { refuse } from '../job/field-checks.ts';
import { withDelay, withEndlessRepeat } from '../job/library/shorthands.ts';
import { withTimes } from '../job/library/written-times.ts';
import { durationFields } from '../job/new-fields.ts';
import { loadBufProtobuf } from '../on-demand.cjs';
import { ExactNumber } from '../text/exact-json.ts';
import type { Clock } from '../time/clock.ts';
import { parseDuration } from '../time/duration.ts';
import { refuseBrokenName } from '../job/names/valid-text.ts';

type Members = Record<string, unknown>;

const durationNames: ReadonlySet<string> = new Set([...durationFields, 'wait', 'lease', 'duration']);

/**
 * Converts a message of `parseRequest` to the JSON of protobuf. It may have the forms of files and of the Node.js client,
 * such as "30s", short enum values and `after: "load"`. Anything invalid is left to the decoder. Throws INVALID_ARGUMENT.
 */
export function canonicalJson(type: DescMessage, json: unknown, clock: Clock): unknown {
  if (type.typeName === 'lts.v1.Edge' && typeof json === 'string') return { step: json };
  if (!hasMembers(json)) return json;
  const members = type.typeName === 'lts.v1.Job' ? expandJob(json, clock) : { ...json };
  for (const [name, value] of Object.entries(members)) {
    const field = type.fields.find((each) => each.name === name || each.jsonName === name);
    if (field === undefined) continue;
    if (field.fieldKind === 'map') members[name] = mapOf(field, value, clock);
    else if (Array.isArray(value)) members[name] = value.map((each) => valueOf(field, each, clock));
    else if (field.message?.typeName === 'lts.v1.Edge' && typeof value === 'string') members[name] = [{ step: value }];
    else members[name] = valueOf(field, value, clock);
  }
  return members;
}

function hasMembers(json: unknown): json is Members {
  return typeof json === 'object' && json !== null && !Array.isArray(json) && !(json instanceof ExactNumber);
}

function expandJob(given: Members, clock: Clock): Members {
  const job = withPayload(withDelay(withTimes(given), clock) as Members);
  if (job['cron_expression']) job['cron_expression'] = joinedCron(job['cron_expression']);
  withBuiltInType(job);
  return job;
}

function withPayload({ payload_json: json, payload_text: plain, ...job }: Members): Members {
  const forms = [json, plain ?? undefined].filter((form) => form !== undefined);
  if (forms.length === 0) return job;
  if (job['payload'] || forms.length > 1)
    throw new LtsError('INVALID_ARGUMENT', 'the job has more than one of payload, payload_text and payload_json');
  if (typeof forms[0] !== 'string')
    throw new LtsError('INVALID_ARGUMENT', 'payload_text is not a text; give JSON as payload_json');
  const typed = 'contentType' in job ? {} : { content_type: json === undefined ? 'text/plain' : 'application/json' };
  return { ...typed, ...job, payload: Buffer.from(forms[0]).toString('base64') };
}

function mapOf({ name, message }: DescField, map: unknown, clock: Clock): unknown {
  if (!hasMembers(map)) return map;
  const entries = Object.entries(map).map(([key, given]): [string, unknown] => {
    if (message !== undefined) return [key.toWellFormed(), canonicalJson(message, given, clock)];
    // The parser cannot tell this key of a map from the member of a job.
    const value: unknown = key === 'payload_json' ? JSON.parse(String(given)) : given;
    const mended = typeof value === 'string' ? value.toWellFormed() : value;
    return [key.toWellFormed(), name === 'resources' ? textOf(value) : mended];
  });
  return Object.fromEntries(entries);
}

function textOf(value: unknown): unknown {
  if (value instanceof ExactNumber) return value.text;
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : value;
}

function refuseNoRuns(job: Members): void {
  const [count, interval] = [
    job['repeat_count'] ?? job['repeatCount'],
    job['repeat_interval'] ?? job['repeatInterval'],
  ];
  if (textOf(count) === '0' && textOf(interval ?? 0) !== '0' && !(job['daily_window'] ?? job['dailyWindow']))
    refuse('repeat_count', 0, 'give how many runs there are in all, -1 without end');
}

function valueOf(field: DescField, value: unknown, clock: Clock): unknown {
  const { ScalarType } = loadBufProtobuf();
  // In the job of an update, a missing count means that it stays.
  const isNewJob = field.parent.name.startsWith('SubmitJob') && hasMembers(value);
  // The encoding drops a 0, and a missing count means "without end".
  if (field.message?.name === 'Job' && field.parent.name !== 'UpdateScheduleRequest' && hasMembers(value))
    refuseNoRuns(value);
  // The server would see only the time that a delay is turned into.
  if (field.parent.name === 'PutScheduleRequest' && hasMembers(value))
    refuseDelay({ delay: textOf(value['delay']) as string });
  if (field.message && isNewJob && !('repeatCount' in value || 'dailyWindow' in value))
    return canonicalJson(field.message, withEndlessRepeat(value), clock);
  if (field.message !== undefined) return canonicalJson(field.message, value, clock);
  if (field.name === 'equals') return textOf(value);
  // The decoder reads a number of any kind from a string, and refuses one that does not fit.
  if (value instanceof ExactNumber && field.scalar !== ScalarType.STRING) return value.text;
  const isWhole = field.scalar === ScalarType.INT32 || field.scalar === ScalarType.INT64;
  if (isWhole && typeof value === 'number' && !Number.isInteger(value))
    throw new LtsError('INVALID_ARGUMENT', `${field.name} is ${value}; give a whole number`);
  if (typeof value !== 'string') return value;
  if (field.scalar === ScalarType.STRING && !value.isWellFormed()) {
    refuseBrokenName(field.name);
    return value.toWellFormed();
  }
  if (field.enum !== undefined) return field.enum.values.find(({ localName }) => localName === value)?.name ?? value;
  if (field.scalar === ScalarType.INT64 && durationNames.has(field.name)) return parseDuration(value) ?? value;
  // The decoder skips spaces, so it would accept "hello world" as base64. Line breaks, which `base64` writes, are fine.
  if (field.scalar === ScalarType.BYTES && /[^\w+/=\r\n-]/.test(value))
    throw new LtsError('INVALID_ARGUMENT', `${field.name} is not base64; in JSON, "hello" is written as "aGVsbG8="`);
  return value;
}
