import type { Server } from '@grpc/grpc-js';
import type { ServerAccess } from '../../../shared/access/server-access.ts';
import { InProcessServer } from '../../../shared/grpc/in-process-server.ts';
import { createServer, serveAt, shutDown } from '../../../shared/grpc/listen.ts';
import { announcingAlone } from '../../../shared/grpc/lone-server.ts';
import { addProtocolService } from '../../../shared/grpc/protocol-service.ts';
import type { HttpServer } from '../../../shared/http/serve-http.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { JobClientConfig } from '../config.ts';

/** The gateway's ports for gRPC and for the JSON API. Both lead to the same handlers. */
export class Ports {
  readonly #grpc: Server;
  readonly #handlers: InProcessServer;
  readonly #log: Logger;
  readonly #clock: Clock;
  readonly #alonePort: number | undefined;
  #http: HttpServer | undefined;

  /** @param alonePort the port for gRPC, if the only JobTracker runs in this process */
  constructor(log: Logger, clock: Clock, alonePort?: number) {
    this.#alonePort = alonePort;
    this.#grpc = createServer(log);
    this.#handlers = new InProcessServer(clock);
    addProtocolService(this.#handlers, log);
    this.#log = log;
    this.#clock = clock;
  }

  /** URL of the JSON API. Undefined if it is off. */
  get httpUrl(): string | undefined {
    return this.#http?.origin;
  }

  addService(...service: Parameters<Server['addService']>): void {
    (this.#alonePort === undefined ? this.#grpc : announcingAlone(this.#grpc, this.#alonePort)).addService(...service);
    this.#handlers.addService(...service);
  }

  /** Opens the ports, and returns the number of that for gRPC. Rejects with CONFIG_INVALID. */
  async open(config: JobClientConfig, access: ServerAccess | undefined): Promise<number> {
    if (config.httpListen !== 'none') {
      const { serveJsonApi } = await import('./json-api.ts');
      const deps = {
        handlers: this.#handlers,
        access,
        log: this.#log,
        clock: this.#clock,
        isAlone: this.#alonePort !== undefined,
      };
      this.#http = await serveJsonApi(config.httpListen, config.allowedHosts, deps);
    }
    return serveAt(config, this.#grpc, access?.credentials, this.#log).catch(async (error: unknown) => {
      await this.#http?.close();
      throw error;
    });
  }

  /** Lets open calls finish for `graceMs`, then ends them. */
  async close(graceMs: number): Promise<void> {
    await Promise.all([shutDown(this.#grpc, graceMs, this.#clock), this.#http?.close(graceMs)]);
  }
}
