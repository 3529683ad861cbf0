import type { Subscription } from '../../../shared/registry/registry.ts';

/** Routing table for calls. ClusterWatcher implements it. */
export interface Router {
  /** host:port of all trackers that may be tried, best first. */
  readonly trackers: readonly string[];
  /** host:port of the live trackers, as far as known. Results come from each of them. */
  readonly live: readonly string[];
  /** Whether a tracker is known to answer right now. */
  readonly connected: boolean;
  /** Version of the newest map. 0 before the first. */
  readonly mapVersion: number;
  /** Advice for the error when an address does not answer. Default: the advice for JobTrackers. */
  readonly advice?: string;
  /** Whether all calls go to a gateway. */
  readonly isGateway?: boolean;
  ownerOf(nodeGroup: string): string | undefined;
  recordOwner(nodeGroup: string, address: string): void;
  recordUnreachable(address: string): void;
  onChange(listener: () => void): Subscription;
  close(): void;
}

/** Creates a router that sends all calls to one gateway, which finds the owners itself. */
export function gatewayRouter(address: string): Router {
  return {
    trackers: [address],
    live: [address],
    connected: false,
    mapVersion: 0,
    isGateway: true,
    advice: 'start a gateway there, or check the option gateway',
    ownerOf: () => address,
    recordOwner: () => undefined,
    recordUnreachable: () => undefined,
    onChange: () => ({ close: () => undefined }),
    close: () => undefined,
  };
}
