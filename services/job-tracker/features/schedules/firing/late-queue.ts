import { FairQueue, type Queued } from '../../../core/queue/fair-queue.ts';
import type { UpcomingFire } from './fire-window.ts';

/** A late schedule with its owner. */
export interface Turn<T> extends Queued {
  of: T;
  fire: UpcomingFire;
}

/** Number of schedules that one batch takes. Each group has its share of it. */
const atOnce = 100;

/** Late schedules of all partitions. Groups take turns, and so do the schedules of one group. */
export class LateQueue<T> {
  readonly #queue = new FairQueue<Turn<T>>(atOnce, Number.POSITIVE_INFINITY);
  /** The current batch in reverse order. */
  #taken: Turn<T>[] = [];
  #given = 0;

  get length(): number {
    return this.#queue.length + this.#taken.length;
  }

  push(of: T, fire: UpcomingFire): void {
    this.#queue.push({ of, fire, lane: fire.row.nodeGroup, bytes: 0, order: this.#given++ });
  }

  next(): Turn<T> | undefined {
    if (this.#taken.length === 0) this.#taken = this.#queue.take().reverse();
    return this.#taken.pop();
  }
}
