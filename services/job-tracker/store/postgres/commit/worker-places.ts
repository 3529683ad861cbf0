import type { WorkerIdentity } from '../../queue-rows.js';
import { ArrayText } from './array-text.js';
import { Places } from './places.js';

/** The workers of a batch without repetitions, as alternating node ids and incarnations. */
export class WorkerPlaces {
  readonly #places = new Places();
  readonly #names = new ArrayText();
  /** Attempts in a row mostly go to few workers, so this saves making a key for each. */
  readonly #seen = new Map<WorkerIdentity, number>();

  /** Returns the place of a worker, from 1. */
  of(worker: WorkerIdentity): number {
    let place = this.#seen.get(worker);
    if (place === undefined) this.#seen.set(worker, (place = this.#placeOf(worker)));
    return place;
  }

  #placeOf({ nodeId, incarnation }: WorkerIdentity): number {
    const known = this.#places.size;
    const place = this.#places.of(`${nodeId}\0${incarnation}`);
    if (place > known) {
      this.#names.add(nodeId);
      this.#names.add(incarnation);
    }
    return place;
  }

  text(): string {
    return this.#names.text();
  }
}
