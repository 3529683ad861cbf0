import type { ServerUnaryCall, UntypedHandleCall } from '@grpc/grpc-js';
import type { Handlers } from './handlers.ts';
import type { ReceivedOf, ReplyOf, ServiceName, UnaryName } from './methods.ts';

/** A function for each unary method of a service, so that a new method does not compile until it is served. */
export type UnaryService<Service extends ServiceName, Except extends string = never> = {
  [Name in UnaryName as Name extends `${Service}/${infer Method}` ? Exclude<Method, Except> : never]: (
    request: ReceivedOf<Name>,
    call: ServerUnaryCall<unknown, unknown>,
  ) => Promise<ReplyOf<Name>> | ReplyOf<Name>;
};

/** Makes the gRPC handlers of the unary methods of a service. `Except` names those that are served otherwise. */
export function unaryHandlers<Service extends ServiceName, Except extends string = never>(
  handlers: Handlers,
  service: UnaryService<Service, Except>,
): Record<string, UntypedHandleCall> {
  const functions = service as Record<string, (request: unknown, call: unknown) => unknown>;
  return Object.fromEntries(
    Object.entries(functions).map(([method, handle]) => [method, handlers.unary(handle) as UntypedHandleCall]),
  );
}
