import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { context, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { TracerProvider, BatchSpanProcessor, type SpanProcessor } from '@opentelemetry/sdk-trace';
import { eventually } from './eventually.ts';

/** A span in the JSON form of OTLP, with its attributes by name. */
export interface ReceivedSpan {
  traceId: string;
  spanId: string;
  parentSpanId?: string;
  traceState?: string;
  name: string;
  kind: number;
  status: { code: number; message?: string };
  links: { traceId: string; spanId: string }[];
  attributes: Record<string, unknown>;
}

type SentSpan = Omit<ReceivedSpan, 'attributes' | 'status'> & {
  attributes: { key: string; value: object }[];
  status: Partial<ReceivedSpan['status']>;
};

/** A receiver of OTLP over HTTP. */
export class OtlpReceiver {
  readonly spans: ReceivedSpan[] = [];
  readonly #server = createServer((request, response) => {
    void json(request).then((body) => {
      const { resourceSpans } = body as { resourceSpans: { scopeSpans: { spans: SentSpan[] }[] }[] };
      for (const span of resourceSpans.flatMap(({ scopeSpans }) => scopeSpans).flatMap(({ spans }) => spans)) {
        const attributes = span.attributes.map(({ key, value }): [string, unknown] => [key, Object.values(value)[0]]);
        // The JSON of protobuf leaves out a field that has its default value.
        const status = { ...span.status, code: span.status.code ?? 0 };
        this.spans.push({ ...span, status, attributes: Object.fromEntries(attributes) });
      }
      response.end('{}');
    });
  });

  /** Returns the URL for exporters. */
  async start(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/v1/traces`;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }

  /** Waits for at least this many spans that pass the test, and returns all of them. */
  received(count: number, test: (span: ReceivedSpan) => boolean): Promise<ReceivedSpan[]> {
    const check = (): ReceivedSpan[] | undefined => {
      const found = this.spans.filter(test);
      return found.length >= count ? found : undefined;
    };
    return eventually(check, { what: `${count} spans have arrived`, everyMs: 10 });
  }
}

/** Sets up OpenTelemetry's SDK in this thread, as an application does. Returns the function that removes it. */
export function startSdk(url: string, exportIntervalMs: number, ...more: SpanProcessor[]): () => Promise<void> {
  const batches = new BatchSpanProcessor({
    exporter: new OTLPTraceExporter({ url }),
    scheduledDelayMillis: exportIntervalMs,
  });
  const provider = new TracerProvider({ spanProcessors: [batches, ...more] });
  trace.setGlobalTracerProvider(provider);
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  return () => {
    trace.disable();
    context.disable();
    return provider.shutdown();
  };
}
