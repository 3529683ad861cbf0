import { once } from 'node:events';
import { createServer as createWebServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type sendUnaryData, type ServerUnaryCall, status } from '@grpc/grpc-js';
import { contract } from '../../../shared/grpc/contract.ts';
import { createServer, listen } from '../../../shared/grpc/listen.ts';
import { addReflection } from '../../../shared/grpc/reflection.ts';

/** One unit of work, as the code that does it reports itself. */
export interface Report {
  /** Task id of the outermost run. */
  task: string;
  /** Name of the step, shard, part or item. */
  unit: string;
  time: string;
  /** Local date of the data period. */
  date?: string | undefined;
  /** Only runners know these. */
  scheduled?: boolean;
  inputs?: Record<string, string>;
  payload?: string;
}

/** A report that waits for its answer. The work lasts as long as its connection. */
export interface Visit extends Report {
  state: 'open' | 'succeeded' | 'failed' | 'stopped';
  succeed(result?: string): void;
  fail(): void;
}

/** The method under which the witness takes gRPC calls: any with a text in its request and its response. */
export const witnessMethod = 'lts.v1.JobService/CancelJob';

/**
 * The outside world of jobs of all kinds: a web and a gRPC server that record each unit of work, and answer as a test
 * says.
 */
export class Witness {
  readonly #visits: Visit[] = [];
  readonly #handlers = new Map<string, (visit: Visit) => void>();
  readonly #web = createWebServer((request, response) => void this.#serve(request, response));
  readonly #grpc = createServer();
  url = '';
  grpcAddress = '';

  async start(): Promise<this> {
    await once(this.#web.listen(0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${(this.#web.address() as AddressInfo).port}`;
    this.#grpc.addService(contract.JobService.service, { cancelJob: this.#call.bind(this) });
    addReflection(this.#grpc, ['lts.v1.JobService']);
    this.grpcAddress = `127.0.0.1:${await listen(this.#grpc, '127.0.0.1', 0)}`;
    return this;
  }

  stop(): void {
    this.#web.close();
    this.#web.closeAllConnections();
    this.#grpc.forceShutdown();
  }

  /** Sets how the work of a task is answered from now on. Default: it succeeds at once. */
  on(task: string, handler: (visit: Visit) => void = (visit) => visit.succeed()): void {
    this.#handlers.set(task, handler);
  }

  /** The visits of a task so far, or those in one state. */
  visits(task: string, state?: Visit['state']): Visit[] {
    return this.#visits.filter((visit) => visit.task === task && (state === undefined || visit.state === state));
  }

  /** The units of these visits, sorted. */
  units(task: string, state?: Visit['state']): string[] {
    return this.visits(task, state)
      .map(({ unit }) => unit)
      .toSorted();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await text(request).catch(() => undefined);
    if (body === undefined) return;
    const report = {
      time: request.headers['job-scheduled-time'],
      date: request.headers['job-period-date'],
      ...(JSON.parse(body) as object),
    } as Report;
    if (request.url === '/done') return void response.end(JSON.stringify(this.units(report.task, 'succeeded')));
    const stop = this.#visit(report, (result) =>
      response.writeHead(result === undefined ? 500 : 200).end(result ?? 'out of order'),
    );
    if (request.socket.destroyed) stop();
    else response.once('close', stop);
  }

  #call(call: ServerUnaryCall<{ task_id: string }, object>, done: sendUnaryData<object>): void {
    const report = {
      task: call.request.task_id,
      unit: 'a',
      time: String(call.metadata.get('job-scheduled-time')[0]),
      date: call.metadata.get('job-period-date')[0]?.toString(),
    };
    const stop = this.#visit(report, (result) =>
      result === undefined
        ? done({ code: status.INTERNAL, details: 'out of order' })
        : done(null, { schedule_id: result }),
    );
    if (call.cancelled) stop();
    else call.once('cancelled', stop);
  }

  /** Returns what to call when the caller has gone. */
  #visit(report: Report, answer: (result: string | undefined) => void): () => void {
    const end = (state: Visit['state'], result?: string): void => {
      if (visit.state !== 'open') return;
      visit.state = state;
      if (state !== 'stopped') answer(result);
    };
    const visit: Visit = {
      ...report,
      state: 'open',
      succeed: (result = `${report.unit} is done`) => end('succeeded', result),
      fail: () => end('failed'),
    };
    this.#visits.push(visit);
    (this.#handlers.get(report.task) ?? (() => visit.succeed()))(visit);
    return () => end('stopped');
  }
}
