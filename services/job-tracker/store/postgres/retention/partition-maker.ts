import type { Clock } from '../../../../../shared/time/clock.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { type RetentionLimits, makeTimePartitions, readSizes } from './time-partitions.ts';

/**
 * Maximum time between two creations of time partitions. With a limit by size they are more frequent, since the pace
 * may change.
 */
const maxIntervalMs = 10 * 60_000;
const maxIntervalWithLimitMs = 60_000;

/** Creates the time partitions of the histories before jobs arrive for them. */
export class PartitionMaker {
  /** Whether time partitions may be neither created nor dropped. */
  readonly isSchemaFixed: boolean;
  readonly #background: RunStatement;
  readonly #clock: Clock;
  readonly #keeps: RetentionLimits;
  #nextAt = -Infinity;
  /** Size of all time partitions at the last check. */
  #seen: { bytes: number; at: number } | undefined;

  constructor(background: RunStatement, clock: Clock, keeps: RetentionLimits, isSchemaFixed = false) {
    this.isSchemaFixed = isSchemaFixed;
    this.#background = background;
    this.#clock = clock;
    this.#keeps = keeps;
  }

  /** Called every few seconds by the tracker that does the retention. */
  async ahead(): Promise<void> {
    if (this.isSchemaFixed || this.#clock.monotonic() < this.#nextAt) return;
    const hasLimit = this.#keeps.maxBytes !== undefined;
    const length = await makeTimePartitions(this.#background, this.#keeps, hasLimit ? await this.#growth() : 0);
    const max = hasLimit ? maxIntervalWithLimitMs : maxIntervalMs;
    this.#nextAt = this.#clock.monotonic() + Math.min(max, length);
  }

  /** Bytes per millisecond since the last check. The average of a long time partition would hide a sudden rise. */
  async #growth(): Promise<number> {
    const sizes = await readSizes(this.#background);
    const now = { bytes: sizes.reduce((sum, { bytes }) => sum + bytes, 0), at: this.#clock.monotonic() };
    const before = this.#seen ?? now;
    this.#seen = now;
    return now.at > before.at ? Math.max(0, now.bytes - before.bytes) / (now.at - before.at) : 0;
  }
}
