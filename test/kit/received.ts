import { methodAt } from '../../shared/grpc/contract.ts';

/** A request as a server gets it, with all defaults. */
export function received(method: string, request: object): never {
  const definition = methodAt(`/lts.v1.${method}`);
  return definition?.requestDeserialize(definition.requestSerialize(request)) as never;
}
