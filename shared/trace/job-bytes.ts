import { readGivenFields, withTraceFields } from '../grpc/codecs/job-codec.ts';
import type { Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { isSchedule } from '../job/check-schedule.ts';
import { linkState, traceFields, traceOfJob, validBaggage } from './trace-context.ts';

/** Returns the bytes of a submitted job without invalid trace fields, and those of a schedule without any. */
export function withValidTrace(bytes: Buffer, job: Job__Output): Buffer {
  if (job.trace_parent === '' && job.trace_state === '' && job.baggage === '') return bytes;
  const baggage = isSchedule(job) ? undefined : validBaggage(job.baggage);
  const fields = { ...traceFields(traceOfJob(job)), ...(baggage !== undefined && { baggage }) };
  const isValid = (['trace_parent', 'trace_state', 'baggage'] as const).every(
    (name) => (fields[name] ?? '') === job[name],
  );
  return isValid ? bytes : withTraceFields(bytes, fields);
}

/** Returns the bytes of a job that is run again, maybe days later: it links to its trace instead of continuing it. */
export function withLinkedTrace(bytes: Buffer): Buffer {
  const { trace_parent, baggage } = readGivenFields(bytes);
  return trace_parent === ''
    ? bytes
    : withTraceFields(bytes, { trace_parent, trace_state: linkState, ...(baggage && { baggage }) });
}
