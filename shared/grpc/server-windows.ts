import type { Http2Server, ServerOptions } from 'node:http2';
import type { Logger } from '../log/logger.ts';
import { windowBytes } from './options.ts';

/** The private members of grpc-js's Server, which has no option for its windows. */
interface ServerInternals {
  commonServerOptions?: ServerOptions;
  createHttp2Server?: (...args: unknown[]) => Http2Server;
}

/** Gives all streams and connections of a server the window of `windowBytes`. Call this before it listens. */
export function widenWindows(server: object, log: Logger): void {
  const internals = server as ServerInternals;
  const { commonServerOptions: options, createHttp2Server: create } = internals;
  if (!options || typeof create !== 'function') return log.warn('rpc.small_window', {});
  options.settings = { ...options.settings, initialWindowSize: windowBytes };
  internals.createHttp2Server = (...args): Http2Server =>
    create.apply(server, args).on('session', (session) => {
      if (!session.destroyed) session.setLocalWindowSize(windowBytes);
    });
}
