import type { Server } from '@grpc/grpc-js';
import { LtsError } from '../errors/lts-error.ts';
import type { Logger } from '../log/logger.ts';
import { protocol } from '../protocol.ts';
import { contract } from './contract.ts';
import { createHandlers } from './handlers.ts';
import type { ReceivedOf } from './methods.ts';

/** Serves ProtocolService. Like a health check, it needs no token, counts for no limit, and is not audited. */
export function addProtocolService(server: Pick<Server, 'addService'>, log: Logger): void {
  server.addService(contract.ProtocolService.service, {
    CheckProtocol: createHandlers(log).unary(({ protocol: needed }: ReceivedOf<'ProtocolService/CheckProtocol'>) => {
      if (needed <= protocol) return {};
      throw new LtsError(
        'OLDER_TRACKER',
        `the server has protocol ${protocol}, and the caller needs ${needed}; upgrade the JobTrackers, then the gateways`,
      );
    }),
  });
}
