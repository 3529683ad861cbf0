import { version } from '../version.ts';
import { baggageEntries, baggageText } from './baggage.ts';
import { type TraceContext, traceContextOf, traceIdOf } from './trace-context.ts';

/*
 * Spans through the application's own `@opentelemetry/api`, which is passed in and so is no dependency. The trace context
 * of jobs is always W3C, whichever propagator the application uses. A fault of the SDK loses the span, never the job.
 */

type Attributes = Record<string, string | number | undefined>;

interface SpanContext {
  traceId: string;
  spanId: string;
  traceFlags: number;
  isRemote?: boolean;
  traceState?: { serialize(): string };
}

interface ApiSpan {
  spanContext(): SpanContext;
  setAttributes(attributes: Attributes): unknown;
  setStatus(status: { code: number; message?: string }): unknown;
  end(): void;
}

interface ApiTracer {
  startSpan(name: string, options?: object, context?: object): ApiSpan;
}

/** The module `@opentelemetry/api`, version 1.1 or newer: `import * as tracing from '@opentelemetry/api'`. */
export interface OpenTelemetryApi {
  ROOT_CONTEXT: object;
  createTraceState(text: string): { serialize(): string };
  context: { active(): object; with(context: object, run: () => unknown): unknown };
  propagation: {
    getBaggage(context: object): { getAllEntries(): [string, { value: string }][] } | undefined;
    createBaggage(entries: Record<string, { value: string }>): object;
    setBaggage(context: object, baggage: never): object;
  };
  trace: {
    getTracer(name: string, version: string): ApiTracer;
    getTracerProvider(): object;
    setSpan(context: object, span: ApiSpan): object;
    setSpanContext(context: object, span: SpanContext): object;
  };
}

/** The values of SpanKind and SpanStatusCode in the API. */
const spanKinds = { send: 3, process: 4 } as const;
const errorStatus = 2;
const maxStatusLength = 200;

/** Returns the problem of the option `tracing`, if it has one. */
export function tracingProblems(api: unknown): string[] {
  const { trace, context, createTraceState } = (api ?? {}) as Partial<OpenTelemetryApi>;
  const isApi = typeof trace?.getTracer === 'function' && context !== undefined && createTraceState !== undefined;
  return api === undefined || isApi
    ? []
    : [
        "tracing: is not the module @opentelemetry/api; give all of it, from import * as tracing from '@opentelemetry/api'",
      ];
}

/** Why an operation failed. */
export interface SpanFailure {
  /** A stable word, for the attribute `error.type`. */
  type: string;
  message: string;
}

/** A span that has begun. */
export class Span {
  /** The context for its children. Undefined without an SDK and a parent. */
  readonly trace: TraceContext | undefined;
  /** The OpenTelemetry context in which this span is active. */
  readonly context: object;
  #open: ApiSpan | undefined;

  constructor(span: ApiSpan, context: object, baggage: string) {
    const { traceId, spanId, traceFlags, traceState } = span.spanContext();
    const flags = traceFlags.toString(16).padStart(2, '0');
    this.trace = traceContextOf(`00-${traceId}-${spanId}-${flags}`, traceState?.serialize(), baggage);
    this.context = context;
    this.#open = span;
  }

  /** Ends the span. Later calls do nothing. */
  end(attributes: Attributes, failure?: SpanFailure): void {
    const span = this.#open;
    this.#open = undefined;
    try {
      span?.setAttributes(failure === undefined ? attributes : { ...attributes, 'error.type': failure.type });
      // Further lines have stacks and the output of scripts.
      const message = failure?.message.slice(0, maxStatusLength).split('\n')[0];
      if (message !== undefined) span?.setStatus({ code: errorStatus, message });
      span?.end();
    } catch {
      // A span processor has thrown.
    }
  }
}

/** Description of a new span. */
export interface SpanStart {
  operation: keyof typeof spanKinds;
  /** The group of the jobs. Undefined if they have several. */
  group: string | undefined;
  attributes: Attributes;
  /** The OpenTelemetry context with its parent. Default: the active one. */
  parent?: object;
  link?: TraceContext | undefined;
}

/** Makes spans by OpenTelemetry's conventions for messaging. */
export class Tracer {
  readonly #api: OpenTelemetryApi;
  readonly #tracer: ApiTracer;

  constructor(api: OpenTelemetryApi) {
    this.#api = api;
    this.#tracer = api.trace.getTracer('light-task-scheduler', version);
  }

  /** Starts a span. Returns undefined if the SDK throws. */
  start({ operation, group, attributes, parent = this.#api.context.active(), link }: SpanStart): Span | undefined {
    const options = {
      kind: spanKinds[operation],
      attributes: {
        'messaging.system': 'lts',
        'messaging.operation.name': operation,
        'messaging.operation.type': operation,
        'messaging.destination.name': group,
        ...attributes,
      },
      links: link === undefined ? [] : [{ context: this.#spanContextOf(link) }],
    };
    try {
      const span = this.#tracer.startSpan(group === undefined ? operation : `${operation} ${group}`, options, parent);
      const baggage = baggageText(this.#api.propagation.getBaggage(parent)?.getAllEntries() ?? []);
      return new Span(span, this.#api.trace.setSpan(parent, span), baggage);
    } catch {
      return undefined;
    }
  }

  /** Returns an OpenTelemetry context that has only this trace and baggage, and nothing of the active context. */
  contextOf(trace: TraceContext | undefined, baggage = trace?.baggage): object {
    const { ROOT_CONTEXT: empty, propagation } = this.#api;
    const root = baggage
      ? propagation.setBaggage(empty, propagation.createBaggage(baggageEntries(baggage)) as never)
      : empty;
    return trace === undefined ? root : this.#api.trace.setSpanContext(root, this.#spanContextOf(trace));
  }

  /** Calls a function with this OpenTelemetry context active. */
  within(context: object, run: () => unknown): unknown {
    return this.#api.context.with(context, run);
  }

  /** Exports the spans that the SDK has buffered. The API has no call for this, but the providers of SDKs do. */
  async flush(): Promise<void> {
    type Provider = { getDelegate?(): Provider; forceFlush?(): Promise<void> };
    const provider: Provider = this.#api.trace.getTracerProvider();
    await (provider.getDelegate?.() ?? provider).forceFlush?.();
  }

  #spanContextOf(trace: TraceContext): SpanContext {
    const { traceparent, tracestate } = trace;
    return {
      traceId: traceIdOf(trace),
      spanId: traceparent.slice(36, 52),
      traceFlags: Number.parseInt(traceparent.slice(53), 16),
      isRemote: true,
      ...(tracestate !== undefined && { traceState: this.#api.createTraceState(tracestate) }),
    };
  }
}
