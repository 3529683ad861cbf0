import { writeFileSync } from 'node:fs';
import { findPart, systemPart } from './system-parts.ts';

/** Whether this machine can set the wall clocks of single processes. */
export const clocksCanBeSet = findPart('faketime') !== undefined;

/**
 * A wall clock for some processes, which differs from the true one and can be set while they run. Their monotonic clock
 * is not changed.
 */
export class WallClock {
  readonly #library = systemPart('faketime');
  readonly #file: string;

  /** @param file stores the offset */
  constructor(file: string, offsetMs: number) {
    this.#file = file;
    this.set(offsetMs);
  }

  /** Sets the difference to the true time, which applies within a second. */
  set(offsetMs: number): void {
    writeFileSync(this.#file, `${offsetMs < 0 ? '' : '+'}${offsetMs / 1_000}`);
  }

  /** The environment of processes that have this clock. */
  get env(): Record<string, string> {
    return {
      LD_PRELOAD: this.#library,
      FAKETIME_TIMESTAMP_FILE: this.#file,
      FAKETIME_CACHE_DURATION: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
    };
  }
}
