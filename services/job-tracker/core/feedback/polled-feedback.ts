import { toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { ReceivedOf } from '../../../../shared/grpc/methods.ts';
import { whole } from '../../../../shared/job/field-checks.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { FeedbackRow } from '../../store/log-and-feedback-rows.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import { ackFeedback } from './ack-feedback.ts';
import { maxFailures } from './feedback-delivery.ts';

export interface PollDeps {
  store: QueueStore;
  ownership: Ownership;
  groups: Pick<OwnedGroups, 'total'>;
  clock: Clock;
}

const [defaultLeaseMs, maxLeaseMs] = [30_000, 300_000];

/**
 * Gives results to receivers that poll. A lease is stored as a failed delivery that is due again at its end. The owner of
 * the submit group serves its polls one after the other, with the results of all partitions.
 */
export class PolledFeedback {
  readonly #deps: PollDeps;
  readonly #lastPolls = new Map<string, Promise<unknown>>();

  constructor(deps: PollDeps) {
    this.#deps = deps;
  }

  async take(request: ReceivedOf<'FeedbackService/TakeFeedback'>): Promise<FeedbackRow | undefined> {
    const { submit_node_group: group, feedback_id: id, lease } = request;
    groupCheck(group, 'submit_node_group');
    whole(0, maxLeaseMs, ' (milliseconds)')(lease, 'lease');
    this.#deps.ownership.require(group);
    if (id !== '')
      await ackFeedback(this.#deps, request).catch((error: unknown) => {
        if (toLtsError(error).reason !== 'NOT_FOUND') throw error;
      });
    if (lease === 0 && id !== '') return undefined;
    const poll = Promise.allSettled([this.#lastPolls.get(group)]).then(() =>
      this.#lease(group, lease || defaultLeaseMs),
    );
    this.#lastPolls.set(group, poll);
    return poll.finally(() => this.#lastPolls.get(group) === poll && this.#lastPolls.delete(group));
  }

  async #lease(group: string, leaseMs: number): Promise<FeedbackRow | undefined> {
    const { store, groups, clock } = this.#deps;
    const partitions = Array.from({ length: groups.total }, (_, partition) => partition);
    const [row] = await store.readFeedback(group, partitions, 0, clock.now(), 1);
    if (row === undefined) return undefined;
    const nextAt = clock.now() + Math.min(leaseMs * 2 ** row.deliveries, maxLeaseMs);
    const dead = row.deliveries + 1 >= maxFailures;
    await store.settleFeedback({
      taken: [],
      failed: [{ id: row.id, nextAt, dead, message: 'taken, and not acknowledged' }],
    });
    return row;
  }
}
