import { toLtsError } from '../../../shared/errors/lts-error.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { Span, Tracer } from '../../../shared/trace/open-telemetry.ts';
import type { TraceContext } from '../../../shared/trace/trace-context.ts';
import type { JobInput } from '../../../shared/job/new-job.ts';

/** Starts a span `send GROUP` for one job or many. The jobs are not checked yet. */
export function startSendSpan(tracer: Tracer, jobs: readonly (JobInput | undefined)[]): Span | undefined {
  const { node_group: group, task_id: taskId } = jobs[0] ?? {};
  // The span is not made active: timers and streams that this call starts serve later calls too.
  return tracer.start({
    operation: 'send',
    group: typeof group === 'string' && jobs.every((job) => job?.node_group === group) ? group : undefined,
    attributes: jobs.length === 1 ? { 'lts.task_id': taskId } : { 'messaging.batch.message_count': jobs.length },
  });
}

/** Runs one submit call in such a span. */
export async function withSendSpan<T extends SubmitResult__Output | SubmitResult__Output[]>(
  tracer: Tracer,
  jobs: readonly (JobInput | undefined)[],
  send: (trace: TraceContext | undefined) => Promise<T>,
): Promise<T> {
  const span = startSendSpan(tracer, jobs);
  try {
    const answer = await send(span?.trace);
    const results: SubmitResult__Output[] = Array.isArray(answer) ? answer : [answer];
    const refused = results.find(({ outcome }) => outcome === 'SUBMIT_OUTCOME_REJECTED');
    const { instance_id: id, outcome } = (jobs.length === 1 ? results[0] : undefined) ?? {};
    span?.end(
      {
        'messaging.batch.message_count': Array.isArray(answer) ? answer.length : undefined,
        'messaging.message.id': id,
        'lts.outcome': outcome?.replace('SUBMIT_OUTCOME_', ''),
      },
      refused && { type: refused.reason, message: refused.message },
    );
    return answer;
  } catch (error) {
    const { reason, message } = toLtsError(error);
    span?.end({}, { type: reason, message });
    throw error;
  }
}
