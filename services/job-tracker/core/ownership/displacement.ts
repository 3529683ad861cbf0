import type { Clock } from '../../../../shared/time/clock.ts';

/** The facts that decide whether a holder may be displaced. */
export interface DisplacementDeps {
  /** Whether the registry shows this incarnation of a tracker. */
  isLive(incarnation: string): boolean;
  /** Whether the registry answers. Without it nobody is displaced. */
  reachesRegistry(): boolean;
  /** Time to wait for a live holder before displacing it, in milliseconds. It is the registry's session timeout. */
  displaceAfterMs: number;
  clock: Clock;
}

/** Decides how long a tracker waits for the previous holders of its assigned partitions. */
export class Displacement {
  readonly #ports: DisplacementDeps;
  /** Time since which another live tracker holds each partition, in monotonic milliseconds. */
  readonly #waitingSince = new Map<number, number>();

  constructor(ports: DisplacementDeps) {
    this.#ports = ports;
  }

  /** Whether the partition can be taken now from the process that the store names as its holder. */
  mayTake(partition: number, holder: string): boolean {
    if (!this.#ports.reachesRegistry()) return false;
    if (!this.#ports.isLive(holder)) return true;
    const now = this.#ports.clock.monotonic();
    const since = this.#waitingSince.getOrInsert(partition, now);
    return now - since >= this.#ports.displaceAfterMs;
  }

  /** Ends the wait for a partition that was taken, or is no longer wanted. */
  over(partition: number): void {
    this.#waitingSince.delete(partition);
  }
}
