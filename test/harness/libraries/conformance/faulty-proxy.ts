import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { status } from '@grpc/grpc-js';
import { unaryMethods } from '../../../../shared/json-api/methods.ts';

/**
 * `drop` passes calls on and loses their replies, except that of the check which precedes them. `hang` never answers, and a
 * number is the proxy's own status.
 */
export type Fault = 'drop' | 'hang' | 404 | 413 | 500 | 503;

/** One unary call, in either protocol. */
interface Call {
  path: string | undefined;
  body: Readable;
  /** Passes the call on, and resolves with a function that sends the reply. */
  forward(body: Buffer): Promise<() => void>;
  refuse(status: number): void;
  abort(): void;
}

const page = '<html>an error of the proxy</html>';
const checkPath = '/lts.v1.ProtocolService/CheckProtocol';

/** A reverse proxy for JSON over HTTP/1 or gRPC over h2c. Its unary calls fail on demand. */
export class FaultyProxy {
  fault: Fault | undefined;
  /** Whether it answers the check of the protocol as a server that lacks it. All other calls pass. */
  isOlder = false;
  /** Larger requests get a 413. The default is that of nginx. */
  maxBodyBytes = 1024 * 1024;
  /** Requests of more than 2 KiB wait for it. */
  largeCallsGate: Promise<void> | undefined;
  /** Number of calls that have met a fault. */
  hits = 0;
  /** Number of calls and streams that are open now. */
  openCalls = 0;
  readonly #open = new Set<{ destroy(): void }>();
  #server: Server | undefined;

  /** Returns its own HOST:PORT. */
  async start(target: string, isGrpc: boolean): Promise<string> {
    const server = isGrpc ? this.#grpcServer(target) : this.#jsonServer(target);
    this.#server = server.on('connection', (socket: Socket) => this.#open.add(socket));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server?.close();
    for (const each of this.#open) each.destroy();
  }

  async #serve(call: Call): Promise<void> {
    try {
      const body = await buffer(call.body.iterator({ destroyOnReturn: false }));
      if (this.fault === 'drop' && call.path === checkPath) return (await call.forward(body))();
      const fault = body.length > this.maxBodyBytes ? 413 : this.fault;
      if (fault !== undefined) this.hits++;
      if (fault === 'hang') return;
      if (typeof fault === 'number') return call.refuse(fault);
      if (body.length > 2_048) await this.largeCallsGate;
      const reply = await call.forward(body);
      if (this.fault === 'drop') call.abort();
      else reply();
    } catch {
      call.abort();
    }
  }

  #countUntilClose(call: http.ServerResponse | http2.ServerHttp2Stream): void {
    this.openCalls++;
    call.once('close', () => this.openCalls--);
  }

  #jsonServer(target: string): Server {
    return http.createServer({ keepAliveTimeout: 600_000 }, (request, response) => {
      this.#countUntilClose(response);
      if (this.isOlder && request.url === checkPath)
        return void response.writeHead(501, { 'lts-reason': 'UNSUPPORTED' }).end('{}');
      void this.#serve({
        path: request.url,
        body: request,
        refuse: (status) => response.writeHead(status, { 'content-type': 'text/html' }).end(page),
        abort: () => response.destroy(),
        forward: async (body) => {
          const options = { method: request.method, headers: request.headers, agent: false };
          const sent = http.request(`http://${target}${request.url}`, options).on('error', () => response.destroy());
          response.once('close', () => sent.destroy());
          const [reply] = (await once(sent.end(body), 'response')) as [http.IncomingMessage];
          const bytes = await buffer(reply);
          return () => response.writeHead(reply.statusCode ?? 502, reply.headers).end(bytes);
        },
      });
    });
  }

  #grpcServer(target: string): Server {
    const upstream = http2.connect(`http://${target}`).on('error', () => undefined);
    this.#open.add(upstream);
    return http2.createServer().on('stream', (stream: http2.ServerHttp2Stream, headers) => {
      this.#countUntilClose(stream);
      if (this.isOlder && headers[':path'] === checkPath) {
        const unimplemented = { 'content-type': 'application/grpc', 'grpc-status': status.UNIMPLEMENTED };
        stream.on('error', () => undefined).resume();
        return stream.respond(unimplemented, { endStream: true });
      }
      if (!unaryMethods.has(headers[':path'] ?? '')) return relayStream(stream, upstream.request(headers));
      const abort = (): void => void stream.destroy(new Error('dropped'));
      void this.#serve({
        path: headers[':path'],
        body: stream.on('error', () => undefined),
        abort,
        refuse: (status) => {
          stream.respond({ ':status': status, 'content-type': 'text/html' });
          stream.end(page);
        },
        forward: async (body) => {
          let trailers: http2.IncomingHttpHeaders | undefined;
          const sent = upstream.request(headers).on('error', abort);
          sent.on('trailers', (given: http2.IncomingHttpHeaders) => (trailers = given));
          stream.once('close', () => sent.close(http2.constants.NGHTTP2_CANCEL));
          const [[head], bytes] = await Promise.all([once(sent.end(body), 'response'), buffer(sent)]);
          return () => {
            stream.respond(head as http2.OutgoingHttpHeaders, { endStream: !trailers, waitForTrailers: !!trailers });
            if (trailers) stream.once('wantTrailers', () => stream.sendTrailers(trailers ?? {})).end(bytes);
          };
        },
      });
    });
  }
}

/** Passes a streaming call on unchanged. */
function relayStream(caller: http2.ServerHttp2Stream, server: http2.ClientHttp2Stream): void {
  let trailers: http2.OutgoingHttpHeaders = {};
  caller.on('error', () => undefined).once('close', () => server.close(http2.constants.NGHTTP2_CANCEL));
  caller.once('wantTrailers', () => caller.sendTrailers(trailers)).pipe(server);
  server.on('error', (error: Error) => caller.destroy(error));
  server.once('trailers', (given: http2.IncomingHttpHeaders) => (trailers = given));
  server.once('response', (head) => {
    if (caller.destroyed) return;
    const isWholeReply = 'grpc-status' in head;
    caller.respond(head, { endStream: isWholeReply, waitForTrailers: !isWholeReply });
    if (!isWholeReply) server.pipe(caller);
  });
}
