import type { Job, Job__Output } from '../generated/lts/v1/Job.ts';
import { endCauseNames } from '../../job/ends/end-cause.ts';
import type { LogLine, LogLine__Output } from '../generated/lts/v1/LogLine.ts';
import type { Results } from '../generated/lts/v1/Results.ts';
import type { SubmitResult, SubmitResult__Output } from '../generated/lts/v1/SubmitResult.ts';
import type { SubmitStreamResponse } from '../generated/lts/v1/SubmitStreamResponse.ts';
import type { Task } from '../generated/lts/v1/Task.ts';
import type { TaskResult, TaskResult__Output } from '../generated/lts/v1/TaskResult.ts';
import type { Tasks } from '../generated/lts/v1/Tasks.ts';
import type { WorkRequest } from '../generated/lts/v1/WorkRequest.ts';
import type { WorkResponse } from '../generated/lts/v1/WorkResponse.ts';
import { WireReader, WireWriter } from './wire.ts';

/*
 * Quick codecs for the messages that every job needs: the job, the answer to its submission, its task and its result.
 * Anything unusual in them, such as rare fields or texts beyond ASCII, makes protobufjs handle the whole message.
 * hot-codecs.test.ts compares the two.
 *
 * This code is hand-written for speed: without it, `npm run bench -- --scenario throughput` has 0.82 of its rate. Add no
 * field without a measurement.
 */

const writer = new WireWriter();

const plainJobFields: ReadonlySet<string> = new Set([
  'task_id',
  'node_group',
  'type',
  'payload',
  'content_type',
  'priority',
  'trigger_time',
  'max_retry_times',
  'need_feedback',
  'submit_node_group',
  'replace_on_exist',
  'execution_timeout',
  'instance_id',
  'trace_parent',
  'trace_state',
  'whole_payload',
  'baggage',
]);

/** Returns the bytes of a job, or undefined if protobufjs must write it. */
export function encodePlainJob(job: Job): Buffer | undefined {
  for (const name in job) if (!plainJobFields.has(name) && job[name as keyof Job] !== undefined) return undefined;
  return writer.encode(job, writeJob);
}

function writeJob(w: WireWriter, job: Job): void {
  w.text(1, job.task_id);
  w.text(2, job.node_group);
  w.text(3, job.type);
  w.bytes(4, job.payload);
  w.text(5, job.content_type);
  w.int32(7, job.priority);
  w.int64(8, job.trigger_time);
  w.int32(9, job.max_retry_times);
  w.bool(11, job.need_feedback);
  w.text(12, job.submit_node_group);
  w.bool(13, job.replace_on_exist);
  w.int64(14, job.execution_timeout);
  w.text(17, job.instance_id);
  w.text(1003, job.trace_parent);
  w.text(1004, job.trace_state);
  w.bool(1014, job.whole_payload);
  w.text(1015, job.baggage);
}

/** Sets the fields that the bytes have. Returns undefined if protobufjs must read them. */
export function decodePlainJob(bytes: Buffer, job: Job__Output): Job__Output | undefined {
  return WireReader.decode(bytes, (r) => {
    if (r.has(1)) job.task_id = r.text(1);
    if (r.has(2)) job.node_group = r.name(2);
    if (r.has(3)) job.type = r.name(3);
    if (r.has(4)) job.payload = r.bytes(4);
    if (r.has(5)) job.content_type = r.name(5);
    if (r.has(7)) job.priority = r.int32(7);
    if (r.has(8)) job.trigger_time = r.int64(8);
    if (r.has(9)) job.max_retry_times = r.int32(9);
    if (r.has(11)) job.need_feedback = r.bool(11);
    if (r.has(12)) job.submit_node_group = r.name(12);
    if (r.has(13)) job.replace_on_exist = r.bool(13);
    if (r.has(14)) job.execution_timeout = r.int64(14);
    if (r.has(17)) job.instance_id = r.text(17);
    // The order is that in which parts are sent and stored.
    if (r.has(1000)) job.root_run = r.message(1000, readRootRun);
    if (r.has(1003)) job.trace_parent = r.text(1003);
    if (r.has(1004)) job.trace_state = r.text(1004);
    if (r.has(1014)) job.whole_payload = r.bool(1014);
    if (r.has(1015)) job.baggage = r.text(1015);
    if (r.has(33)) job.parent = r.message(33, readParent);
    return job;
  });
}

function readParent(r: WireReader): NonNullable<Job__Output['parent']> {
  return {
    instance_id: r.name(1),
    fencing_token: r.int64(2),
    repeats: r.name(3),
    step: r.bool(4),
    added_by: r.name(5),
    occurrence: r.int32(1000),
    wait_number: r.int32(1001),
    origin: r.name(1002),
  };
}

function readRootRun(r: WireReader): NonNullable<Job__Output['root_run']> {
  return { task_id: r.text(1), scheduled_time: r.int64(2), scheduled: r.bool(3) };
}

