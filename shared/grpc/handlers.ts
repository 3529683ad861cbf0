import type { sendUnaryData, ServerDuplexStream, ServerUnaryCall, ServerWritableStream } from '@grpc/grpc-js';
import { ownerKey, toGrpcStatus } from '../errors/grpc-status.ts';
import type { CallerLimits } from '../access/caller-limits.ts';
import { type Caller, recordCaller } from '../access/caller.ts';
import { jobsIn } from '../access/call-records.ts';
import { type GroupGuard, onStreamRefused } from '../access/group-guard.ts';
import type { Rpc } from '../access/rpc-row.ts';
import { rpcAt } from '../access/rpc-table.ts';
import { LtsError, toLtsError } from '../errors/lts-error.ts';
import type { Logger } from '../log/logger.ts';
import { systemClock } from '../time/clock.ts';
import { every } from '../time/every.ts';
import { afterPause } from '../time/process-pause.ts';
import { requireReadable } from './contract.ts';
import { pathInRequest } from './field-path.ts';
import { expandRequest, type ShortRequestDeps } from './short-requests.ts';

/** Turns functions that return or throw into gRPC handlers; nothing that they throw escapes or leaks. */
export interface Handlers {
  unary<Req, Res>(
    handle: (request: Req, call: ServerUnaryCall<Req, Res>) => Promise<Res> | Res,
  ): (call: ServerUnaryCall<Req, Res>, callback: sendUnaryData<Res>) => void;
  serverStream<Req, Res>(
    open: (call: ServerWritableStream<Req, Res>) => void,
  ): (call: ServerWritableStream<Req, Res>) => void;
  duplex<Req, Res>(open: (call: ServerDuplexStream<Req, Res>) => void): (call: ServerDuplexStream<Req, Res>) => void;
}

/** The properties of a call that are known before its request is handled. */
export type IncomingCall = Pick<ServerUnaryCall<unknown, unknown>, 'metadata' | 'getPath' | 'getPeer'> & {
  /** The request. Missing when a stream begins. */
  request?: unknown;
  /** Returns the time at which the caller gives up, or Infinity. */
  getDeadline?(): Date | number;
};

/** Authorizes a call and returns its caller. Throws, or rejects with, an LtsError if the call is refused. */
export type Authorize = (call: IncomingCall) => Caller | undefined | Promise<Caller | undefined>;

/** Called for each authorized unary call before it is handled. The reply waits for the returned function. */
export type Observe = (call: IncomingCall) => Promise<CallEnd> | undefined;

/** Called with the outcome of a call. Never rejects. */
export type CallEnd = (error: LtsError | undefined, reply?: unknown) => Promise<void>;

/** The checks and hooks that a server applies to all its calls. */
export interface CallRules {
  /** The authorization of calls. Default: everyone who reaches the port may call everything. */
  authorize?: Authorize | undefined;
  /** Keeps callers within their node groups. Required with `authorize`. */
  guard?: GroupGuard | undefined;
  /** Completes short requests, before the guard sees them. */
  shortRequests?: ShortRequestDeps | undefined;
  observe?: Observe | undefined;
  /** Called for each handled unary call with a token. `request` has only the content that its caller may send. */
  handling?: ((call: IncomingCall, request: unknown) => void) | undefined;
  /**
   * Called for each call that is refused with NOT_PERMITTED before it is handled, and for the refused `jobs` of a
   * batch.
   */
  refused?: ((call: IncomingCall, error: LtsError, jobs?: number) => void) | undefined;
  /** Limits of callers with tokens. Default: none. */
  limits?: CallerLimits | undefined;
  /** Whether errors omit the address of the owner, which the callers would follow and may not reach. */
  hidesOwner?: boolean;
}

/** Interval between checks of the token of an open stream. */
const streamCheckIntervalMs = 20_000;

/** Handlers whose unknown errors go to this log. Every call to a server of LTS is authorised here. */
export function createHandlers(log: Logger, rules: CallRules = {}): Handlers {
  const { authorize, limits, refused } = rules;
  const statusOf = (error: unknown, method: string): ReturnType<typeof toGrpcStatus> => {
    const status = statusAt(method, error, log);
    if (rules.hidesOwner) status.metadata.remove(ownerKey);
    return status;
  };
  const open = <C extends IncomingCall & StreamEvents>(call: C, request: unknown, begin: (call: C) => void): void => {
    const refuse = (error: unknown): void => {
      if (isRefusal(error)) refused?.(call, error, 1);
      call.emit('error', statusOf(error, call.getPath()));
    };
    const start = (caller: Caller | undefined): void => {
      try {
        requireReadable(request);
        if (caller !== undefined && authorize !== undefined) {
          recordCaller(call, caller);
          onStreamRefused(call, (error) => refused?.(call, error));
          recheckToken(call, authorize, refuse);
          if (limits !== undefined && isLimited(caller)) onEnd(call, limits.begin(caller.name, streamKindOf(call)));
        }
        begin(call);
      } catch (error) {
        refuse(error);
      }
    };
    try {
      const caller = authorize?.(call);
      if (caller instanceof Promise) caller.then(start, refuse);
      else start(caller);
    } catch (error) {
      refuse(error);
    }
  };
  return {
    unary: (handle) => (call, callback) => {
      void (async () => {
        try {
          callback(null, await answer(rules, call, handle));
        } catch (error) {
          callback(statusOf(error, call.getPath()));
        }
      })();
    },
    serverStream: (begin) => (call) => open(call, call.request, begin),
    duplex: (begin) => (call) => open(call, undefined, begin),
  };
}

