import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import { applySignalChange, type PassDeps, type SignalChange } from './pass-signals.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { Catalog, DocumentKind } from '../../store/catalog/catalog.ts';

const changes: DocumentKind<SignalChange> = 'signal-change';

/** Interval between the calls of `pass`. */
export const signalPassMs = 500;

export type SignalRelayDeps = PassDeps & {
  catalog: Catalog;
  groups: Pick<OwnedGroups, 'isOpen' | 'partitionOf' | 'partitions' | 'total'>;
};

/**
 * Carries signals, cancels, and the time until which a key rests, between a workflow and its steps in groups of other
 * trackers. Only an owner can write the rows of a group, so a change waits in the catalog until that owner has read and
 * applied it.
 */
export class SignalRelay {
  readonly #deps: SignalRelayDeps;
  readonly #log: Logger;
  readonly #throttle: LogThrottle;
  #isPassing = false;

  constructor(deps: Omit<SignalRelayDeps, 'signalRelay'>, log: Logger) {
    this.#deps = { ...deps, signalRelay: this };
    this.#log = log;
    this.#throttle = new LogThrottle(deps.clock);
  }

  /** Resolves when the change is applied or stored. */
  async send(change: SignalChange): Promise<void> {
    const name = `${change.id} ${nameOf(change)}`;
    // If the name is taken, the same change waits already.
    await (this.#owns(change)
      ? applySignalChange(this.#deps, change)
      : this.#deps.catalog.put(changes, name, change, undefined));
  }

  /** Applies the changes for owned groups. Never rejects. */
  async pass(): Promise<void> {
    const { catalog, groups } = this.#deps;
    if (this.#isPassing || groups.partitions.size === 0) return;
    this.#isPassing = true;
    const onError = (error: unknown): void => {
      if (this.#throttle.shouldLog(messageOf(error)))
        this.#log.warn('store.failed', { operation: 'signals between groups', error });
    };
    // If this tracker owns everything, nobody else stores a change.
    const waiting =
      groups.partitions.size === groups.total
        ? catalog.documents(changes).values()
        : ((await catalog.list(changes).catch(onError)) ?? []);
    for (const entry of waiting)
      if (this.#owns(entry.value))
        await applySignalChange(this.#deps, entry.value)
          .then(() => catalog.delete(entry))
          .catch(onError);
    this.#isPassing = false;
  }

  #owns({ nodeGroup }: SignalChange): boolean {
    const { groups } = this.#deps;
    return groups.isOpen(groups.partitionOf(nodeGroup));
  }
}

function nameOf(change: SignalChange): string {
  if ('signal' in change) return change.signal.name;
  if ('seen' in change) return `seen ${change.seen.join()}`;
  return 'rest' in change ? `rest ${change.rest.until}` : 'is cancelled';
}
