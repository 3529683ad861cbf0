import type { UntypedHandleCall } from '@grpc/grpc-js';
import { contract } from '../../../shared/grpc/contract.js';
import type { Handlers } from '../../../shared/grpc/handlers.js';
import { type CallParts, callOwner } from '../discover/call-owner.js';
import { callWith, methodsOf, passedOn, withBytes } from './pass-through.js';

const methods = methodsOf(contract.UserService.service);

/** Passwords are checked a few at a time, and each check takes long on purpose. */
const withinMs = 20_000;

/** UserService with bytes in place of messages. */
export const userProxyDefinition = withBytes(methods);

/** UserService by any owner. */
export function userProxy(handlers: Handlers, parts: CallParts): Record<string, UntypedHandleCall> {
  return Object.fromEntries(
    Object.entries(methods).map(([method, definition]) => [
      method,
      handlers.unary<Buffer, Buffer>((bytes, call) => {
        const { name = '' } = definition.requestDeserialize(bytes) as { name?: string };
        // All tries with one name go to one tracker, which counts them.
        return callOwner(parts, name, withinMs, callWith(definition, passedOn(parts, bytes, call)));
      }) as UntypedHandleCall,
    ]),
  );
}
