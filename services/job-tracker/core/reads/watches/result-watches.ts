import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Watcher } from '../../../../../shared/grpc/result-streams.ts';
import { maxTime } from '../../../../../shared/job/field-checks.ts';
import type { OwnedGroups } from '../../queue/owned-groups.ts';
import type { QueueStore } from '../../../store/queue-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { toInstance, withoutPayload } from '../instance-views.ts';

export interface ResultWatchDeps {
  store: WithStatus<'findInstances'> & Pick<QueueStore, 'readFeedback'>;
  groups: OwnedGroups;
}

interface Watch {
  group: string;
  watcher: Watcher;
  /** Ids of the runs that have ended since the watch began, and are not sent yet. */
  unsent: Set<string>;
  wake: () => void;
}

const runsPerRead = 100;
const maxUnsent = 100_000;

/** Shows watchers the results of this tracker's partitions. It only reads the store, and takes no part in the delivery. */
export class ResultWatches {
  readonly #deps: ResultWatchDeps;
  readonly #watches = new Set<Watch>();

  constructor(deps: ResultWatchDeps) {
    this.#deps = deps;
  }

  /** Sends the results that wait for a group, then each new one. `missing` has the addresses of the other owners. */
  async watch(group: string, watcher: Watcher, missing: string[]): Promise<void> {
    const watch: Watch = { group, watcher, unsent: new Set(), wake: () => undefined };
    this.#watches.add(watch);
    watcher.signal.addEventListener('abort', () => {
      this.#watches.delete(watch);
      watch.wake();
    });
    await watcher.send({ missing });
    await this.#sendWaiting(watch);
    while (!watcher.signal.aborted) {
      const ids: string[] = [];
      for (const id of watch.unsent) if (watch.unsent.delete(id) && ids.push(id) === runsPerRead) break;
      await (ids.length > 0 ? this.#send(watcher, ids) : new Promise<void>((resolve) => (watch.wake = resolve)));
    }
  }

  /** Handles a commit that has ended a run with a result for a group. */
  owed(group: string, id: string): void {
    if (this.#watches.size === 0) return;
    for (const watch of this.#watches) {
      if (watch.group !== group) continue;
      if (watch.unsent.add(id).size <= maxUnsent) watch.wake();
      else
        watch.watcher.fail(new LtsError('TOO_MANY_CALLS', `the watcher is ${maxUnsent} results behind; watch again`));
    }
  }

  adopted(): void {
    this.dropped();
  }

  /** Ends all watches, because results may pass unseen while a partition moves. */
  dropped(): void {
    for (const { watcher } of this.#watches)
      watcher.fail(new LtsError('NOT_OWNER', 'the partitions of a tracker have changed; watch again'));
  }

  async #sendWaiting({ group, watcher, unsent }: Watch): Promise<void> {
    const { store, groups } = this.#deps;
    const partitions = [...groups.partitions.keys()];
    for (let after = 0; partitions.length > 0 && !watcher.signal.aborted;) {
      const rows = await store.readFeedback(group, partitions, after, maxTime, runsPerRead);
      await this.#send(
        watcher,
        rows.map(({ id }) => id).filter((id) => !unsent.has(id)),
      );
      if (rows.length < runsPerRead) return;
      after = rows.at(-1)?.seq ?? 0;
    }
  }

  async #send(watcher: Watcher, ids: string[]): Promise<void> {
    const { store, groups } = this.#deps;
    while (ids.length > 0 && !watcher.signal.aborted) {
      const rows = await store.status.findInstances(ids);
      ids = ids.slice(rows.length);
      for (const row of rows) if (row) await watcher.send({ instance: withoutPayload(toInstance(row, groups)) });
    }
  }
}
