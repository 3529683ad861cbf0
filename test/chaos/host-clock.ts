import { systemClock } from '../../shared/time/clock.ts';

/**
 * Time of the kernel's monotonic clock in milliseconds. All processes of this host share it and no fault changes it,
 * while the wall clock of a process may be wrong on purpose.
 */
export function hostMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

/** Difference between the wall time and `hostMs()`. For processes whose wall clock is right. */
export function wallOffsetMs(): number {
  return Math.round(systemClock.now() - hostMs());
}
