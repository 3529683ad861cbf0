import type { Clock, Timer } from '../../../../../shared/time/clock.ts';
import type { PartitionListener } from '../../ownership/ownership-ports.ts';
import type { CommitPipeline } from '../../queue/commit-pipeline.ts';
import type { OwnedGroups } from '../../queue/owned-groups.ts';
import { partPages } from '../../queue/part-pages.ts';
import { jobOfProxy } from '../../queue/proxies.ts';
import { ownsParts } from '../../queue/running-parts.ts';
import type { FreeKey, KeyHold } from '../../../store/key-store.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';
import type { CancelledRunDeps } from '../cancelled-runs.ts';
import { LiveHolds } from './live-holds.ts';
import type { RunParts } from '../run-parts.ts';

export interface KeyHoldDeps extends CancelledRunDeps {
  store: WithStatus<'findInstance' | 'listByIds' | 'listKeyHolds'>;
  groups: Pick<OwnedGroups, 'partitions' | 'isOpen' | 'partitionOf' | 'executions' | 'runningParts'>;
  pipeline: Pick<CommitPipeline, 'add'>;
  runParts: Pick<RunParts, 'cancelled' | 'check'>;
  clock: Clock;
}

/** Interval between checks while a hold remains. A step can end under another tracker, which tells nobody. */
const pollMs = 500;

/**
 * Frees the keys that ended runs hold (`KeyHold`), once no step or part below them lives any more. The store has all
 * facts, so a new owner goes on where the last one stopped. It also cancels what that one has left uncancelled, which
 * might otherwise hold the key for ever.
 */
export class KeyHolds implements PartitionListener {
  /** The holds of runs that have not ended. */
  readonly live: LiveHolds;
  readonly #deps: KeyHoldDeps;
  /** The ids of the steps and parts that were last seen alive, each with the id of the run whose hold waits for it. */
  #awaited = new Map<string, string>();
  /** The id of the run that `#passOnIfLive` is reading, unless the answer is outdated already. */
  #readId: string | undefined;
  #isChecking = false;
  #isCheckDue = false;
  #timer: Timer | undefined;

