import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { GroupQueue, OwnedGroups } from '../queue/owned-groups.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { Repairs } from './repairs.ts';
import { RepeatedFindings } from './repeated-findings.ts';

/**
 * Maximum count that is checked. Larger ones would read too much of the store at once; a takeover counts them again.
 */
const maxCountedRows = 20_000;

/** Compares the counts and ready rows of groups between store and memory, one group per step. */
export class GroupCheck {
  readonly #groups: OwnedGroups;
  readonly #dispatcher: Dispatcher;
  readonly #store: Pick<QueueStore, 'recount'>;
  readonly #repairs: Repairs;
  readonly #findings = new RepeatedFindings();

  constructor(groups: OwnedGroups, dispatcher: Dispatcher, store: Pick<QueueStore, 'recount'>, repairs: Repairs) {
    this.#groups = groups;
    this.#dispatcher = dispatcher;
    this.#store = store;
    this.#repairs = repairs;
  }

  /** Checks the group, and returns true when it is complete. */
  async check(group: GroupQueue): Promise<boolean> {
    const { name } = group;
    const counts = await this.#store.recount(name, maxCountedRows);
    if (this.#groups.groups.get(name) !== group) {
      this.#findings.clear();
      return true;
    }
    const waiting = (counts.waiting ?? group.waiting) - group.waiting;
    const ready = (counts.ready ?? group.readyCount) - group.readyCount;
    if (waiting !== 0) {
      this.#findings.add(`waiting ${waiting}`, () => {
        group.waiting += waiting;
        this.#repairs.count('WAITING_COUNT', { group: name, by: waiting });
      });
    }
    if (ready !== 0) {
      this.#findings.add(`ready ${ready}`, () => {
        group.readyCount += ready;
        this.#repairs.count('READY_COUNT', { group: name, by: ready });
        this.#readAgain(group);
      });
    }
    this.#checkMemory(group);
    return !this.#findings.repair();
  }

  #checkMemory(group: GroupQueue): void {
    const { name, ready, gate } = group;
    let executing = 0;
    for (const { nodeGroup } of this.#groups.executions.values()) if (nodeGroup === name) executing++;
    const more = executing - group.executing;
    if (more !== 0) {
      this.#findings.add(`executing ${more}`, () => {
        group.executing += more;
        this.#repairs.count('EXECUTING_COUNT', { group: name, by: more });
        this.#dispatcher.dispatch(group);
      });
    }
    // Pending starts have left the set but still count as ready. Direct starts were never in it.
    const missing = group.readyCount - ready.size - ready.aside.size - ready.parked.size - gate.starting;
    if (!ready.whole || group.refilling || missing <= 0 || this.#groups.hasHalted(name)) return;
    this.#findings.add(`missing ${missing}`, () => {
      this.#repairs.count('READY_ROWS', { group: name, missing });
      this.#readAgain(group);
    });
  }

  #readAgain(group: GroupQueue): void {
    group.ready.reset();
    this.#dispatcher.dispatch(group);
  }
}
