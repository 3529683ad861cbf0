import { demandOf } from '../../store/demand.ts';
import type { ReadyRow } from '../../store/queue-rows.ts';
import { compareReady } from '../../store/ready-key.ts';

/** Ready parts that wait for a place in their batch (`batch-places.ts`). They take no room in the ready set. */
export class ParkedParts {
  readonly #bySeq = new Map<number, ReadyRow>();
  /** Parts in the order in which they were parked. If the first of a queue cannot start, none of it can. */
  readonly #queues = new Map<string, Map<number, ReadyRow>>();

  get size(): number {
    return this.#bySeq.size;
  }

  /** Parks a row without its job, because there may be many. */
  add({ job: _job, ...row }: ReadyRow): void {
    this.#bySeq.set(row.seq, row);
    this.#queues.getOrInsertComputed(queueOf(row), () => new Map()).set(row.seq, row);
  }

  /** Removes a row. Returns false if it is not here. */
  remove(seq: number): boolean {
    const row = this.#bySeq.get(seq);
    if (row === undefined) return false;
    const queue = this.#queues.get(queueOf(row));
    if (queue?.delete(seq) && queue.size === 0) this.#queues.delete(queueOf(row));
    return this.#bySeq.delete(seq);
  }

  /** Returns the first row that can start now. */
  first(canStart: (row: ReadyRow) => boolean): ReadyRow | undefined {
    let first: ReadyRow | undefined;
    for (const [row] of this.#queues.values().map((queue) => queue.values()))
      if (row !== undefined && (first === undefined || compareReady(row, first) < 0) && canStart(row)) first = row;
    return first;
  }

  clear(): void {
    this.#bySeq.clear();
    this.#queues.clear();
  }
}

function queueOf(row: ReadyRow): string {
  const { parent, origin, maxParallel, limitKey } = row.policy;
  return `${parent} ${maxParallel} ${limitKey === undefined} ${origin}\n${demandOf(row)}`;
}