  constructor(deps: KeyHoldDeps) {
    this.#deps = deps;
    this.live = new LiveHolds(deps.groups, (hold) => void this.#freeLive(hold));
  }

  adopted(partition: number): void {
    this.dropped([partition]);
    this.check();
  }

  dropped(partitions: readonly number[]): void {
    this.live.dropped(partitions);
    if (this.#readId !== undefined) this.#checkAfterRead();
  }

  /** Handles the end of any run. */
  ended(id: string, wasQueued: boolean): void {
    const mayLeaveHold = this.live.ended(id, wasQueued);
    if (mayLeaveHold || (this.#awaited.size > 0 && this.#awaited.has(id))) this.check();
    if (id === this.#readId) this.#checkAfterRead();
  }

  /** Checks all holds of the owned groups. Call this after a commit that may have stored one. */
  check(): void {
    this.#isCheckDue = true;
    if (!this.#isChecking) void this.#checkWhileDue();
  }

  #checkAfterRead(): void {
    this.#readId = undefined;
    this.check();
  }

  async #checkWhileDue(): Promise<void> {
    const { groups, clock, log } = this.#deps;
    this.#isChecking = true;
    this.#timer?.cancel();
    let isLeft = false;
    while (this.#isCheckDue && groups.partitions.size > 0) {
      this.#isCheckDue = false;
      isLeft = await this.#checkAll().catch((error: unknown) => {
        log.warn('store.failed', { operation: 'holds of keys', error });
        return true;
      });
    }
    this.#isChecking = false;
    if (isLeft) this.#timer = clock.after(pollMs, () => this.check(), { unref: true });
  }

  /** Resolves with whether a hold is left. */
  async #checkAll(): Promise<boolean> {
    const { store, groups, runParts, log } = this.#deps;
    const holds = await store.status.listKeyHolds();
    const owned = holds.filter(
      ({ id, nodeGroup }) => groups.partitions.has(groups.partitionOf(nodeGroup)) && !this.live.has(id),
    );
    if (owned.length > 0) await runParts.cancelled;
    const awaitedByRun = new Map(Array.from(this.#awaited, ([id, runId]) => [runId, id]));
    this.#awaited = new Map();
    const freed: Promise<boolean>[] = [];
    let hasFailed = false;
    for (const hold of owned) {
      try {
        const stoppingId = await this.#stillLives(awaitedByRun.get(hold.id));
        if (stoppingId === undefined && (await this.#passOnIfLive(hold))) continue;
        const liveId = stoppingId ?? (await this.findLiveBelow(hold.id));
        if (liveId === undefined) freed.push(this.#free(hold));
        else this.#awaited.set(liveId, hold.id);
      } catch (error) {
        // One hold that cannot be checked must not keep the others.
        if (!hasFailed) log.warn('store.failed', { operation: 'holds of keys', instanceId: hold.id, error });
        hasFailed = true;
      }
    }
    return (await Promise.all(freed)).includes(false) || hasFailed || this.#awaited.size > 0;
  }

  /** Gives a hold to `live` if its run has not ended, such as after a takeover. Resolves with false if it has. */
  async #passOnIfLive(hold: KeyHold): Promise<boolean> {
    const { store, groups, runParts } = this.#deps;
    const { id, nodeGroup } = hold;
    this.#readId = id;
    const isLive = (await store.status.findInstance({ id }))?.endedAt === 0;
    const isCurrent = this.#readId === id;
    this.#readId = undefined;
    const partition = groups.partitionOf(nodeGroup);
    if (isLive && isCurrent && groups.partitions.has(partition)) {
      // `runParts` must know the run, so that a cancelled part of it counts as running until its own parts have stopped.
      void runParts.check({ partition, nodeGroup }, { parent: id });
      this.live.add(hold, { isInherited: true });
    }
    return isLive;
  }

  /** Returns the id if its run is still stopping. This spares the search below a run with many parts. */
  async #stillLives(id: string | undefined): Promise<string | undefined> {
    const run = id === undefined ? undefined : await this.#deps.store.status.findInstance({ id });
    return run?.state === 'CANCELLING' ? id : undefined;
  }

  /** Returns the id of a live step or part below an ended run, at any depth and in any group, and cancels what is left. */
  async findLiveBelow(id: string): Promise<string | undefined> {
    const { store } = this.#deps;
    const run = await store.status.findInstance({ id });
    if (run === undefined) return undefined;
    const job = jobOfProxy(run);
    const elsewhere = job && (await store.status.findInstance({ id: job.id }));
    if (elsewhere !== undefined) return this.#findLiveAmong([elsewhere]);
    for await (const parts of partPages(store, run)) {
      const liveId = await this.#findLiveAmong(parts);
      if (liveId !== undefined) return liveId;
    }
    return undefined;
  }

  async #findLiveAmong(runs: readonly InstanceRow[]): Promise<string | undefined> {
    const live = runs.filter(({ endedAt }) => endedAt === 0);
    const uncancelled = live.filter(({ state }) => state !== 'CANCELLING');
    await Promise.all(uncancelled.map(({ id, nodeGroup }) => this.#deps.cancel({ id, nodeGroup })));
    // Those that were queued may have ended by now, without their own parts.
    for (const { id } of live) if ((await this.#deps.store.status.findInstance({ id }))?.endedAt === 0) return id;
    for (const run of runs) {
      const mayHaveLiveParts = ownsParts({ policy: run }) && run.attempts > 0 && run.state !== 'SUCCEEDED';
      const liveId = mayHaveLiveParts ? await this.findLiveBelow(run.id) : undefined;
      if (liveId !== undefined) return liveId;
    }
    return undefined;
  }

  /** Frees the hold of a live run, unless it has live parts. If the commit fails, a later check finds the hold again. */
  async #freeLive(hold: KeyHold): Promise<void> {
    if (await this.#free({ ...hold, ifOutlivesParts: true })) return;
    this.live.delete(hold.id);
    this.#deps.clock.after(pollMs, () => this.check(), { unref: true });
  }

  /** Resolves with whether the transition is committed. */
  async #free(hold: Omit<FreeKey, 'kind' | 'partition'>): Promise<boolean> {
    const { groups, pipeline } = this.#deps;
    const partition = groups.partitionOf(hold.nodeGroup);
    if (!groups.isOpen(partition)) return false;
    return new Promise((resolve) =>
      pipeline.add({ kind: 'freeKey', partition, ...hold }, (_outcome, error) => resolve(error === undefined)),
    );
  }
}
