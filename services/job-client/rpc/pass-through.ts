import type { Client, ClientUnaryCall, Metadata, MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import { passCaller } from '../../../shared/access/passed-caller.js';
import type { IncomingCall } from '../../../shared/grpc/handlers.js';
import { type CallParts, callOwner, type UnaryCall } from '../discover/call-owner.js';

/*
 * Calls that the gateway passes on as bytes: requests are only read for where they go, answers not at all.
 */

export type AnyMethod = MethodDefinition<object, object>;

/** A call that is passed on: the bytes of its request, and its metadata, such as a token or the id of a trace. */
export interface PassedCall {
  readonly bytes: Buffer;
  readonly metadata: Metadata;
}

const timeoutMs = 5_000;
/** Maximum of GetInstanceRequest.wait. */
const maxWaitMs = 10_000;
/** These describe the connection of the caller, not its call. */
const ofConnection = /^(:|grpc-|(host|te|content-type|content-length|connection|user-agent)$)/;
const same = (bytes: Buffer): Buffer => bytes;

/**
 * Returns the metadata with which a call is passed on, with the caller's name.
 *
 * @param hasToken whether the gateway calls with a token of its own. It has then checked that of its caller
 */
export function passedMetadata(call: IncomingCall, hasToken: boolean): Metadata {
  const metadata = call.metadata.clone();
  for (const name of Object.keys(metadata.getMap())) if (ofConnection.test(name)) metadata.remove(name);
  if (hasToken) metadata.remove('authorization');
  passCaller(metadata, call);
  return metadata;
}

/** A call of the gateway's caller as it is passed on. */
export function passedOn(parts: CallParts, bytes: Buffer, call: IncomingCall): PassedCall {
  return { bytes, metadata: passedMetadata(call, parts.clients.hasToken) };
}

/** The methods of a service, by name. */
export function methodsOf(service: object): Record<string, AnyMethod> {
  return service as Record<string, AnyMethod>;
}

/** The service with bytes in place of messages. */
export function withBytes(methods: Record<string, AnyMethod>): ServiceDefinition {
  const passing = {
    requestDeserialize: same,
    requestSerialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  };
  return Object.fromEntries(
    Object.entries(methods).map(([name, method]) => [name, { ...method, ...passing }]),
  ) as unknown as ServiceDefinition;
}

/** The same call with this method at a tracker. `isHeld`: the tracker holds its answer back. */
export function callWith(method: AnyMethod, { bytes, metadata }: PassedCall, isHeld = false): UnaryCall<Buffer> {
  return (clients, options, answer) => {
    const start = (client: Client): ClientUnaryCall =>
      client.makeUnaryRequest(method.path, same, same, bytes, metadata.clone(), options, answer);
    // Any client of a connection will do, since the path names the service.
    return isHeld ? clients.waits.call(start) : start(clients.admin);
  };
}

/** Calls the owner of the requested group, or any owner if the request names none. */
export function passToOwner(parts: CallParts, method: AnyMethod, call: PassedCall): Promise<Buffer> {
  const request = method.requestDeserialize(call.bytes) as { node_group?: string; wait?: number };
  // The tracker refuses a wait outside these bounds.
  const heldMs = Math.min(Math.max(request.wait ?? 0, 0), maxWaitMs);
  return callOwner(parts, request.node_group ?? '', timeoutMs, callWith(method, call, heldMs > 0), heldMs);
}
