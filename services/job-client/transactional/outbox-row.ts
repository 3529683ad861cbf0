import { unknownOptions } from '../../../shared/config/unknown-options.ts';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { newId } from '../../../shared/ids.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { refuse } from '../../../shared/job/field-checks.ts';
import type { JobInput } from '../../../shared/job/new-job.ts';
import { jobInNamespace } from '../../../shared/namespace/groups.ts';
import { namespaceProblems } from '../../../shared/namespace/names.ts';
import { Tracer, tracingProblems } from '../../../shared/trace/open-telemetry.ts';
import { joinTrace, type TraceContext } from '../../../shared/trace/trace-context.ts';
import { submitSchema } from '../relay/submit-sql.ts';
import { startSendSpan } from '../submit/send-span.ts';
import { atTestTime, rowClock } from '../submit/test-time.ts';
import { localResult } from '../unsent/unsent-jobs.ts';
import type { SubmitRow, SubmitRowOptions } from './types.ts';

/** A larger job would fit into no call, and hold up its group forever. */
export const maxJobBytes: number = 4 * 1024 * 1024;

/** Returns the SQL of `lts outbox schema`, which creates the tables of the outbox unless they exist. */
export function outboxSchema(dialect: 'postgres' | 'mysql' | 'sqlite'): string {
  if (!['postgres', 'mysql', 'sqlite'].includes(dialect)) refuse('dialect', dialect, 'give postgres, mysql or sqlite');
  return submitSchema(dialect);
}

/**
 * Checks a job, and returns its row for the table `lts_submit`. Insert it in your transaction, with any driver or ORM.
 * Throws INVALID_ARGUMENT.
 *
 *     await tx.insert(ltsSubmit).values(outboxRow(mail.job({ order: 7 })));
 */
export function outboxRow(job: JobInput, options: SubmitRowOptions = {}): SubmitRow {
  const { namespace = '', tracing } = options;
  const unknown = unknownOptions(options, ['namespace', 'tracing']);
  const problems = [...unknown, ...tracingProblems(tracing), ...namespaceProblems(namespace)];
  if (problems.length > 0) throw new LtsError('INVALID_ARGUMENT', problems.join('\n'));
  return preparedRow(job, namespace, tracing && new Tracer(tracing)).row;
}

/** Checks a job, and returns its row and the reply to its submit. Throws INVALID_ARGUMENT. */
export function preparedRow(
  job: JobInput,
  namespace: string,
  tracer?: Tracer,
  submitNodeGroup = '',
): { row: SubmitRow; reply: SubmitResult__Output } {
  const span = tracer && startSendSpan(tracer, [job]);
  try {
    const checked = checkedJob(job, namespace, span?.trace, submitNodeGroup);
    span?.end({ 'messaging.message.id': checked.instance_id });
    const { instance_id = '', node_group = '', request_id } = checked;
    const reply = localResult({ instance_id, outcome: 'SUBMIT_OUTCOME_STORED_LOCALLY' });
    // The id is provisional if an earlier job has the same request id.
    return {
      row: { node_group, job: jobText(checked) },
      reply: { ...reply, ...(request_id && { request_id, node_group }) },
    };
  } catch (error) {
    const { reason, message } = toLtsError(error);
    span?.end({}, { type: reason, message });
    throw error;
  }
}

function checkedJob(job: JobInput, namespace: string, trace: TraceContext | undefined, submitNodeGroup: string): Job {
  const checked = joinTrace(jobInNamespace(namespace, checkJob(atTestTime(job, rowClock()), submitNodeGroup)), trace);
  checked.instance_id ||= newId();
  const { length } = encodeJob(checked);
  if (length > maxJobBytes) refuse('the job', `${length} bytes long`, 'at most 4 MiB');
  return checked;
}

/** Returns a job as the column `job` has it. */
export function jobText(job: object): string {
  return JSON.stringify(job, bytesAsBase64);
}

/** Reads the member itself, because `value` is already the result of a Buffer's `toJSON`. */
function bytesAsBase64(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const member = this[name];
  return member instanceof Uint8Array ? Buffer.from(member).toString('base64') : value;
}
