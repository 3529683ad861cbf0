import { messageOf } from '../../../../shared/errors/lts-error.ts';
import type { KnownEpoch__Output } from '../../../../shared/grpc/generated/lts/v1/KnownEpoch.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { CatalogRow } from '../../store/catalog/catalog-store.ts';
import type { HeldEpoch, QueueStore } from '../../store/queue-store.ts';
import {
  afterRewind,
  type Discontinuity,
  epochSteps,
  nextRevision,
  rewindEntry,
  type RewindEvent,
  type RewindRecord,
  rewindRecordOf,
} from '../../store/rewinds.ts';

export interface RewindWatchDeps {
  store: Pick<QueueStore, 'catalog' | 'continuity' | 'owners' | 'fenced' | 'raiseEpochs'>;
  groups: Pick<OwnedGroups, 'partitions' | 'partitionOf' | 'rewind'>;
  incarnation: string;
  storeId(): string;
  /** Called when all memory of the store must be dropped, and the partitions taken again. */
  onRewind(): void;
  clock: Clock;
  log: Logger;
}

/** Limits within which the epochs that workers remember can enlarge the step of a rewind. */
const maxClaimedStep = 5 * epochSteps.restore;
const claimsForMs = 86_400_000;

/**
 * Notices that the store has gone back in time, by a restore or by a failover to a replica that lagged.
 *
 * A store that can do so while it is open refuses each commit, take and probe if it has moved to another server, or lacks
 * the last write that it confirmed to the process. Every tracker probes once a second, and after each take. One whose
 * probe is refused stores a record and raises all epochs in the same step, which fences everything that any tracker has
 * prepared from its old memory. `lts store adopt` does the same. A tracker that sees a new record drops its memory.
 *
 * A move alone is no loss. A loss is certain if a tracker misses its write. It is unlikely if every owner had stopped
 * cleanly: the store then lacks commits only if it has missed a later start too. It is likely after a dump, or if
 * a partition is taken from a holder that has not found its own, such as one that died with the server. With synchronous
 * replication, one holder that finds its write is enough; without any, that may have been turned off. Attempts from
 * before a loss are in doubt: one that its worker does not list may have run, so it is never sent again.
 *
 * The step of the epochs can be too small if the store has also lost an earlier rewind. Workers then name the epoch
 * that they remember. That raises the epochs only within the limits above, so a worker cannot use up their range.
 */
export class RewindWatch {
  readonly #deps: RewindWatchDeps;
  readonly #throttle: LogThrottle;
  #known: RewindRecord | undefined;
  /** Highest epoch under which this tracker has worked. */
  #highestEpoch = 0;
  #lastCheck: Promise<unknown> = Promise.resolve();
  #isRaising = false;
  /** Time of the last probe that passed. */
  #passedAt = 0;

  constructor(deps: RewindWatchDeps) {
    this.#deps = deps;
    this.#throttle = new LogThrottle(deps.clock);
  }

