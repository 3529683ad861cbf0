import type { Queue__Output } from '../../../shared/grpc/generated/lts/v1/Queue.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Admin } from '../../harness/cluster/admin.ts';

/** Reads the queues of all trackers, also those of an older release. */
export class Queues {
  readonly #admins: Admin[];

  constructor(trackers: readonly string[], access?: string) {
    this.#admins = trackers.map((tracker) => new Admin(tracker, 60_000, access));
  }

  /**
   * Resolves when the queues are empty but for `parked` runs. A run leaves its queue with the commit of its result, whose ack is on its way
   * then.
   */
  async empty(parked = 0): Promise<void> {
    while ((await this.count('waiting', 'ready', 'executing')) > parked) await systemClock.sleep(1);
  }

  /** Counts the runs of all queues in these states. */
  async count(...states: ('waiting' | 'ready' | 'executing')[]): Promise<number> {
    return (await this.#all()).flatMap((queue) => states.map((state) => queue[state])).reduce((a, b) => a + b, 0);
  }

  close(): void {
    for (const admin of this.#admins) admin.close();
  }

  async #all(): Promise<Queue__Output[]> {
    return (await Promise.all(this.#admins.map((admin) => admin.queues()))).flat();
  }
}
