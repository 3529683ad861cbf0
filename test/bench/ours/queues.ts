import { openClient } from '../../../shared/grpc/channel.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type { Queue__Output } from '../../../shared/grpc/generated/lts/v1/Queue.ts';
import { systemClock } from '../../../shared/time/clock.ts';

type Admin = InstanceType<typeof contract.AdminService>;

/** Reads the queues of all trackers. */
export class Queues {
  readonly #admins: Admin[];

  constructor(trackers: readonly string[], access?: string) {
    this.#admins = trackers.map((tracker) => openClient(contract.AdminService, tracker, access));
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
    const of = (admin: Admin): Promise<Queue__Output[]> =>
      new Promise((resolve, reject) => {
        admin.ListQueues({}, (error, answer) => (error === null ? resolve(answer?.queues ?? []) : reject(error)));
      });
    return (await Promise.all(this.#admins.map(of))).flat();
  }
}
