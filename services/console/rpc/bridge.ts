import type { Hono } from 'hono';
import { isChange } from '../../../shared/access/rpc-row.ts';
import { rpcAt } from '../../../shared/access/rpc-table.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { parseRequest } from '../../../shared/json-api/parse-request.ts';
import { limited, readContentType, unaryRoutes } from '../../../shared/json-api/routes.ts';
import type { Sessions } from '../login/session.ts';
import type { Gateway } from './gateway.ts';

/** Method that is refused for cookie sessions, because it would reveal the HttpOnly token to scripts. */
const renewPath = '/lts.v1.UserService/RenewSession';

/** Serves the JSON API, also to the sessions of browsers. The gateway checks the token of the caller. */
export function bridge(gateway: Gateway, sessions: Sessions, onChange: () => void): Hono {
  const app = unaryRoutes(async ({ path, request, timeoutMs, signal }, context) => {
    if (path === renewPath && context.req.header('authorization') === undefined)
      throw new LtsError('UNSUPPORTED', 'the console itself renews the sessions of browsers; send a token as header');
    const rpc = rpcAt(path);
    const options = { token: sessions.tokenOf(context), timeoutMs, signal };
    const response =
      rpc?.effect === 'login'
        ? await gateway.logIn(request, sessions.addressOf(context), path)
        : await gateway.call(path, request, options);
    if (rpc?.effect === 'access') sessions.clearTokenCache();
    if (rpc !== undefined && isChange(rpc)) onChange();
    return response;
  });
  // The pages have no YAML writer. This one is loaded at its first use.
  app.post('/job-yaml', limited, async (context) => {
    await sessions.callerOf(context);
    readContentType(context);
    const { jobYaml } = await import('./job-yaml.ts');
    return context.json({ yaml: jobYaml(parseRequest(await context.req.text())) });
  });
  return app;
}