/** Handles a unary call by the rules of its server. */
async function answer<Req, Res>(
  { authorize, guard, shortRequests, observe, handling, refused, limits }: CallRules,
  call: ServerUnaryCall<Req, Res>,
  handle: (request: Req, call: ServerUnaryCall<Req, Res>) => Promise<Res> | Res,
): Promise<Res> {
  let isHandled = false;
  let leave: (() => void) | undefined;
  const observed = (request: Req): Promise<Res> | Res => {
    isHandled = true;
    const begun = observe?.(call);
    if (begun === undefined) return handle(request, call);
    return withEnd(begun, () => {
      requireCaller(call);
      return handle(request, call);
    });
  };
  try {
    const caughtUp = afterPause();
    if (caughtUp !== undefined) await caughtUp.then(() => requireCaller(call));
    const authorized = authorize?.(call);
    const caller = authorized instanceof Promise ? await authorized : authorized;
    requireReadable(call.request);
    if (caller !== undefined) recordCaller(call, caller);
    leave = beginLimited(limits, caller, call);
    if (shortRequests !== undefined) {
      const full = expandRequest(shortRequests, call.getPath(), call.request as never, caller);
      call.request = (full instanceof Promise ? await full : full) as Req;
    }
    if (caller === undefined || guard === undefined) return await observed(call.request);
    const allowed = (request: Req): Promise<Res> | Res => {
      handling?.(call, request);
      return observed(request);
    };
    return await guard.handle(caller, call.getPath(), call.request, allowed, (error, jobs) =>
      refused?.(call, error, jobs),
    );
  } catch (error) {
    if (!isHandled && isRefusal(error)) refused?.(call, error);
    throw error;
  } finally {
    leave?.();
  }
}

/** After a long wait, a change could undo what its caller has done since giving up. */
function requireCaller({ cancelled }: { cancelled: boolean }): void {
  if (cancelled) throw new LtsError('CANCELLED', 'the caller gave up before the call was handled');
}

async function withEnd<Res>(begun: Promise<CallEnd>, handle: () => Promise<Res> | Res): Promise<Res> {
  const end = await begun;
  try {
    const reply = await handle();
    await end(undefined, reply);
    return reply;
  } catch (error) {
    await end(toLtsError(error));
    throw error;
  }
}

function isRefusal(error: unknown): error is LtsError {
  return error instanceof LtsError && error.reason === 'NOT_PERMITTED';
}

interface StreamEvents {
  emit(event: 'error', error: unknown): boolean;
  once(event: 'close' | 'cancelled' | 'error' | 'finish', listener: () => void): unknown;
}

/** Ends a stream whose token has expired or was revoked. */
function recheckToken(call: IncomingCall & StreamEvents, authorize: Authorize, refuse: (error: unknown) => void): void {
  const timer = every(systemClock, streamCheckIntervalMs, () => {
    void new Promise((resolve) => resolve(authorize(call))).catch(refuse);
  });
  onEnd(call, () => timer.cancel());
}

/** Calls back once when the stream has ended. */
export function onEnd(call: StreamEvents, action: () => void): void {
  let hasEnded = false;
  const end = (): void => {
    if (!hasEnded) action();
    hasEnded = true;
  };
  for (const event of ['close', 'cancelled', 'error', 'finish'] as const) call.once(event, end);
}

/** Begins a call of a caller with limits. Returns a function for its end. Throws TOO_MANY_CALLS. */
function beginLimited(
  limits: CallerLimits | undefined,
  caller: Caller | undefined,
  call: IncomingCall,
): (() => void) | undefined {
  if (limits === undefined || caller === undefined || !isLimited(caller)) return undefined;
  const rpc = rpcAt(call.getPath());
  return limits.begin(caller.name, callKindOf(rpc), rpc?.effect === 'submit' ? jobsIn(call.request) : 0);
}

function callKindOf(rpc: Rpc | undefined): 'calls' | 'streams' | 'waits' {
  if (rpc?.method === 'PollRuns' || rpc?.method.startsWith('ReadFeed')) return 'waits';
  return rpc?.isPoll ? 'streams' : 'calls';
}

function streamKindOf(call: IncomingCall): 'streams' | 'waits' {
  const method = rpcAt(call.getPath())?.method;
  // A worker's saves must not use up the room for work streams.
  return method === 'WatchEnds' || method === 'WatchResults' || method === 'SaveStream' ? 'waits' : 'streams';
}

/**
 * Whether limits apply to a caller. Gateways are exempt: they call for all their callers, and limit them themselves.
 */
function isLimited({ rights }: Caller): boolean {
  return !rights.groupsOf(['administer']).isAll;
}

/** Returns a signal that is aborted when the caller of a unary call gives up, or its connection breaks. */
export function callerLeft(call: Pick<ServerUnaryCall<unknown, unknown>, 'cancelled' | 'once'>): AbortSignal {
  const left = new AbortController();
  // The default reason is an exception, whose stack trace would be made for every call.
  if (call.cancelled) left.abort('cancelled');
  else call.once('cancelled', () => left.abort('cancelled'));
  return left.signal;
}

/** Ends a stream of a server with an error that the peer can read. */
export function failStream(
  call: ServerDuplexStream<never, never> | ServerWritableStream<never, never>,
  error: unknown,
  log: Logger,
): void {
  call.emit('error', statusAt(call.getPath(), error, log));
}

function statusAt(method: string, error: unknown, log: Logger): ReturnType<typeof toGrpcStatus> {
  return toGrpcStatus(
    error,
    (cause, correlationId) => log.error('rpc.failed', { method, correlationId, error: cause }),
    (field) => pathInRequest(method, field),
  );
}
