/*
 * Decides what the agent of `lts agent --coordinate` does in each group. It runs workflows and waits while the group has
 * workers and none of them does. It cuts the types of workers that only run shards, unless a worker that cuts by itself has
 * ever offered one: that may have `before` and `after`, and be restarting. Those types are a document of the catalog.
 */
import { isDeepStrictEqual } from 'node:util';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import type { Dispatcher } from '../../core/dispatch/dispatcher.ts';
import type { GroupWorkers } from '../../core/dispatch/group-workers.ts';
import type { Worker } from '../../core/dispatch/worker.ts';
import type { WorkerDirectory } from '../../core/dispatch/worker-directory.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { Catalog, DocumentKind } from '../../store/catalog/catalog.ts';

/** By group. */
const ownCuts: DocumentKind<string[]> = 'own-cuts';
/** Stands for all types. */
const anyType = '';
const maxStoredTypes = 2_000;

interface CoordinatorDeps {
  directory: WorkerDirectory;
  groups: OwnedGroups;
  dispatcher: Pick<Dispatcher, 'slotsChanged'>;
  catalog: Pick<Catalog, 'find' | 'put'>;
}

type Duties = Pick<Worker, 'types' | 'cutTypes'>;

export class SharedCoordinators {
  readonly #deps: CoordinatorDeps;
  /** The stored types of a group. Its workers are dropped with the ownership. */
  readonly #stored = new WeakMap<GroupWorkers, readonly string[]>();
  /** The groups whose document is to be read, with the types that it must get. */
  readonly #pending = new Map<string, readonly string[]>();
  #isStoring = false;

  constructor(deps: CoordinatorDeps) {
    this.#deps = deps;
  }

  /** Handles the Hello of any stream. */
  joined({ group, coordinator, cutsJobs, types }: Worker): void {
    if (cutsJobs && !coordinator) {
      const offered = types.size === 0 ? [anyType] : types;
      this.#pending.set(group, [...new Set([...(this.#pending.get(group) ?? []), ...offered])]);
    }
    for (const worker of this.#deps.directory.ofGroup(group).all) if (worker.coordinator) this.#assign(worker);
  }

  /** Returns one worker of each group in which a coordinator would have something to do. */
  toCoordinate(): Worker[] {
    const others = [...this.#deps.directory.all()].filter(({ runsWorkflows }) => !runsWorkflows);
    return [...new Map(others.map((worker) => [worker.group, worker])).values()].filter(({ group }) => {
      const { types, cutTypes } = this.#dutiesIn(group);
      return types.size + cutTypes.size > 0;
    });
  }

  /** Follows the workers that have come and gone. Call this about every second. */
  sweep(): void {
    for (const worker of this.#deps.directory.all()) if (worker.coordinator) this.#assign(worker);
    if (this.#isStoring || this.#pending.size === 0) return;
    this.#isStoring = true;
    // After an error the groups stay pending.
    void this.#store()
      .catch(() => undefined)
      .finally(() => (this.#isStoring = false));
  }

  #assign(coordinator: Worker): void {
    const { group, types, cutTypes } = coordinator;
    const duties = this.#dutiesIn(group);
    if (isDeepStrictEqual(duties, { types, cutTypes })) return;
    Object.assign(coordinator, duties);
    this.#deps.directory.ofGroup(group).changed();
    this.#deps.dispatcher.slotsChanged(group);
  }

  #dutiesIn(group: string): Duties {
    const workers = [...this.#deps.directory.ofGroup(group).all].filter(({ coordinator }) => !coordinator);
    const coordinates = workers.some(({ session }) => session) && !workers.some(({ runsWorkflows }) => runsWorkflows);
    const uncut = new Set(
      workers.flatMap(({ runsShards, cutsJobs, types }) => (runsShards && !cutsJobs ? [...types] : [])),
    );
    const taken = new Set(uncut.size === 0 ? [] : this.#ownCutsIn(group));
    for (const { cutTypes } of workers) for (const type of cutTypes) taken.add(type);
    return {
      types: new Set(coordinates ? [builtInTypes.workflow, builtInTypes.wait] : []),
      cutTypes: new Set([...uncut].filter((type) => !taken.has(type) && !taken.has(anyType))),
    };
  }

  /** Returns all types while the document is unread, or workers of the former owner may still come. */
  #ownCutsIn(group: string): string[] {
    const { directory, groups } = this.#deps;
    const [stored, pending = []] = [this.#stored.get(directory.ofGroup(group)), this.#pending.get(group)];
    if (stored === undefined) this.#pending.set(group, pending);
    const owned = groups.partitions.get(groups.partitionOf(group));
    return stored && owned && directory.masters.settlesInMs(owned) <= 0 ? [...stored, ...pending] : [anyType];
  }

  async #store(): Promise<void> {
    const { catalog, directory } = this.#deps;
    for (const [group, types] of this.#pending) {
      const workers = directory.ofGroup(group);
      const before = await catalog.find(ownCuts, group);
      const all = [...new Set([...(before?.value ?? []), ...types])];
      const value = all.length > maxStoredTypes ? [anyType] : all;
      if (value.length > 0 && (await catalog.put(ownCuts, group, value, before)) === undefined) continue;
      this.#stored.set(workers, value);
      if (this.#pending.get(group) === types) this.#pending.delete(group);
    }
  }
}
