import { type Context, Hono, type MiddlewareHandler } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { mayWait, rpcAt } from '../access/rpc-table.ts';
import { LtsError } from '../errors/lts-error.ts';
import { maxMessageBytes } from '../grpc/options.ts';
import type { Logger } from '../log/logger.ts';
import type { Clock } from '../time/clock.ts';
import { afterPause } from '../time/process-pause.ts';
import { toFailure } from './failure.ts';
import { feedEvents } from './feed-events.ts';
import { unaryMethods } from './methods.ts';
import { parseRequest } from './parse-request.ts';

/** Maximum request size. Base64 in JSON is a third longer than its bytes. */
const maxBodyBytes = Math.ceil((maxMessageBytes * 4) / 3);

/** A call over HTTP, converted to the form of gRPC. */
export interface HttpCall {
  path: string;
  request: Buffer;
  timeoutMs: number | undefined;
  /** Aborted when the caller leaves. Only calls that write or wait have it. */
  signal: AbortSignal | undefined;
}

const tooLarge = (): never => {
  throw new LtsError('INVALID_ARGUMENT', `the request is larger than ${maxBodyBytes.toLocaleString('en-US')} bytes`);
};
const counted = bodyLimit({ maxSize: maxBodyBytes, onError: tooLarge });

/** Refuses large bodies. Node.js holds a body to its stated length; `bodyLimit` would turn it into a slow web stream. */
export const limited: MiddlewareHandler = (context, next) =>
  Number(context.req.header('content-length')) <= maxBodyBytes ? next() : counted(context, next);

/**
 * Serves every unary method of the contract over HTTP, in the unary form of the Connect protocol: `POST
 * /lts.v1.JobService/SubmitJob` with JSON or protobuf. `send` makes the call, and returns the bytes of the response. It
 * also serves feeds as server-sent events.
 */
export function unaryRoutes(send: (call: HttpCall, context: Context) => Promise<Buffer>, clock?: Clock): Hono {
  const app = new Hono();
  app.post('/:service{lts\\.v1\\.\\w+}/:method', limited, async (context) => {
    const { service, method: name } = context.req.param();
    const method = unaryMethods.get(`/${service}/${name}`);
    if (method === undefined)
      throw new LtsError('UNSUPPORTED', `there is no unary method ${service}/${name}; streams need gRPC`);
    const isJson = readContentType(context) === 'application/json';
    const request = isJson
      ? method.encode(parseRequest(await context.req.text()), clock)
      : Buffer.from(await context.req.arrayBuffer());
    const rpc = rpcAt(method.path);
    // A change that outlives its caller could undo what that caller does next.
    const isWrite = rpc?.effect === 'change' || rpc?.effect === 'submit';
    const signal = isWrite || mayWait(rpc) ? context.req.raw.signal : undefined;
    await afterPause();
    if (signal?.aborted) throw new LtsError('CANCELLED', 'the caller gave up before the call was handled');
    const response = await send({ path: method.path, request, timeoutMs: readTimeout(context), signal }, context);
    if (isJson) return context.json(method.decode(response));
    return context.body(new Uint8Array(response), 200, { 'content-type': 'application/proto' });
  });
  app.get('/runs/:id/feed', (context) => feedEvents(context, (call) => send(call, context)));
  return app;
}

/** Answers errors and unknown paths as JSON. */
export function answerFailures(app: Hono, log: Logger): void {
  app.notFound((context) => {
    const { failure } = toFailure(new LtsError('NOT_FOUND', `there is no ${context.req.path.slice(0, 200)} here`));
    return context.json(failure, 404);
  });
  app.onError((error, context) => {
    const { failure, http } = toFailure(error);
    if (failure.reason === 'INTERNAL') log.error('rpc.failed', { method: context.req.path, error });
    context.header('lts-reason', failure.reason);
    return context.json(failure, http);
  });
}

/** Accepts only content types that a cross-site page cannot send without a CORS preflight. */
export function readContentType(context: Context): 'application/json' | 'application/proto' {
  const given = context.req.header('content-type')?.split(';')[0]?.trim().toLowerCase();
  const encoding = context.req.header('content-encoding') ?? 'identity';
  if (encoding !== 'identity')
    throw new LtsError('UNSUPPORTED', `the content-encoding ${encoding} is not known; send the request uncompressed`);
  if (given === 'application/json' || given === 'application/proto') return given;
  throw new LtsError('INVALID_ARGUMENT', 'the content-type must be application/json or application/proto');
}

function readTimeout(context: Context): number | undefined {
  const given = context.req.header('connect-timeout-ms');
  if (given === undefined) return undefined;
  if (!/^\d{1,10}$/.test(given)) throw new LtsError('INVALID_ARGUMENT', 'connect-timeout-ms is not a number');
  return Number(given);
}
