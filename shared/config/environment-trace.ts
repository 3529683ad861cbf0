import { type TraceContext, traceContextOf } from '../trace/trace-context.ts';

/** Returns the trace context that the parent process has passed in TRACEPARENT and TRACESTATE. */
export function environmentTrace(): TraceContext | undefined {
  return traceContextOf(process.env['TRACEPARENT'], process.env['TRACESTATE']);
}
