import { readGivenFields, withTraceFields } from '../grpc/codecs/job-codec.ts';
import type { Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { linkState, traceFields, traceOfJob } from './trace-context.ts';

/** Returns the bytes of a submitted job without invalid trace fields, and those of a schedule without any. */
export function withValidTrace(bytes: Buffer, job: Job__Output): Buffer {
  if (job.trace_parent === '' && job.trace_state === '') return bytes;
  const fields = traceFields(traceOfJob(job));
  const { trace_parent: parent = '', trace_state: state = '' } = fields;
  return parent === job.trace_parent && state === job.trace_state ? bytes : withTraceFields(bytes, fields);
}

/** Returns the bytes of a job that is run again, maybe days later: it links to its trace instead of continuing it. */
export function withLinkedTrace(bytes: Buffer): Buffer {
  const { trace_parent } = readGivenFields(bytes);
  return trace_parent === '' ? bytes : withTraceFields(bytes, { trace_parent, trace_state: linkState });
}
