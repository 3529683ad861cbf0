import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { KnownEpoch } from '../../../shared/grpc/generated/lts/v1/KnownEpoch.ts';

/**
 * The highest epoch that this process has seen, by store and partition. It only grows and outlives every stream, so a
 * displaced tracker cannot assign work even before it knows that it was displaced.
 */
export class Epochs {
  readonly #epochsByStore = new Map<string, Map<number, { epoch: number; rewoundAt: number }>>();

  /** Raises the remembered epoch. Returns the remembered one if it is higher, or the same from another rewind. */
  raise(storeId: string, partition: number, epoch: number, rewoundAt = 0): number | undefined {
    const partitions = this.#epochsByStore.getOrInsertComputed(storeId, () => new Map());
    const remembered = partitions.get(partition);
    if (remembered === undefined || epoch > remembered.epoch) partitions.set(partition, { epoch, rewoundAt });
    else if (epoch < remembered.epoch || rewoundAt !== remembered.rewoundAt) return remembered.epoch;
    return undefined;
  }

  /** Whether exactly this epoch was seen before. */
  knows(storeId: string, partition: number, epoch: number): boolean {
    return this.#epochsByStore.get(storeId)?.get(partition)?.epoch === epoch;
  }

  all(): KnownEpoch[] {
    return [...this.#epochsByStore].flatMap(([store_id, partitions]) =>
      Array.from(partitions, ([partition, { epoch, rewoundAt }]) => ({
        store_id,
        partition,
        epoch,
        rewound_at: rewoundAt,
      })),
    );
  }
}

/** Creates the error for a message from a displaced owner. */
export function staleEpoch(partition: number, epoch: number, remembered: number): LtsError {
  return new LtsError(
    'STALE_EPOCH',
    epoch === remembered
      ? `epoch ${epoch} of partition ${partition} was used before the store went back in time`
      : `epoch ${epoch} of partition ${partition} is below ${remembered}, the epoch of a later owner`,
  );
}
