import type { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { DisplacementDeps } from './displacement.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { HeldEpoch, OwnerIdentity, QueueStore } from '../../store/queue-store.ts';
import type { LoadedSchedules } from '../../store/schedule-store.ts';

/** A component of the tracker that works on the owned partitions. */
export interface PartitionListener {
  /** Called when the partition was taken and loaded. */
  adopted(partition: number, schedules: LoadedSchedules): void;
  /**
   * Called when partitions have moved to other trackers. `notOwner` returns the error for callers that still ask here.
   */
  dropped?(partitions: readonly number[], notOwner: (nodeGroup: string) => LtsError): void;
}

/** Callbacks for changes of ownership. */
export interface OwnershipEvents extends Required<PartitionListener> {
  /** Called when a higher epoch is stored, although the registry may still name this tracker. */
  fenced(): void;
}

export interface OwnershipDeps extends DisplacementDeps {
  store: QueueStore;
  groups: OwnedGroups;
  identity: Omit<OwnerIdentity, 'nodeId'>;
  /** Returns the address of the partition's owner by the map, or "" if that is nobody or this tracker. */
  ownerOf(partition: number): string;
  /** Resolves when all changes that were begun are in the store. */
  flushed(): Promise<void>;
  /** Resolves when memory has followed every commit that the store has by now. */
  outcomesApplied(): Promise<void>;
  /** Resolves when any rewind of the store before this take is known. */
  checkRewind(taken: readonly HeldEpoch[]): Promise<void>;
  /** Rejects if the store must not be opened, or not yet. */
  beforeOpen?: (() => Promise<void>) | undefined;
  /** Reads the documents of the former owner, since fires obey its skipped times. */
  readCatalog?(): Promise<void>;
  events: OwnershipEvents;
  log: Logger;
}
