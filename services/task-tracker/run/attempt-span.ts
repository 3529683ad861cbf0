import type { Tracer } from '../../../shared/trace/open-telemetry.ts';
import { linkState, traceOfJob } from '../../../shared/trace/trace-context.ts';
import type { Run } from './run.ts';

/**
 * Starts the span `process GROUP` of an attempt. Its parent comes from the job alone: the active context is that of
 * whoever started the worker.
 */
export function startAttemptSpan(run: Run, tracer: Tracer): void {
  const { job, facts } = run;
  const trace = traceOfJob(job.fields);
  const isLink = trace?.tracestate === linkState;
  run.span = tracer.start({
    operation: 'process',
    group: job.nodeGroup,
    parent: tracer.contextOf(isLink ? undefined : trace, job.fields.baggage),
    link: isLink ? run.trace : trace,
    attributes: {
      'messaging.message.id': facts.instanceId,
      'lts.task_id': job.taskId,
      'lts.type': job.type || 'default',
      'lts.attempt': facts.attempt,
    },
  });
}

/** Ends the span of an attempt, also if its code has not ended. */
export function endAttemptSpan(run: Run): void {
  if (run.span === undefined) return;
  const limitMs = run.job.toShard === undefined ? run.job.executionTimeoutMs : 0;
  // A runner that blocks this thread returns before the abort arrives.
  const isLate = limitMs > 0 && run.startedAt > 0 && run.endedAt - run.startedAt > limitMs;
  if (run.aborted === 'timeout' || (isLate && run.aborted === undefined))
    return run.span.end(
      { 'lts.outcome': 'TIMED_OUT' },
      { type: 'TIMED_OUT', message: `ran longer than ${limitMs} ms` },
    );
  const unfinished = run.aborted === 'cancelled' ? 'CANCELLED' : 'INTERRUPTED';
  const outcome = run.endedAt === 0 ? unfinished : run.outcome.replace('ATTEMPT_OUTCOME_', '');
  const hasFailed = outcome === 'FAILED' || outcome === 'EXCEPTION';
  run.span.end({ 'lts.outcome': outcome }, hasFailed ? { type: outcome, message: run.message } : undefined);
}
