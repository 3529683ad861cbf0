import type { TrackerHealth__Output } from '../../../../shared/grpc/generated/lts/v1/TrackerHealth.ts';

/** Returns a sentence for each fault of a tracker. */
export function faultsOf(health: TrackerHealth__Output | null | undefined): string[] {
  if (!health) return [];
  const tracker = `tracker ${health.node_id}`;
  return [
    health.store_fault && `${tracker} cannot use the store: ${health.store_fault}`,
    health.registry_fault && `${tracker} does not reach the registry: ${health.registry_fault}`,
    health.address_fault && `nobody reaches ${tracker} at ${health.address_fault}`,
  ].filter((sentence) => sentence !== '');
}