  /** Resolves when any rewind before the call is recorded and announced. Rejects if the store fails. */
  check(taken: readonly HeldEpoch[] = []): Promise<void> {
    const checked = this.#lastCheck.then(async () => {
      await this.#check(taken);
      for (const { epoch } of taken) this.#highestEpoch = Math.max(this.#highestEpoch, epoch);
    });
    this.#lastCheck = checked.catch(() => undefined);
    return checked;
  }

  /** Takes the epochs that a worker remembers. Returns the one for which it will refuse this owner, or 0. */
  claimed(nodeGroup: string, epochs: readonly KnownEpoch__Output[]): number {
    const { groups, clock, log } = this.#deps;
    const owned = groups.partitions.get(groups.partitionOf(nodeGroup));
    const claim = epochs.find((each) => each.store_id === this.#deps.storeId() && each.partition === owned?.partition);
    if (owned === undefined || claim === undefined || claim.epoch < owned.epoch) return 0;
    const { noticedAt, doubtedBelow, epoch } = groups.rewind;
    if (claim.epoch === owned.epoch && claim.rewound_at === noticedAt) return 0;
    const isRecent = epoch > 0 && doubtedBelow === epoch && clock.now() - noticedAt < claimsForMs;
    if (isRecent && claim.epoch <= epoch + maxClaimedStep && !this.#isRaising) {
      this.#isRaising = true;
      void this.#raise({ partition: owned.partition, epoch: owned.epoch }, claim.epoch + epochSteps.failover)
        .catch((error: unknown) => {
          if (this.#throttle.shouldLog(messageOf(error))) log.warn('store.failed', { operation: 'raiseEpochs', error });
        })
        .finally(() => (this.#isRaising = false));
    }
    return claim.epoch;
  }

  async #raise(held: HeldEpoch, epoch: number): Promise<void> {
    const { store, log } = this.#deps;
    // The worker may simply have met a later owner.
    if ((await store.fenced([held])).length > 0) return;
    await store.raiseEpochs(epoch);
    log.warn('store.rewound', { epoch, why: 'a worker remembers an epoch that the store has lost' });
    this.#deps.onRewind();
  }

  async #check(taken: readonly HeldEpoch[]): Promise<void> {
    const { store } = this.#deps;
    for (;;) {
      // The record is read first, so that a write fails if another tracker has recorded what the probe finds.
      const row = await store.catalog.findEntry(rewindEntry.kind, rewindEntry.name);
      const found = await store.continuity?.probe();
      if (found === undefined) {
        this.#passedAt = this.#deps.clock.now();
        const next = this.#confirmed(row, taken);
        if (next === undefined) return this.#follow(rewindRecordOf(row));
        await store.catalog.putEntry(next, null);
        continue;
      }
      const event = await this.#eventOf(found, rewindRecordOf(row));
      const next = afterRewind(row, event);
      this.#known ??= rewindRecordOf(row);
      if (await store.continuity?.accept(next, event.epoch)) this.#follow(rewindRecordOf(next));
    }
  }

  /** Returns the next revision of the record after a probe has passed, or undefined if it stays. */
  #confirmed(row: CatalogRow | undefined, taken: readonly HeldEpoch[]): CatalogRow | undefined {
    const record = rewindRecordOf(row);
    const { unconfirmed = [], noticedAt, lastCommitAt, epoch } = record;
    const isHolder = unconfirmed.includes(this.#deps.incarnation);
    const others =
      isHolder && record.wasSafe ? [] : unconfirmed.map((holder) => (holder === this.#deps.incarnation ? '' : holder));
    if (taken.some(({ partition }) => others[partition]))
      return afterRewind(row, { noticedAt, lastCommitAt, epoch, loss: 'likely' });
    return isHolder ? nextRevision(row, { ...record, unconfirmed: others }) : undefined;
  }

  async #eventOf(found: Discontinuity, stored: RewindRecord): Promise<RewindEvent> {
    const { store, clock } = this.#deps;
    // Another process has recorded this rewind, and its writes now hide the last surviving one.
    const isRecorded = !found.hasMoved && stored.noticedAt > (this.#known?.noticedAt ?? 0);
    const { noticedAt, lastCommitAt } = isRecorded ? stored : { ...found, noticedAt: clock.now() };
    const owners = await store.owners();
    const raised = Math.max(this.#highestEpoch, ...owners.map(({ epoch }) => epoch)) + epochSteps.failover;
    const event = {
      noticedAt,
      lastCommitAt,
      epoch: isRecorded && stored.epoch > this.#highestEpoch ? stored.epoch : raised,
    };
    if (found.ownWrite === 'lost')
      return { ...event, loss: 'certain', lostUntil: this.#passedAt > noticedAt ? clock.now() : 0 };
    if (found.isRestored) return { ...event, loss: 'likely' };
    const { wasSafe, ownWrite } = found;
    if (wasSafe && ownWrite === 'kept') return { ...event, loss: 'none' };
    const unconfirmed = owners.map(({ incarnation }) => incarnation);
    if (ownWrite === 'none' && !unconfirmed.some(Boolean)) return { ...event, loss: 'unlikely' };
    return { ...event, loss: 'none', unconfirmed, wasSafe };
  }

  #follow(record: RewindRecord): void {
    const before = this.#known ?? record;
    this.#known = this.#deps.groups.rewind = record;
    const { noticedAt, lastCommitAt, epoch, doubtedBelow } = record;
    if (noticedAt === before.noticedAt && epoch === before.epoch && doubtedBelow === before.doubtedBelow) return;
    const inDoubt = doubtedBelow === epoch;
    this.#deps.log[inDoubt ? 'warn' : 'info']('store.rewound', { lastCommitAt, epoch, inDoubt });
    this.#deps.onRewind();
  }
}
