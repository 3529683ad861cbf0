import type { Clock, Timer } from '../../../../shared/time/clock.ts';
import type { Execution } from '../../core/queue/owned-groups.ts';
import { type Batch, type Cursor, lastNumberOf, valuesBefore } from './feed-pages.ts';

/** Time for which a stored batch stays in memory. Slower readers read the store. */
const keptMs = 1_000;

/** Usage and newest batches of one attempt, as stored by this owner. */
interface Tail {
  /** Number of the last stored value. */
  stored: number;
  /** Bytes that count towards the attempt's limit. */
  bytes: number;
  /** The newest batches, without gaps between them. */
  batches: Batch[];
}

/** A batch that is stored, with the bytes that its attempt has used after it. */
export interface StoredBatch {
  execution: Execution;
  batch: Batch;
  bytes: number;
}

/** Keeps the newest values of running attempts, so that readers who keep up cost no read, and wakes those readers. */
export class FeedTails {
  readonly #clock: Clock;
  readonly #tails = new WeakMap<Execution, Tail>();
  readonly #listeners = new Map<string, Set<(id: string) => void>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  usageOf(execution: Execution): Pick<Tail, 'stored' | 'bytes'> {
    return this.#tails.get(execution) ?? { stored: 0, bytes: 0 };
  }

  add(written: readonly StoredBatch[]): void {
    const added: [Tail, Batch][] = [];
    for (const { execution, batch, bytes } of written) {
      const tail = this.#tails.getOrInsertComputed(execution, () => ({ stored: 0, bytes: 0, batches: [] }));
      if (lastNumberOf(batch) <= tail.stored) continue;
      if (batch.first > tail.stored + 1) tail.batches = [];
      Object.assign(tail, { stored: lastNumberOf(batch), bytes });
      tail.batches.push(batch);
      added.push([tail, batch]);
      for (const wake of this.#listeners.get(execution.id) ?? []) wake(execution.id);
    }
    const forget = (): void => {
      for (const [{ batches }, batch] of added) batches.splice(0, batches.indexOf(batch) + 1);
    };
    this.#clock.after(keptMs, forget, { unref: true });
  }

  /** Returns the batches with all values after a cursor, or undefined if only the store has them. */
  after(execution: Execution, cursor: Cursor): readonly Batch[] | undefined {
    const [tail, seen] = [this.#tails.get(execution), valuesBefore(cursor)];
    if (tail === undefined || cursor.attempt !== execution.attempt) return undefined;
    if (seen >= tail.stored) return [];
    const from = tail.batches.findLastIndex(({ first }) => first <= seen + 1);
    return from < 0 ? undefined : tail.batches.slice(from);
  }

  /** Calls back with the id of a run whenever values of it were stored. */
  listen(ids: readonly string[], wake: (id: string) => void): Timer {
    for (const id of ids) this.#listeners.getOrInsertComputed(id, () => new Set()).add(wake);
    const cancel = (): void => {
      for (const id of ids) {
        const listeners = this.#listeners.get(id);
        if (listeners?.delete(wake) && listeners.size === 0) this.#listeners.delete(id);
      }
    };
    return { cancel };
  }
}
