import type { Logger } from '../../../shared/log/logger.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { PartitionListener } from '../lead/ownership-ports.js';
import type { OwnedGroups } from '../queue/owned-groups.js';
import { jobOfProxy } from '../queue/proxies.js';
import { mainKeyOf } from '../store/key-store.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import type { RunParts } from './run-parts.js';

type RunName = Pick<InstanceRow, 'id' | 'nodeGroup'>;

export interface CancelledRunDeps {
  store: WithStatus<'findInstance'>;
  groups: Pick<OwnedGroups, 'executions' | 'runningParts' | 'isOpen' | 'partitionOf'>;
  runParts: Pick<RunParts, 'cancelled'>;
  /** Cancels a job of any group. */
  cancel: (job: RunName) => Promise<void>;
  clock: Clock;
  log: Logger;
}

const pollMs = 500;

/**
 * Does for a run that is cancelled between two workers what its worker would do: cancels its job in another group, and
 * keeps its key until its work has stopped. That is only in memory. The next owner finds the run again by its parts on
 * workers, but not by a job in another group: that one is cancelled before its next attempt (`dispatch/task-signals.ts`).
 */
export class CancelledRuns implements PartitionListener {
  readonly #deps: CancelledRunDeps;
  /** The ends of the holds by group and key. The empty key stands for runs that are still being read. */
  readonly #holds = new Map<string, Promise<unknown>>();

  constructor(deps: CancelledRunDeps) {
    this.#deps = deps;
  }

  /** @param hasEnded false if the run is on a worker, and so still has its key */
  add({ id, nodeGroup }: RunName, hasEnded: boolean): void {
    const { store, cancel } = this.#deps;
    this.#hold(`${nodeGroup}\n`, async () => {
      const run = await store.status.findInstance({ id });
      const job = jobOfProxy(run);
      if (job !== undefined) await cancel(job);
      if (hasEnded && run !== undefined) this.#holdKey(run, job);
    });
  }

  /** Holds the keys of ended runs whose parts are still on workers. Call this before the partition is dispatched. */
  adopted(partition: number): void {
    const { store, groups } = this.#deps;
    const groupsOfRuns = new Map<string, string>();
    for (const { partition: own, nodeGroup, policy } of groups.executions.values())
      if (own === partition && policy.parent !== undefined && !groups.executions.has(policy.parent))
        groupsOfRuns.set(policy.parent, nodeGroup);
    for (const [id, nodeGroup] of groupsOfRuns)
      this.#hold(`${nodeGroup}\n`, async () => {
        const run = await store.status.findInstance({ id });
        if (run !== undefined && run.endedAt > 0) this.#holdKey(run, undefined);
      });
  }

  /** Returns the end of a hold on the key, if there is one. It never rejects. */
  holdOn(nodeGroup: string, key: string): Promise<unknown> | undefined {
    if (this.#holds.size === 0) return undefined;
    return this.#holds.get(`${nodeGroup}\n${key}`) ?? this.#holds.get(`${nodeGroup}\n`);
  }

  #holdKey(run: InstanceRow, job: RunName | undefined): void {
    if (run.limitKey) this.#hold(`${run.nodeGroup}\n${mainKeyOf(run.limitKey)}`, () => this.#stopped(run, job));
  }

  #hold(name: string, work: () => Promise<void>): void {
    const end: Promise<unknown> = Promise.resolve(this.#holds.get(name))
      .then(work)
      .catch((error: unknown) => this.#deps.log.warn('store.failed', { operation: 'cancels between workers', error }))
      .then(() => this.#holds.get(name) === end && this.#holds.delete(name));
    this.#holds.set(name, end);
  }

  async #stopped({ id, nodeGroup }: RunName, job: RunName | undefined): Promise<void> {
    const { store, groups, runParts, clock } = this.#deps;
    await runParts.cancelled;
    await groups.runningParts.stopped(id);
    if (job === undefined) return;
    while (
      groups.isOpen(groups.partitionOf(nodeGroup)) &&
      (await store.status.findInstance({ id: job.id }))?.endedAt === 0
    )
      await clock.sleep(pollMs);
  }
}
