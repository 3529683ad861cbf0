import type { Logger } from '../../../../shared/log/logger.ts';
import type { Registry } from '../../../../shared/registry/registry.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { WorkerDirectory } from '../dispatch/worker-directory.ts';
import type { FeedbackDelivery } from '../feedback/feedback-delivery.ts';
import type { UnclaimedFeedback } from '../feedback/unclaimed-feedback.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { DueTimer } from '../queue/due-timer.ts';
import { ExecutingCheck } from './check-executing.ts';
import { GroupCheck } from './check-groups.ts';
import { KeyCheck, type KeyCheckDeps } from './check-keys.ts';
import { TimerCheck } from './check-timer.ts';
import { type PartitionCheck, Reconciliation } from './reconciliation.ts';
import type { Repairs } from './repairs.ts';

/** The components that are checked. */
export interface SelfRepairDeps extends KeyCheckDeps {
  groups: OwnedGroups;
  directory: WorkerDirectory;
  dispatcher: Dispatcher;
  dueTimer: DueTimer;
  checkSchedules: PartitionCheck;
  delivery: FeedbackDelivery;
  unclaimed: UnclaimedFeedback;
  store: QueueStore;
  registry: Registry;
  clock: Clock;
  log: Logger;
}

const feedbackEveryTicks = 10;

/**
 * Finds and repairs differences within this owner, whatever their cause. Each tick does a bounded piece:
 * - Memory against the store: reconciliation.ts, one read of each kind.
 * - Workers against memory: workers are asked again what they have (dispatch/worker-directory.ts).
 * - Skipped results are delivered, and results without a receiver are reported (feedback/unclaimed-feedback.ts).
 * - ZooKeeper nodes of this session that belong to nothing are removed (shared/registry, orphan-sweep.ts).
 * Repairs are counted by kind (repairs.ts). A healthy system has none.
 */
export class SelfRepair {
  readonly #repairs: Repairs;
  readonly #deps: SelfRepairDeps;
  readonly #reconciliation: Reconciliation;
  #ticks = 0;

  constructor(deps: SelfRepairDeps, repairs: Repairs) {
    const { groups, directory, dispatcher, dueTimer, checkSchedules, store, registry, clock, log } = deps;
    this.#deps = deps;
    this.#repairs = repairs;
    const checks = {
      executing: new ExecutingCheck(groups, directory, dispatcher, store, repairs),
      timer: new TimerCheck(groups, dueTimer, store, clock, repairs),
      schedules: checkSchedules,
      groups: new GroupCheck(groups, dispatcher, store, repairs),
      keys: new KeyCheck(deps, repairs),
    };
    this.#reconciliation = new Reconciliation(groups, checks, clock, log);
    registry.onOrphan((path) => repairs.count('ORPHAN_NODE', { path }));
  }

  /** Runs one bounded piece of each check. Call this about every second. */
  tick(): void {
    const { directory, delivery, groups, unclaimed } = this.#deps;
    directory.askAgain();
    void this.#reconciliation.step();
    if (this.#ticks++ % feedbackEveryTicks > 0 || groups.partitions.size === 0) return;
    if (groups.hasChores) void unclaimed.check();
    else unclaimed.forget();
    delivery.findPassedOver((submitNodeGroup, id) =>
      this.#repairs.count('FEEDBACK_REWOUND', { group: submitNodeGroup, instanceId: id }),
    );
  }
}
