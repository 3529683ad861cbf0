import type { ReadyRow } from '../../store/queue-rows.ts';
import { compareReady } from '../../store/ready-key.ts';
import { riskOf } from './loss-risk.ts';
import { demandOf } from '../../store/demand.ts';

/** Maximum number of rows that a group sets aside. */
const maxRows = 4_096;

/**
 * Ready rows whose turn has come, but that may not share any free worker (`dispatch/separation.ts`). They take no room in
 * the ready set, so that the rows behind them can start.
 */
export class RowsAside {
  readonly #bySeq = new Map<number, ReadyRow>();
  /** Sorted rows by risk and demand. If the first row of a queue cannot start, none of it can. */
  readonly #queues = new Map<string, ReadyRow[]>();

  get size(): number {
    return this.#bySeq.size;
  }

  /** Adds a row. Returns false if there is no room. */
  add(row: ReadyRow): boolean {
    // A read behind the ready set may have brought a second copy.
    if ((this.#bySeq.get(row.seq)?.attempts ?? -1) >= row.attempts) return true;
    this.remove(row.seq);
    if (this.size >= maxRows) return false;
    const queue = this.#queues.getOrInsert(queueOf(row), []);
    queue.splice(queue.findLastIndex((each) => compareReady(each, row) < 0) + 1, 0, row);
    this.#bySeq.set(row.seq, row);
    return true;
  }

  /** Removes a row. Returns false if it is not here. */
  remove(seq: number): boolean {
    const row = this.#bySeq.get(seq);
    if (row === undefined) return false;
    const queue = this.#queues.get(queueOf(row)) ?? [];
    queue.splice(queue.indexOf(row), 1);
    if (queue.length === 0) this.#queues.delete(queueOf(row));
    return this.#bySeq.delete(seq);
  }

  find(seq: number): ReadyRow | undefined {
    return this.#bySeq.get(seq);
  }

  rows(): Iterable<ReadyRow> {
    return this.#bySeq.values();
  }

  /** Returns the first row of each risk and demand, the oldest first. By priority, one could starve beside free slots. */
  firstRows(): ReadyRow[] {
    return Array.from(this.#queues.values(), ([first]) => first as ReadyRow).sort(
      (a, b) => a.dueAt - b.dueAt || a.seq - b.seq,
    );
  }

  clear(): void {
    this.#bySeq.clear();
    this.#queues.clear();
  }
}

function queueOf(row: ReadyRow): string {
  return `${riskOf(row)} ${demandOf(row)}`;
}
