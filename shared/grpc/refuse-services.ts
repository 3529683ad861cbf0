import type { Server, UntypedHandleCall } from '@grpc/grpc-js';
import { LtsError } from '../errors/lts-error.ts';
import { contract } from './contract.ts';
import type { Handlers } from './handlers.ts';
import type { ServiceName } from './methods.ts';

const passThrough = (bytes: Buffer): Buffer => bytes;

/**
 * Answers every call of a service of another kind of node with UNSUPPORTED and the text of `where`, which names the
 * right port. Reflection and health do not list the service.
 */
export function refuseService(
  server: Pick<Server, 'addService'>,
  handlers: Handlers,
  name: ServiceName,
  where: () => string,
): void {
  const refuse = (): never => {
    throw new LtsError('UNSUPPORTED', where());
  };
  const methods = Object.entries(contract[name].service);
  const bytesOnly = { requestDeserialize: passThrough, responseSerialize: passThrough };
  server.addService(
    Object.fromEntries(methods.map(([method, definition]) => [method, { ...definition, ...bytesOnly }])),
    Object.fromEntries(
      methods.map(([method, { requestStream, responseStream }]) => {
        const kind = requestStream ? 'duplex' : responseStream ? 'serverStream' : 'unary';
        return [method, handlers[kind](refuse) as UntypedHandleCall];
      }),
    ),
  );
}
