import { AsyncResource } from 'node:async_hooks';
import {
  Metadata,
  type ServiceDefinition,
  status,
  type StatusObject,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { fromGrpcError } from '../errors/grpc-status.ts';
import { LtsError } from '../errors/lts-error.ts';
import type { Clock } from '../time/clock.ts';
import { inProcessHost, type InProcessPeer, inProcessPeers } from './in-process.ts';
import { type Method, ServerEnd, type ToClient, type ToServer } from './server-end.ts';

type Call = ReturnType<InProcessPeer['createCall']>;
type Listener = Parameters<Call['start']>[1];

interface Served {
  method: Method;
  handle: (call: ServerEnd, answer: (error: StatusObject | null, response?: unknown) => void) => void;
}

/** A unary call that has reached this process by another transport. */
export interface RelayedCall {
  path: string;
  request: Buffer;
  metadata: Metadata;
  /** host:port of the caller. */
  peer: string;
  timeoutMs: number | undefined;
  signal: AbortSignal | undefined;
}

let servers = 0;

/**
 * A gRPC server for clients in the same thread, without a port. Messages are encoded as on the wire, and arrive in the
 * next turn of the event loop. Their calls have no deadline, since nothing between the two sides can hang.
 */
export class InProcessServer implements InProcessPeer {
  readonly address: string = `${inProcessHost}:${(servers++ % 65_535) + 1}`;
  readonly clock: Clock;
  readonly #served = new Map<string, Served>();
  readonly #open = new Set<ServerEnd>();
  /** The context of all deliveries. Without it, runners would see the AsyncLocalStorage of whoever has submitted. */
  readonly #context = new AsyncResource('InProcessServer');
  #isClosed = false;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  addService(service: ServiceDefinition, handlers: UntypedServiceImplementation): void {
    for (const [name, method] of Object.entries(service)) {
      const handle = handlers[name] ?? handlers[method.originalName ?? ''];
      if (handle !== undefined)
        this.#served.set(method.path, { method, handle: handle as unknown as Served['handle'] });
    }
  }

  /** Makes the server reachable at its address. */
  listen(): void {
    inProcessPeers.set(this.address, this);
  }

  /** Ends all calls, and refuses further ones. */
  close(): void {
    this.#isClosed = true;
    inProcessPeers.delete(this.address);
    for (const end of this.#open) end.lose();
  }

  createCall(path: string): Call {
    return clientCall(this.#later, (metadata, send) => this.#accept(path, metadata, send));
  }

  /** Handles a call in the name of its remote caller, and returns the bytes of the response. Rejects with an LtsError. */
  callUnary({ path, request, metadata, peer, timeoutMs, signal }: RelayedCall): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const giveUp = (error: LtsError): void => {
        reject(error);
        end?.lose();
      };
      const expire = (): void => giveUp(new LtsError('DEADLINE_PASSED', `there was no answer within ${timeoutMs} ms`));
      const timer = timeoutMs === undefined ? undefined : this.clock.after(timeoutMs, expire);
      const receive = (item: ToClient): void => {
        timer?.cancel();
        if (item.kind === 'data') resolve(item.bytes);
        else if (item.kind === 'reset') reject(fromGrpcError(closed()));
        else if (item.error !== undefined) reject(fromGrpcError(item.error));
      };
      const end = this.#accept(path, metadata, receive, peer);
      if (end !== undefined && timeoutMs !== undefined) end.deadline = this.clock.now() + timeoutMs;
      signal?.addEventListener('abort', () => giveUp(new LtsError('CANCELLED', 'the caller gave up')));
      end?.take({ kind: 'data', bytes: request });
    });
  }

  readonly #later = (deliver: () => void): void => this.#context.runInAsyncScope(() => this.clock.soon(deliver));

  #accept(
    path: string,
    metadata: Metadata,
    toClient: (item: ToClient) => void,
    peer = 'in-process',
  ): ServerEnd | undefined {
    const served = this.#isClosed ? undefined : this.#served.get(path);
    if (served === undefined) {
      const error = this.#isClosed ? closed() : statusOf(status.UNIMPLEMENTED, `the server has no method ${path}`);
      toClient({ kind: 'status', error });
      return undefined;
    }
    const send = (item: ToClient): boolean => {
      if (item.kind !== 'data') this.#open.delete(end);
      toClient(item);
      return true;
    };
    const end = new ServerEnd(served.method, send, peer);
    end.metadata = metadata;
    this.#open.add(end);
    end.once('close', () => this.#open.delete(end));
    serve(served, end);
    return end;
  }
}

/** Calls the handler: at once for a stream of requests, and else with the request. */
function serve({ method, handle }: Served, end: ServerEnd): void {
  const answer: Parameters<Served['handle']>[1] = (error, response) => {
    if (error !== null) return void end.emit('error', error);
    end.write(response);
    end.end();
  };
  if (method.requestStream) return handle(end, answer);
  end.once('data', (request) => {
    end.request = request;
    handle(end, answer);
  });
}

function statusOf(code: status, details: string): StatusObject {
  return { code, details, metadata: new Metadata() };
}

const closed = (): StatusObject => statusOf(status.UNAVAILABLE, 'the scheduler in this process is closed');

/** Returns a call to a server that is closed. */
export function refusedCall(clock: Clock): Call {
  return clientCall(
    (deliver) => clock.soon(deliver),
    (_metadata, toClient) => {
      toClient({ kind: 'reset' });
      return undefined;
    },
  );
}

/** The client's side of a call, as a channel of grpc-js makes it. */
function clientCall(
  later: (deliver: () => void) => void,
  accept: (metadata: Metadata, toClient: (item: ToClient) => void) => ServerEnd | undefined,
): Call {
  let listener: Listener | undefined;
  let end: ServerEnd | undefined;
  const toServer = (item: ToServer): void => later(() => end?.take(item));
  const toClient = (item: ToClient): void =>
    later(() => {
      if (item.kind === 'data') return listener?.onReceiveMessage(item.bytes);
      const last = listener;
      listener = undefined;
      const ended = item.kind === 'reset' ? closed() : item.error;
      last?.onReceiveStatus({ ...statusOf(status.OK, ''), ...ended });
    });
  return {
    start(metadata, given) {
      listener = given;
      later(() => {
        end = accept(metadata, toClient);
        if (end !== undefined) listener?.onReceiveMetadata(new Metadata());
      });
    },
    sendMessageWithContext({ callback }, bytes) {
      toServer({ kind: 'data', bytes });
      callback?.();
    },
    halfClose: () => toServer({ kind: 'end' }),
    cancelWithStatus(code, details) {
      toServer({ kind: 'reset' });
      toClient({ kind: 'status', error: statusOf(code, details) });
    },
    startRead: () => undefined,
    setCredentials: () => undefined,
    getPeer: () => 'in-process',
    getCallNumber: () => 0,
    getAuthContext: () => null,
  };
}
