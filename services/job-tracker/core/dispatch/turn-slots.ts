import type { Execution, GroupQueue, OwnedGroups } from '../queue/owned-groups.ts';
import type { TurnReservation } from '../queue/follow-commits.ts';
import { ruleFor } from '../../store/run-marks.ts';
import type { Dispatcher } from './dispatcher.ts';

/**
 * Reserves slots for the runs that the turns of keys will release. Those are only known to the store, so each slot is for
 * a run like one that ends in the same commit. The store gives it to no run of another type or policy.
 */
export class TurnSlots {
  readonly #groups: OwnedGroups;
  readonly #dispatcher: Pick<Dispatcher, 'reserveForTurn'>;
  readonly #ending = new WeakMap<GroupQueue, Execution[]>();

  constructor(groups: OwnedGroups, dispatcher: Pick<Dispatcher, 'reserveForTurn'>) {
    this.#groups = groups;
    this.#dispatcher = dispatcher;
  }

  /** Notes an attempt whose end goes into the next commit. */
  ending(execution: Execution): void {
    const { policy } = execution;
    // The dispatcher checks more before such runs start.
    if (policy.limitKey === undefined || (policy.parent ?? policy.startWithinMs ?? ruleFor(policy)) !== undefined)
      return;
    const group = this.#groups.groups.get(execution.nodeGroup);
    if (group !== undefined && group.heldByKey > 0) this.#ending.getOrInsert(group, []).push(execution);
  }

  /** Returns the slots for the commit that is being sent. */
  take(group: GroupQueue): TurnReservation[] {
    const ending = this.#ending.get(group) ?? [];
    this.#ending.delete(group);
    return ending.flatMap(({ type, policy }) => {
      const reservation = this.#dispatcher.reserveForTurn(group, { id: '', type, policy });
      return reservation === undefined ? [] : [{ group, type, reservation }];
    });
  }
}
