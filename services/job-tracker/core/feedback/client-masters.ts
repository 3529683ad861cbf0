import type { Clock } from '../../../../shared/time/clock.ts';
import { GroupMasters, type MemberPort } from '../dispatch/group-masters.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { FeedbackDelivery } from './feedback-delivery.ts';
import type { Receiver } from './receiver.ts';

const receivers: MemberPort<Receiver> = {
  nameOf: ({ clientId }) => clientId,
  newestTime: ({ clientTime }) => clientTime,
  notify: (receiver, master) => receiver.master(master),
  ask: (receiver) => receiver.master({ self: false, node_id: '', token: 0, lease: 0, heard: receiver.clientTime }),
};

/** The masters of JobClient groups. The owner of the partition to which the group's name belongs chooses them. */
export class ClientMasters extends GroupMasters<Receiver> {
  readonly #groups: OwnedGroups;
  readonly #delivery: FeedbackDelivery;

  constructor(groups: OwnedGroups, delivery: FeedbackDelivery, graceMs: number, clock: Clock) {
    super(groups, receivers, graceMs, clock);
    this.#groups = groups;
    this.#delivery = delivery;
  }

  /**
   * Asks receivers again. They connect to every tracker, so they may be here before the partition, and their first
   * claims are outdated.
   */
  override adopted(partition: number): void {
    super.adopted(partition);
    for (const receiver of this.#delivery.receivers()) {
      const { submitNodeGroup } = receiver;
      if (this.#groups.partitionOf(submitNodeGroup) === partition) this.joined(submitNodeGroup, receiver, 0);
    }
  }
}
