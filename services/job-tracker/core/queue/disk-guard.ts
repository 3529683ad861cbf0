import { formatSize } from '../../../../shared/config/kinds.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { StoreHealth } from '../../store/store-health.ts';

/**
 * Refuses new jobs before the disk of the store is full, so that accepted jobs can still run and end. A full disk would
 * also prevent deletes.
 */
export class DiskGuard {
  readonly #reserveBytes: number;
  readonly #log: Logger;
  #lowBytes: number | undefined;

  constructor(reserveBytes: number, log: Logger) {
    this.#reserveBytes = reserveBytes;
    this.#log = log;
  }

  /** Whether new jobs are refused. */
  get isLow(): boolean {
    return this.#lowBytes !== undefined;
  }

  /** Takes the newest free space, and returns whether that changes `isLow`. */
  update({ freeBytes }: StoreHealth): boolean {
    const low = freeBytes !== undefined && freeBytes < this.#reserveBytes;
    const hasChanged = low !== this.isLow;
    if (hasChanged)
      this.#log.warn(low ? 'store.disk_low' : 'store.disk_ok', { freeBytes, reserveBytes: this.#reserveBytes });
    this.#lowBytes = low ? freeBytes : undefined;
    return hasChanged;
  }

  /** Throws DISK_LOW while new jobs are refused. */
  requireRoom(): void {
    if (this.#lowBytes === undefined) return;
    throw new LtsError(
      'DISK_LOW',
      `the disk of the store has ${formatSize(this.#lowBytes)} left, and --disk-reserve keeps ${formatSize(this.#reserveBytes)} free; free disk space, or lower --disk-reserve`,
    );
  }
}