const submitOutcomes = [
  'SUBMIT_OUTCOME_UNSPECIFIED',
  'SUBMIT_OUTCOME_ACCEPTED',
  'SUBMIT_OUTCOME_DUPLICATE_IGNORED',
  'SUBMIT_OUTCOME_REPLACED',
  'SUBMIT_OUTCOME_REJECTED',
  'SUBMIT_OUTCOME_NOT_OWNER',
  'SUBMIT_OUTCOME_STORED_LOCALLY',
] as const;

function writeSubmitResult(w: WireWriter, result: SubmitResult): void {
  if (result.end_cause !== undefined || result.resent !== undefined || result.first_run_state !== undefined)
    return w.giveUp();
  w.text(1, result.instance_id);
  w.enum(2, result.outcome, submitOutcomes);
  w.text(3, result.reason);
  w.text(4, result.message);
  w.int32(5, result.code);
  w.text(6, result.existing_instance_id);
  w.text(7, result.owner);
  w.bool(8, result.may_be_stored);
  w.bool(9, result.may_repeat);
}

function readSubmitResult(r: WireReader): SubmitResult__Output {
  return {
    instance_id: r.text(1),
    outcome: r.enum(2, submitOutcomes),
    reason: r.name(3),
    message: r.text(4),
    code: r.int32(5),
    existing_instance_id: r.text(6),
    owner: r.name(7),
    may_be_stored: r.bool(8),
    may_repeat: r.bool(9),
  };
}

function writeTask(w: WireWriter, task: Task): void {
  if (task.run_state || task.has_next_reader !== undefined) return w.giveUp();
  w.text(1, task.instance_id);
  w.int32(2, task.attempt);
  w.int32(3, task.partition);
  w.int64(4, task.epoch);
  w.bytes(5, task.job);
  w.int64(6, task.scheduled_time);
  w.int64(7, task.fencing_token);
  w.int32(8, task.retry_times);
  w.bool(9, task.has_parts);
  w.text(11, task.kept_ending);
  w.bool(12, task.withheld_checkpoint);
  w.int32(14, task.begin_within);
}

function readTask(r: WireReader): Record<Exclude<keyof Task, `${'' | '_'}has_next_reader`>, unknown> {
  return {
    instance_id: r.text(1),
    attempt: r.int32(2),
    partition: r.int32(3),
    epoch: r.int64(4),
    job: r.bytes(5),
    scheduled_time: r.int64(6),
    fencing_token: r.int64(7),
    retry_times: r.int32(8),
    has_parts: r.bool(9),
    run_state: null,
    kept_ending: r.text(11),
    withheld_checkpoint: r.bool(12),
    begin_within: r.int32(14),
  };
}

const attemptOutcomes = [
  'ATTEMPT_OUTCOME_UNSPECIFIED',
  'ATTEMPT_OUTCOME_SUCCESS',
  'ATTEMPT_OUTCOME_FAILED',
  'ATTEMPT_OUTCOME_LATER',
  'ATTEMPT_OUTCOME_EXCEPTION',
  'ATTEMPT_OUTCOME_CANCELLED',
  'ATTEMPT_OUTCOME_LOST',
  'ATTEMPT_OUTCOME_INTERRUPTED',
  'ATTEMPT_OUTCOME_SLEEPS',
] as const;

function writeTaskResult(w: WireWriter, result: TaskResult): void {
  if (result.result !== undefined || result.oversized_bytes !== undefined) return w.giveUp();
  w.text(1, result.instance_id);
  w.int32(2, result.attempt);
  w.text(3, result.incarnation);
  w.enum(4, result.outcome, attemptOutcomes);
  w.text(5, result.message);
  w.bool(6, result.truncated);
  w.int64(7, result.retry_at);
  w.int64(8, result.started_at);
  w.int64(9, result.ended_at);
  w.enum(10, result.end_cause, endCauseNames);
  if (result.logs) for (const line of result.logs) w.message(13, line, writeLine);
}

const logLevels = [
  'LOG_LEVEL_UNSPECIFIED',
  'LOG_LEVEL_DEBUG',
  'LOG_LEVEL_INFO',
  'LOG_LEVEL_WARN',
  'LOG_LEVEL_ERROR',
] as const;
const plainLineFields = ['at', 'level', 'text', 'truncated'];

function writeLine(w: WireWriter, line: LogLine): void {
  if (!hasOnly(line, plainLineFields)) return w.giveUp();
  w.int64(3, line.at);
  w.enum(4, line.level, logLevels);
  w.text(5, line.text);
  w.bool(6, line.truncated);
}

function readLine(r: WireReader): LogLine__Output {
  return {
    instance_id: '',
    attempt: 0,
    at: r.int64(3),
    level: r.enum(4, logLevels),
    text: r.text(5),
    truncated: r.bool(6),
    cursor: '',
    dropped: 0,
    tail_number: 0,
    drop_through: 0,
  };
}

function readTaskResult(r: WireReader): TaskResult__Output {
  const result: TaskResult__Output = {
    instance_id: r.text(1),
    attempt: r.int32(2),
    incarnation: r.name(3),
    outcome: r.enum(4, attemptOutcomes),
    message: r.text(5),
    truncated: r.bool(6),
    retry_at: r.int64(7),
    started_at: r.int64(8),
    ended_at: r.int64(9),
    logs: [],
  };
  if (r.has(10)) Object.assign(result, { end_cause: r.enum(10, endCauseNames), _end_cause: 'end_cause' });
  if (r.has(13)) result.logs = r.messages(13, readLine);
  return result;
}

