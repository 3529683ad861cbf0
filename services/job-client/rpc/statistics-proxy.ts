import type { UntypedHandleCall } from '@grpc/grpc-js';
import { contract } from '../../../shared/grpc/contract.js';
import type { Handlers } from '../../../shared/grpc/handlers.js';
import type { CallParts } from '../discover/call-owner.js';
import { methodsOf, passedOn, passToOwner, withBytes } from './pass-through.js';

const methods = methodsOf(contract.StatisticsService.service);

/** StatisticsService with bytes in place of messages. */
export const statisticsProxyDefinition = withBytes(methods);

/** StatisticsService by any owner, since all of them read the same store. */
export function statisticsProxy(handlers: Handlers, parts: CallParts): Record<string, UntypedHandleCall> {
  return Object.fromEntries(
    Object.entries(methods).map(([name, method]) => [
      name,
      handlers.unary<Buffer, Buffer>((bytes, call) =>
        passToOwner(parts, method, passedOn(parts, bytes, call)),
      ) as UntypedHandleCall,
    ]),
  );
}
