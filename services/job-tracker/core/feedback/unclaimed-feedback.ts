import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { FeedbackDelivery } from './feedback-delivery.ts';

/** Time without a receiver after which a group is reported, in milliseconds. */
const toleratedMs = 300_000;

/** Results of a group without a receiver. */
export interface Unclaimed {
  submitNodeGroup: string;
  /** Owed results, without dead ones. */
  owed: number;
  /** Wall time in milliseconds since 1970 UTC. */
  since: number;
}

/**
 * Detects groups that are owed results and have no receiver. Each is logged once after five minutes, and again only
 * after a receiver was connected in between.
 */
export class UnclaimedFeedback {
  readonly #store: WithStatus<'countFeedback'>;
  readonly #delivery: Pick<FeedbackDelivery, 'hasReceiver'>;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #groups = new Map<string, Unclaimed & { begunAt: number; logged: boolean }>();
  #checking = false;

  constructor(
    store: WithStatus<'countFeedback'>,
    delivery: Pick<FeedbackDelivery, 'hasReceiver'>,
    clock: Clock,
    log: Logger,
  ) {
    this.#store = store;
    this.#delivery = delivery;
    this.#clock = clock;
    this.#log = log;
  }

  /** The groups that were reported. */
  all(): Unclaimed[] {
    return [...this.#groups.values()]
      .filter(({ logged }) => logged)
      .map(({ submitNodeGroup, owed, since }) => ({ submitNodeGroup, owed, since }));
  }

  /** Checks all groups for unclaimed results. Call this every few seconds. Never rejects. */
  async check(): Promise<void> {
    if (this.#checking) return;
    this.#checking = true;
    try {
      this.#track(await this.#store.status.countFeedback());
    } catch (error) {
      this.#log.warn('store.failed', { operation: 'countFeedback', error });
    } finally {
      this.#checking = false;
    }
  }

  /** Forgets all groups, when another tracker takes over this check. */
  forget(): void {
    this.#groups.clear();
  }

  #track(counts: readonly { submitNodeGroup: string; owed: number; dead: number }[]): void {
    const now = this.#clock.monotonic();
    const owed = new Map(
      counts
        .filter((each) => each.owed > each.dead && !this.#delivery.hasReceiver(each.submitNodeGroup))
        .map((each) => [each.submitNodeGroup, each.owed - each.dead]),
    );
    for (const group of this.#groups.keys()) if (!owed.has(group)) this.#groups.delete(group);
    for (const [submitNodeGroup, count] of owed) {
      const known = this.#groups.getOrInsertComputed(submitNodeGroup, () => ({
        submitNodeGroup,
        owed: count,
        since: this.#clock.now(),
        begunAt: now,
        logged: false,
      }));
      // A receiver that polls is not connected.
      if (count < known.owed && !known.logged) known.begunAt = now;
      known.owed = count;
      if (known.logged || now - known.begunAt < toleratedMs) continue;
      known.logged = true;
      this.#log.warn('feedback.unclaimed', { group: submitNodeGroup, owed: count, since: known.since });
    }
  }
}
