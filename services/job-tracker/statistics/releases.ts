import type { Logger } from '../../../shared/log/logger.js';
import type { Clock } from '../../../shared/time/clock.js';
import { storable } from '../complete/storable.js';
import type { StatisticsStore } from '../store/statistics-store.js';

/** Maximum number of releases that are remembered as stored. */
const mostKnown = 10_000;

/** Records when each release of the workers' code is first seen, so that users can tell which one broke something. */
export class Releases {
  readonly #parts: { store: { statistics: StatisticsStore }; clock: Clock; log: Logger };
  readonly #noted = new Set<string>();

  constructor(parts: { store: { statistics: StatisticsStore }; clock: Clock; log: Logger }) {
    this.#parts = parts;
  }

  /** Call this when a worker with this release has connected. An empty name is ignored. */
  seen(nodeGroup: string, name: string): void {
    const key = `${nodeGroup}\n${name}`;
    if (name === '' || this.#noted.has(key)) return;
    const { store, clock, log } = this.#parts;
    if (this.#noted.size >= mostKnown) this.#noted.clear();
    this.#noted.add(key);
    store.statistics.noteRelease({ nodeGroup, name: storable(name), firstAt: clock.now() }).catch((error: unknown) => {
      this.#noted.delete(key);
      log.warn('store.failed', { operation: 'statistics', error });
    });
  }
}
