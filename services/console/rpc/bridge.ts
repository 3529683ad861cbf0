import { type Context, Hono } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { isChange } from '../../../shared/access/rpc-row.js';
import { mayWait, rpcAt } from '../../../shared/access/rpc-table.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import { maxMessageBytes } from '../../../shared/grpc/options.js';
import { afterPause } from '../../../shared/time/process-pause.js';
import type { Sessions } from '../login/session.js';
import type { Gateway } from './gateway.js';
import { unaryMethods } from '../../../shared/json-api/methods.js';
import { parseRequest } from '../../../shared/json-api/parse-request.js';

/** Maximum request size. Base64 in JSON is a third longer than its bytes. */
const maxBodyBytes = Math.ceil((maxMessageBytes * 4) / 3);

/** Method that is refused for cookie sessions, because it would reveal the HttpOnly token to scripts. */
const renewPath = '/lts.v1.UserService/RenewSession';

/**
 * Serves every unary method of the contract over HTTP, in the unary form of the Connect protocol: `POST
 * /lts.v1.JobService/SubmitJob` with JSON or protobuf. The gateway checks the token of the caller.
 */
export function bridge(gateway: Gateway, sessions: Sessions, onChange: () => void): Hono {
  const app = new Hono();
  const tooLarge = (): never => {
    throw new LtsError('INVALID_ARGUMENT', `the request is larger than ${maxBodyBytes.toLocaleString('en-US')} bytes`);
  };
  const counted = bodyLimit({ maxSize: maxBodyBytes, onError: tooLarge });
  // Node.js holds a body to its stated length. The middleware would first turn it into a slow web stream.
  const limited: typeof counted = (context, next) =>
    Number(context.req.header('content-length')) <= maxBodyBytes ? next() : counted(context, next);
  // The pages have no YAML writer. This one is loaded at its first use.
  app.post('/job-yaml', limited, async (context) => {
    await sessions.callerOf(context);
    readContentType(context);
    const { jobYaml } = await import('./job-yaml.js');
    return context.json({ yaml: jobYaml(parseRequest(await context.req.text())) });
  });
  app.post('/:service{lts\\.v1\\.\\w+}/:method', limited, async (context) => {
    const { service, method: name } = context.req.param();
    const method = unaryMethods.get(`/${service}/${name}`);
    if (method === undefined)
      throw new LtsError('UNSUPPORTED', `there is no unary method ${service}/${name}; streams need gRPC`);
    const isJson = readContentType(context) === 'application/json';
    const request = isJson
      ? method.encode(parseRequest(await context.req.text()))
      : Buffer.from(await context.req.arrayBuffer());
    if (method.path === renewPath && context.req.header('authorization') === undefined)
      throw new LtsError('UNSUPPORTED', 'the console itself renews the sessions of browsers; send a token as header');
    const rpc = rpcAt(method.path);
    // A change that outlives its caller could undo what that caller does next.
    const isWrite = rpc?.effect === 'change' || rpc?.effect === 'submit';
    const signal = isWrite || mayWait(rpc) ? context.req.raw.signal : undefined;
    await afterPause();
    if (signal?.aborted) throw new LtsError('CANCELLED', 'the caller gave up before the call was handled');
    const options = { token: sessions.tokenOf(context), timeoutMs: readTimeout(context), signal };
    const response =
      rpc?.effect === 'login'
        ? await gateway.logIn(request, sessions.addressOf(context), method.path)
        : await gateway.call(method.path, request, options);
    if (rpc?.effect === 'access') sessions.clearTokenCache();
    if (rpc !== undefined && isChange(rpc)) onChange();
    if (isJson) return context.json(method.decode(response));
    return context.body(new Uint8Array(response), 200, { 'content-type': 'application/proto' });
  });
  return app;
}

/** Accepts only content types that a cross-site page cannot send without a CORS preflight. */
function readContentType(context: Context): 'application/json' | 'application/proto' {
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
