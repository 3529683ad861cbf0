import { isSchedule } from '../job/check-schedule.ts';

/** A W3C trace context, with the names of its headers. It is also a carrier for OpenTelemetry's propagators. */
export interface TraceContext {
  readonly traceparent: string;
  readonly tracestate?: string;
  readonly baggage?: string;
}

/** The trace context as fields of a job. */
export interface TraceFields {
  trace_parent?: string;
  trace_state?: string;
  baggage?: string;
}

type TracedJob = TraceFields & Parameters<typeof isSchedule>[0];

/** The `trace_state` of a job whose attempts start new traces, with a link to its `trace_parent`. */
export const linkState = 'lts=link';

const maxLength = 512;
const maxStateMembers = 32;
const baggageForm = /^[\x20-\x7e]{1,8192}$/;
const parentForm = /^[ \t]*(?!ff)([\da-f]{2})-((?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16})-([\da-f]{2})(-.*)?[ \t]*$/;
const memberForm = /^[a-z\d][a-z\d_*/@-]{0,255}=[\x20-\x2b\x2d-\x3c\x3e-\x7e]{1,256}$/;

/** Returns a `traceparent` in version 00, or undefined if it is invalid. */
export function validTraceParent(value: unknown): string | undefined {
  const match = typeof value === 'string' && value.length <= maxLength ? parentForm.exec(value) : null;
  if (match === null) return undefined;
  const [, version, ids, flags = '', more] = match;
  if (version === '00') return more === undefined ? `00-${ids}-${flags}` : undefined;
  // Later versions may add fields and flags. Only the flag "sampled" keeps its meaning.
  return `00-${ids}-0${Number.parseInt(flags, 16) & 1}`;
}

/** Returns a `tracestate` without optional whitespace, or undefined if it is empty or invalid. */
export function validTraceState(value: unknown): string | undefined {
  if (typeof value !== 'string' || value === '' || value.length > maxLength) return undefined;
  const members = value.split(',').flatMap((member) => member.trim() || []);
  const isValid = members.length <= maxStateMembers && members.every((member) => memberForm.test(member));
  return isValid && members.length > 0 ? members.join() : undefined;
}

/** Returns the text of a header `baggage`, or undefined if it is empty, too long or has other characters than ASCII. */
export function validBaggage(value: unknown): string | undefined {
  return typeof value === 'string' && baggageForm.test(value) ? value : undefined;
}

/** Returns the valid part of a trace context. A state without a parent is void. */
export function traceContextOf(parent: unknown, state: unknown, givenBaggage?: unknown): TraceContext | undefined {
  const traceparent = validTraceParent(parent);
  if (traceparent === undefined) return undefined;
  const tracestate = validTraceState(state);
  const baggage = validBaggage(givenBaggage);
  return { traceparent, ...(tracestate !== undefined && { tracestate }), ...(baggage !== undefined && { baggage }) };
}

/** Returns the trace context of a job. A schedule has none, because all its runs would share one endless trace. */
export function traceOfJob(job: TracedJob): TraceContext | undefined {
  return job.trace_parent && !isSchedule(job)
    ? traceContextOf(job.trace_parent, job.trace_state, job.baggage)
    : undefined;
}

/** Returns the fields that give a job this trace context. */
export function traceFields(trace: TraceContext | undefined): TraceFields {
  if (trace === undefined) return {};
  const { traceparent, tracestate, baggage } = trace;
  return {
    trace_parent: traceparent,
    ...(tracestate !== undefined && { trace_state: tracestate }),
    ...(baggage !== undefined && { baggage }),
  };
}

/** Gives the job the trace and baggage of its submitter, unless it has its own or is a schedule, and returns it. */
export function joinTrace<T extends TracedJob>(job: T, trace: TraceContext | undefined): T {
  if (trace === undefined || isSchedule(job)) return job;
  if (trace.baggage !== undefined) job.baggage ??= trace.baggage;
  if (job.trace_parent) return job;
  return Object.assign(job, { trace_parent: trace.traceparent, trace_state: trace.tracestate });
}

/** Returns the 32 hex digits by which tracing backends find the trace. */
export function traceIdOf({ traceparent }: TraceContext): string {
  return traceparent.slice(3, 35);
}

/**
 * Returns the headers that pass a trace on. None if the job sets its own `traceparent`, to which our state would not
 * belong. The baggage stays behind, because the receiver may be a stranger's server.
 *
 * @param own headers, metadata or variables that the job sets
 */
export function traceHeaders(trace: TraceContext | undefined, own: object): Record<string, string> {
  const { baggage: _baggage, ...headers } = trace ?? {};
  return Object.keys(own).some((name) => name.toLowerCase() === 'traceparent') ? {} : headers;
}
