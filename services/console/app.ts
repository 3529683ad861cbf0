import type { RequestListener } from 'node:http';
import { getRequestListener } from '@hono/node-server';
import { checkServerCertificate, consoleFiles, type Identity } from '../../shared/access/access-folder.ts';
import { watchFolder } from '../../shared/access/access-warnings.ts';
import { LastGood } from '../../shared/access/last-good.ts';
import { formatAddress } from '../../shared/config/address.ts';
import { announceAloneOverHttp } from '../../shared/grpc/lone-server.ts';
import { serveHttp } from '../../shared/http/serve-http.ts';
import type { Logger } from '../../shared/log/logger.ts';
import { reportToProbes } from '../../shared/probes/probe-reports.ts';
import { type Clock, systemClock } from '../../shared/time/clock.ts';
import type { ConsoleConfig } from './config.ts';
import { Polls } from './live/polls.ts';
import { createRoutes } from './routes.ts';
import { Gateway } from './rpc/gateway.ts';

/** A running console. */
export interface RunningConsole {
  /** Listen address, as host:port. */
  readonly address: string;
  /** URL for browsers. */
  readonly url: string;
  readonly lines: readonly string[];
  /** Ends the event streams of open pages and closes the server. Never rejects. */
  drain(): Promise<void>;
}

interface ConsoleDeps {
  log: Logger;
  clock?: Clock;
  /** Whether the only JobTracker runs in this process. */
  isAlone?: boolean;
}

/** Starts the console, even if the gateway is down. Rejects with CONFIG_INVALID. */
export async function startConsole(
  config: ConsoleConfig,
  { log, clock = systemClock, isAlone }: ConsoleDeps,
): Promise<RunningConsole> {
  const { access, listen } = config;
  const identity = access === undefined ? undefined : new LastGood(() => readIdentity(access, clock), clock);
  const gateway = new Gateway(formatAddress(config.target), access, clock);
  const answer = getRequestListener(
    createRoutes(config, { gateway, polls: new Polls(gateway, clock), log, clock }).fetch,
  );
  const serve: RequestListener = (request, response) => {
    if (isAlone) announceAloneOverHttp(request, response);
    void answer(request, response);
  };
  const server = await serveHttp(listen, identity, serve, clock).catch((error: unknown) => {
    gateway.close();
    throw error;
  });
  const warnings = access === undefined ? undefined : watchFolder(access, log, clock);
  // Ready also without its gateway: its pages then say what is wrong.
  const probes = reportToProbes(() => ({ unready: '' }));
  const url = `${server.origin}${config.basePath}`;
  return {
    address: server.address,
    url,
    lines: [`Open ${url}`],
    drain: async () => {
      warnings?.cancel();
      probes.close();
      await gateway.stopPolls();
      await server.close();
      gateway.close();
    },
  };
}

function readIdentity(folder: string, clock: Clock): Identity {
  return checkServerCertificate(folder, clock.now(), ['serverAuth'], consoleFiles(folder));
}