/** An empty submit result. */
export const newSubmitResult = (): SubmitResult__Output => ({
  instance_id: '',
  outcome: 'SUBMIT_OUTCOME_UNSPECIFIED',
  reason: '',
  message: '',
  code: 0,
  existing_instance_id: '',
  owner: '',
  may_be_stored: false,
  may_repeat: false,
});

/** A quick codec of a whole message. Undefined means that protobufjs must handle it. */
export interface HotCodec {
  write(message: object): Buffer | undefined;
  read(bytes: Buffer): object | undefined;
}

/**
 * Makes the codec of a message.
 *
 * @param names the members that `write` knows
 */
function hotCodec<T>(
  names: readonly (keyof T)[],
  write: (w: WireWriter, message: T) => void,
  read: (r: WireReader) => object | undefined,
): HotCodec {
  return {
    write: (message) => (hasOnly(message, names) ? writer.encode(message as T, write) : undefined),
    read: (bytes) => WireReader.decode(bytes, read),
  };
}

function hasOnly(message: object, names: readonly unknown[]): boolean {
  for (const name in message) if (!names.includes(name)) return false;
  return true;
}

interface Submission {
  number?: number;
  jobs?: Buffer[];
  from_fail_store?: boolean;
  no_fail_store?: boolean;
}

function writeJobs(w: WireWriter, field: number, { jobs = [], from_fail_store, no_fail_store }: Submission): void {
  for (const job of jobs) w.bytes(field, job);
  w.bool(field + 1, from_fail_store || undefined);
  w.bool(field + 2, no_fail_store || undefined);
}

function readJobs(r: WireReader, field: number): Buffer[] {
  const jobs: Buffer[] = [];
  while (r.has(field)) jobs.push(r.bytes(field));
  return jobs;
}

function writeTasks(w: WireWriter, { tasks = [], first_acked: first, last_acked: last }: Tasks): void {
  for (const task of tasks) w.message(1, task, writeTask);
  w.int64(2, first);
  w.int64(3, last);
}

function readTasks(r: WireReader): Record<keyof Tasks, unknown> {
  return { tasks: r.messages(1, readTask), first_acked: r.int64(2), last_acked: r.int64(3) };
}

function writeResults(w: WireWriter, { sequence, results = [], predecessors, ended, granted }: Results): void {
  if (predecessors?.length || ended?.length) return w.giveUp();
  w.int64(1, sequence);
  for (const result of results) w.message(2, result, writeTaskResult);
  w.int64(5, granted);
}

function readResults(r: WireReader): Record<keyof Results, unknown> {
  return {
    sequence: r.int64(1),
    results: r.messages(2, readTaskResult),
    predecessors: [],
    ended: [],
    granted: r.int64(5),
  };
}

/** The quick codecs by the names of their messages, in which jobs are bytes. */
export const hotCodecs: Readonly<Record<string, HotCodec>> = {
  SubmitJobsRequest: hotCodec<Submission>(
    ['jobs', 'from_fail_store', 'no_fail_store'],
    (w, submission) => writeJobs(w, 1, submission),
    (r) => ({ jobs: readJobs(r, 1), from_fail_store: r.bool(2), no_fail_store: r.bool(3) }),
  ),
  SubmitJobsResponse: hotCodec<SubmitStreamResponse>(
    ['results'],
    (w, { results = [] }) => {
      for (const result of results) w.message(1, result, writeSubmitResult);
    },
    (r) => ({ results: r.messages(1, readSubmitResult) }),
  ),
  SubmitStreamRequest: hotCodec<Submission>(
    ['number', 'jobs', 'from_fail_store', 'no_fail_store'],
    (w, submission) => {
      w.int64(1, submission.number);
      writeJobs(w, 2, submission);
    },
    (r) => ({ number: r.int64(1), jobs: readJobs(r, 2), from_fail_store: r.bool(3), no_fail_store: r.bool(4) }),
  ),
  SubmitStreamResponse: hotCodec<SubmitStreamResponse>(
    ['number', 'results'],
    (w, { number, results = [] }) => {
      w.int64(1, number);
      for (const result of results) w.message(2, result, writeSubmitResult);
    },
    (r) => ({ number: r.int64(1), results: r.messages(2, readSubmitResult), error: null }),
  ),
  WorkRequest: hotCodec<WorkRequest>(
    ['results'],
    (w, { results }) => (results ? w.message(4, results, writeResults) : w.giveUp()),
    (r) => (r.has(4) ? { results: r.message(4, readResults), frame: 'results' } : undefined),
  ),
  WorkResponse: hotCodec<WorkResponse>(
    ['tasks'],
    (w, { tasks }) => (tasks ? w.message(3, tasks, writeTasks) : w.giveUp()),
    (r) => (r.has(3) ? { tasks: r.message(3, readTasks), frame: 'tasks' } : undefined),
  ),
};
