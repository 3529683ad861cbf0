import { LtsError } from '../../../shared/errors/lts-error.js';

/**
 * The highest epoch that this process has seen, by store and partition. It only grows and outlives every stream, so a
 * displaced tracker cannot assign work even before it knows that it was displaced.
 */
export class Epochs {
  readonly #epochsByStore = new Map<string, Map<number, number>>();

  /** Raises the remembered epoch. Returns the remembered one if it is higher. */
  raise(storeId: string, partition: number, epoch: number): number | undefined {
    let partitions = this.#epochsByStore.get(storeId);
    if (partitions === undefined) {
      partitions = new Map();
      this.#epochsByStore.set(storeId, partitions);
    }
    const remembered = partitions.get(partition) ?? 0;
    if (epoch < remembered) return remembered;
    partitions.set(partition, epoch);
    return undefined;
  }

  /** Whether exactly this epoch was seen before. */
  knows(storeId: string, partition: number, epoch: number): boolean {
    return this.#epochsByStore.get(storeId)?.get(partition) === epoch;
  }
}

/** Creates the error for a message from a displaced owner. */
export function staleEpoch(partition: number, epoch: number, remembered: number): LtsError {
  return new LtsError(
    'STALE_EPOCH',
    `epoch ${epoch} of partition ${partition} is below ${remembered}, the epoch of a later owner`,
  );
}
