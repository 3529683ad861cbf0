import type { LtsError } from '../../../shared/errors/lts-error.js';
import type { Logger } from '../../../shared/log/logger.js';
import type { DisplacementPorts } from './displacement.js';
import type { OwnedGroups } from '../queue/owned-groups.js';
import type { OwnerIdentity, QueueStore } from '../store/queue-store.js';
import type { LoadedSchedules } from '../store/schedule-store.js';

/** A part of the tracker that works on the partitions it owns. */
export interface PartitionListener {
  /** The partition was taken and loaded. Its work continues here. */
  adopted(partition: number, schedules: LoadedSchedules): void;
  /** These partitions belong to other trackers. `notOwner` returns the error for those who still ask here. */
  dropped?(partitions: readonly number[], notOwner: (nodeGroup: string) => LtsError): void;
}

/** What follows from ownership. */
export interface OwnershipEvents extends Required<PartitionListener> {
  /** A higher epoch is stored although the registry may still name this tracker. */
  fenced(): void;
}

/** What ownership stands on. */
export interface OwnershipParts extends DisplacementPorts {
  store: QueueStore;
  groups: OwnedGroups;
  identity: Omit<OwnerIdentity, 'nodeId'>;
  /** host:port of the partition's owner by the map; "" when that is nobody, or this tracker. */
  ownerOf(partition: number): string;
  /** Resolves when all changes that were begun are in the store. */
  flushed(): Promise<void>;
  /** Resolves when memory has followed every commit that the store has by now. */
  outcomesApplied(): Promise<void>;
  events: OwnershipEvents;
  log: Logger;
}
