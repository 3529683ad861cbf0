import type { IncomingMessage, RequestListener } from 'node:http';
import { messageOf } from '../../shared/errors/lts-error.ts';
import { quoted } from '../../shared/errors/quoted.ts';
import { LogThrottle } from '../../shared/log/log-throttle.ts';
import type { Logger } from '../../shared/log/logger.ts';
import type { Clock } from '../../shared/time/clock.ts';
import type { Callbacks } from './callbacks.ts';
import { type Executors, ServedElsewhere } from './executors.ts';
import { libraryOfRequest } from './libraries.ts';
import {
  appHeader,
  callbacksSchema,
  failureCode,
  parseJson,
  readBody,
  registrationSchema,
  successCode,
  tokenHeader,
} from './protocol.ts';
import type { Tokens } from './tokens.ts';

const maxRegistrationBytes = 16 * 1024;
/** Maximum size of a batch of callbacks. After an outage, an executor sends many at once. */
const maxCallbackBytes = 16 * 1024 * 1024;

export interface AdminApiDeps {
  tokens: Tokens;
  executors: Pick<Executors, 'register' | 'remove'>;
  callbacks: Callbacks;
  clock: Clock;
  log: Logger;
}

/**
 * Serves the calls that executors make to their admin, below any path. The code 500 sends an executor on to the next
 * address in its list.
 */
export function adminApi(deps: AdminApiDeps): RequestListener {
  const throttle = new LogThrottle(deps.clock);
  return (request, response) => {
    const from = request.socket.remoteAddress;
    const reply = (code: number, msg?: string): void => {
      // The unread rest of a refused body would block the connection.
      const headers = {
        'content-type': 'application/json;charset=UTF-8',
        ...(!request.complete && { connection: 'close' }),
      };
      response.writeHead(200, headers).end(JSON.stringify({ code, msg }));
    };
    handle(request, deps).then(
      () => reply(successCode),
      (error: unknown) => {
        const why = messageOf(error);
        if (error instanceof ServedElsewhere) deps.log.debug('executor.refused', { from, why });
        else if (throttle.shouldLog(`${from} ${why}`)) deps.log.warn('executor.refused', { from, why });
        reply(failureCode, why);
      },
    );
  };
}

/** Handles one call. Rejects with the reason for its refusal. */
async function handle(request: IncomingMessage, { tokens, executors, callbacks }: AdminApiDeps): Promise<void> {
  const call = /\/api\/(registry|registryRemove|callback)$/.exec(request.url ?? '')?.[1];
  if (request.method !== 'POST' || call === undefined)
    throw new Error('this bridge serves POST to /api/registry, /api/registryRemove and /api/callback');
  const isSender = tokens.appsOf(String(request.headers[tokenHeader] ?? ''));
  if (isSender === undefined) throw new Error('the access token is wrong or missing');
  const isCallback = call === 'callback';
  // The request must outlive a body that is too large, to get its reply.
  const chunks = request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
  const body = await readBody(chunks, isCallback ? maxCallbackBytes : maxRegistrationBytes);
  if (body === undefined) throw new Error(`the body has more than ${isCallback ? '16 MiB' : '16 KiB'}`);
  if (isCallback) {
    const batch = parseJson(body, callbacksSchema);
    const valid = batch?.filter((callback) => callback !== undefined) ?? [];
    const [unknown] = callbacks.take(valid, isSender);
    if (valid.length !== batch?.length)
      throw new Error('the body is no list of callbacks, each with logId and handleCode');
    if (unknown !== undefined) throw new ServedElsewhere(`this bridge has no run with the log id ${unknown}`);
    return;
  }
  const registration = parseJson(body, registrationSchema);
  if (registration === undefined)
    throw new Error('the body needs registryGroup EXECUTOR, registryKey and registryValue');
  const { registryKey: app, registryValue: address } = registration;
  if (!isSender(app)) throw new Error(`the access token is not that of the app ${quoted(app)}`);
  if (call === 'registryRemove') return executors.remove(app, address);
  const runPath = appHeader in request.headers ? 'trigger' : 'run';
  await executors.register(app, address, { runPath, library: libraryOfRequest(request.headers) });
}
