import type { ChannelInterface } from '@grpc/grpc-js';
import { type Clock, systemClock } from '../time/clock.ts';

/** Host name of the servers in this process. No resolver knows names under .invalid (RFC 6761). */
export const inProcessHost = 'in-process.invalid';

/** A server that clients of this thread reach without a port. */
export interface InProcessPeer {
  readonly clock: Clock;
  createCall: ChannelInterface['createCall'];
}

/** The open servers by address. This file does not load gRPC, because the main thread of a worker needs none. */
export const inProcessPeers = new Map<string, InProcessPeer>();

/** Whether the address names a server of this process, open or not. */
export function isInProcess(address: string): boolean {
  return address.startsWith(`${inProcessHost}:`);
}

/** Returns the clock for a client of these trackers: that of a scheduler in this process, which may be a test's. */
export function clockFor(trackers: readonly string[] | undefined): Clock {
  return inProcessPeers.get(trackers?.[0] ?? '')?.clock ?? systemClock;
}

/** The names of the credentials of this thread's replicas, by the addresses of their trackers. See `nameAccess`. */
export const replicaAccess = new Map<string, string>();

/** Returns the access for a client of these trackers, if the first is that of a replica in this thread. */
export function accessFor(trackers: readonly string[] | undefined): string | undefined {
  return replicaAccess.get(trackers?.[0] ?? '');
}
