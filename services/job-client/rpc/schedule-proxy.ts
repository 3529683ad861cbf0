import type { UntypedHandleCall } from '@grpc/grpc-js';
import { contract } from '../../../shared/grpc/contract.js';
import type { Handlers } from '../../../shared/grpc/handlers.js';
import { newId } from '../../../shared/ids.js';
import type { CallParts } from '../discover/call-owner.js';
import { type AnyMethod, methodsOf, passedOn, passToOwner, withBytes } from './pass-through.js';

const methods = methodsOf(contract.ScheduleService.service);

/** ScheduleService with bytes in place of messages. */
export const scheduleProxyDefinition = withBytes(methods);

/** ScheduleService by the owner of the group that a request names, or by any owner. */
export function scheduleProxy(handlers: Handlers, parts: CallParts): Record<string, UntypedHandleCall> {
  return Object.fromEntries(
    Object.entries(methods).map(([name, method]) => {
      const ready = making.has(name) ? withId : same;
      return [
        name,
        handlers.unary<Buffer, Buffer>((bytes, call) =>
          passToOwner(parts, method, passedOn(parts, ready(method, bytes), call)),
        ) as UntypedHandleCall,
      ];
    }),
  );
}

function same(_method: AnyMethod, bytes: Buffer): Buffer {
  return bytes;
}

/** A call that is tried again must not start a second run, or undo a change that came after the first try. */
function withId(method: AnyMethod, bytes: Buffer): Buffer {
  const { instance_id: sent } = method.requestDeserialize(bytes) as { instance_id: string };
  return sent === '' ? Buffer.concat([bytes, idTag, Buffer.from(newId(), 'latin1')]) : bytes;
}

/** Calls that make a run or a change with an id of its own. */
const making: ReadonlySet<string> = new Set(['TriggerSchedule', 'UpdateSchedule', 'BackfillSchedule']);

/** Field 3 of these requests, length-delimited, 36 bytes: appending a field to a message sets it. */
const idTag = Buffer.from([0x1a, 36]);
