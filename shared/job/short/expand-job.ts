/*
 * Converts the short form of a job to the one that is checked, stored and run. Gateway and tracker apply it to each
 * request before anything else reads the job. It edits bytes, so the fields of later releases stay.
 *
 * It refuses nothing: a job with a contradiction keeps its short fields, and the usual checks name them.
 */
import { encodeJob, hasField, mapField, readGivenFields, withoutFields } from '../../grpc/codecs/job-codec.ts';
import type { Job, Job__Output } from '../../grpc/generated/lts/v1/Job.ts';
import { isId, timeOfId } from '../../ids.ts';
import { builtInTypeOf } from '../built-in-jobs.ts';
import { needsTaskId } from '../check-job.ts';
import { durationMs } from '../field-checks.ts';
import { unknownField } from '../unknown-field.ts';

/** Numbers of fields in job.proto, which cannot change. */
const field = { taskId: 1, repeatInterval: 23, repeatCount: 24, workflow: 53, payloadText: 63, delay: 64 } as const;
const [stepsField, stepJobField] = [1, 2];
const builtInFields = [50, 51, 52, field.workflow, 54];
const shortFields: ReadonlySet<number> = new Set([
  field.payloadText,
  field.delay,
  field.repeatInterval,
  ...builtInFields,
]);

/** The use of a job: a submission, a schedule of ApplyDefinitions or of PutSchedule, the values of an update, or a step. */
export type JobUse = 'submit' | 'define' | 'put' | 'update' | 'step';

/** Returns the bytes of a job in its full form, or the same buffer if there is nothing to convert. */
export function expandJob(bytes: Buffer, use: JobUse, newId: () => string): Buffer {
  if (beginsWithTaskId(bytes) && !hasField(bytes, shortFields)) return bytes;
  try {
    unknownField(bytes);
    return expand(bytes, use, newId);
  } catch {
    // Unreadable bytes get their error from the checks.
    return bytes;
  }
}

/** Encoders write fields in the order of their numbers. Any other order only takes the slow path. */
function beginsWithTaskId(bytes: Buffer): boolean {
  return bytes[0] === field.taskId * 8 + 2 && bytes[1] !== 0;
}

function expand(given: Buffer, use: JobUse, newId: () => string): Buffer {
  const bytes = mapField(given, [field.workflow, stepsField, stepJobField], (step) => expand(step, 'step', newId));
  const job = readGivenFields(bytes);
  const added: Job = {};
  const dropped: number[] = [];
  const type = job.type === '' ? builtInTypeOf(job) : undefined;
  if (type !== undefined) added.type = type;
  if (job.payload_text !== undefined && job.payload.length === 0) {
    added.payload = Buffer.from(job.payload_text);
    if (job.content_type === '' && use !== 'update') added.content_type = 'text/plain';
    dropped.push(field.payloadText);
  }
  if (use !== 'step' && !job.parent) {
    if (use !== 'update' && repeatsWithoutCount(job, bytes)) added.repeat_count = -1;
    Object.assign(added, derivedFromId(job, use, newId));
    if (added.trigger_time !== undefined) dropped.push(field.delay);
  }
  // Appending a field to a message sets it.
  return Object.keys(added).length === 0 ? bytes : Buffer.concat([...withoutFields(bytes, dropped), encodeJob(added)]);
}

/** A count of 0 that the caller has written may be a computed one, and must not mean "without end". */
function repeatsWithoutCount(job: Job__Output, bytes: Buffer): boolean {
  return job.repeat_interval > 0 && !job.daily_window && !hasField(bytes, new Set([field.repeatCount]));
}

/** Derives the default task id and the due time from the id, so that a resend with that id has the same content. */
function derivedFromId(job: Job__Output, use: JobUse, newId: () => string): Job {
  const isUnnamed = use === 'submit' && job.task_id === '' && !needsTaskId(job);
  // PutSchedule refuses a delay, which would move the schedule at each call.
  const delayMs = job.trigger_time === 0 && use !== 'put' ? durationMs(job.delay) : undefined;
  if (!isUnnamed && delayMs === undefined) return {};
  const id = use === 'submit' && isId(job.instance_id) ? job.instance_id : newId();
  return {
    ...(use === 'submit' && job.instance_id === '' && { instance_id: id }),
    ...(isUnnamed && { task_id: id }),
    ...(delayMs !== undefined && { trigger_time: timeOfId(id) + delayMs }),
  };
}
