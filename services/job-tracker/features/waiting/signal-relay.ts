import type { Logger } from '../../../../shared/log/logger.js';
import { applySignalChange, type PassDeps, type SignalChange } from './pass-signals.js';
import type { OwnedGroups } from '../../core/queue/owned-groups.js';
import type { Catalog, DocumentKind } from '../../store/catalog/catalog.js';

const changes: DocumentKind<SignalChange> = 'signal-change';

export type SignalRelayDeps = PassDeps & { catalog: Catalog; groups: Pick<OwnedGroups, 'isOpen' | 'partitionOf'> };

/**
 * Carries signals, cancels and rests between a workflow and its steps in groups of other trackers. Only an owner can write
 * the rows of a group, so a change waits in the catalog until the next round of that owner has applied it.
 */
export class SignalRelay {
  readonly #deps: SignalRelayDeps;
  readonly #log: Logger;
  #isPassing = false;

  constructor(deps: Omit<SignalRelayDeps, 'signalRelay'>, log: Logger) {
    this.#deps = { ...deps, signalRelay: this };
    this.#log = log;
  }

  /** Resolves when the change is applied or stored. */
  async send(change: SignalChange): Promise<void> {
    const name = `${change.id} ${nameOf(change)}`;
    // If the name is taken, the same change waits already.
    await (this.#owns(change)
      ? applySignalChange(this.#deps, change)
      : this.#deps.catalog.put(changes, name, change, undefined));
  }

  /** Applies the changes for owned groups that the copy of the catalog has. Never rejects. */
  async pass(): Promise<void> {
    const { catalog } = this.#deps;
    if (this.#isPassing) return;
    this.#isPassing = true;
    for (const entry of catalog.documents(changes).values()) {
      if (!this.#owns(entry.value)) continue;
      await applySignalChange(this.#deps, entry.value)
        .then(() => catalog.delete(entry))
        .catch((error: unknown) => this.#log.warn('store.failed', { operation: 'signals between groups', error }));
    }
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
