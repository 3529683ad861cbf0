import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { storable } from '../../core/complete/storable.ts';
import type { StatisticsStore } from '../../store/statistics-store.ts';

/** Maximum number of releases that are remembered as stored. */
const maxKnownReleases = 10_000;

/** Records when each release of the workers' code is first seen, so that users can tell which one broke something. */
export class Releases {
  readonly #deps: { store: { statistics: StatisticsStore }; clock: Clock; log: Logger };
  readonly #stored = new Set<string>();

  constructor(deps: { store: { statistics: StatisticsStore }; clock: Clock; log: Logger }) {
    this.#deps = deps;
  }

  invalidate(): void {
    this.#stored.clear();
  }

  /** Records the release of a worker that has connected. An empty name is ignored. */
  seen(nodeGroup: string, name: string): void {
    const key = `${nodeGroup}\n${name}`;
    if (name === '' || this.#stored.has(key)) return;
    const { store, clock, log } = this.#deps;
    if (this.#stored.size >= maxKnownReleases) this.#stored.clear();
    this.#stored.add(key);
    store.statistics.saveRelease({ nodeGroup, name: storable(name), firstAt: clock.now() }).catch((error: unknown) => {
      this.#stored.delete(key);
      log.warn('store.failed', { operation: 'statistics', error });
    });
  }
}
