import { decodeAssignment } from '../../services/job-tracker/cluster/assignment-codec.ts';
import { ClusterView } from '../../services/job-tracker/cluster/cluster-view.ts';
import type { Router } from '../../services/job-client/discover/router.ts';
import { Routes } from '../../shared/discovery/routes.ts';
import type { ClusterMap__Output } from '../../shared/grpc/generated/lts/v1/ClusterMap.ts';
import type { LocalRegistryHub } from '../../shared/registry/registries/local-hub.ts';
import type { Subscription } from '../../shared/registry/registry.ts';
import { type Process, Queue, type Scheduler } from './scheduler.ts';

/** Finds the owners for a client or worker by a map of the cluster that arrives with a delay. */
export class SimRouter implements Router {
  readonly connected = true;
  readonly #known: readonly string[];
  readonly #routes = new Routes();
  readonly #listeners = new Set<() => void>();
  readonly #unwatch: () => void;
  #toldVersion = 0;

  get mapVersion(): number {
    return this.#routes.map?.version ?? 0;
  }

  /** @param known addresses of trackers that the process was started with */
  constructor(hub: LocalRegistryHub, scheduler: Scheduler, process: Process, known: readonly string[]) {
    this.#known = known;
    const maps = new Queue(scheduler);
    const notify = (): void => {
      const value = hub.document('assignment');
      const assignment = value === null ? undefined : decodeAssignment(value.data);
      if (value === null || assignment === undefined || value.version <= this.#toldVersion) return;
      this.#toldVersion = value.version;
      const view = new ClusterView();
      view.update(assignment, value.version);
      const map = view.map as ClusterMap__Output;
      maps.after(
        scheduler.random.tail(100, 1_500),
        `map ${map.version}`,
        () => {
          this.#routes.take(map);
          this.#changed();
        },
        process,
      );
    };
    this.#unwatch = hub.onChange(notify);
    notify();
  }

  get trackers(): readonly string[] {
    return [...new Set([...this.#routes.addresses, ...this.#known])];
  }

  get live(): readonly string[] {
    return this.#routes.addresses.length > 0 ? this.#routes.addresses : this.#known;
  }

  ownerOf(nodeGroup: string): string | undefined {
    return this.#routes.ownerOf(nodeGroup);
  }

  recordOwner(nodeGroup: string, address: string): void {
    if (this.#routes.recordOwner(nodeGroup, address)) this.#changed();
  }

  forgetOwner(address: string): void {
    this.#routes.forgetHints(address);
  }

  recordUnreachable(address: string): void {
    this.#routes.forgetHints(address);
  }

  onChange(listener: () => void): Subscription {
    const own = (): void => listener();
    this.#listeners.add(own);
    return { close: () => void this.#listeners.delete(own) };
  }

  close(): void {
    this.#unwatch();
    this.#listeners.clear();
  }

  #changed(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}
