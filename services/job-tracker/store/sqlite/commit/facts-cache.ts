/** The members of an instance that never change, and the place of its ready row. */
export interface Facts {
  partition: number;
  groupId: number;
  taskId: string;
  priority: number;
  /** Due time. Only a hint, because a retry changes it. */
  dueAt: number;
  /** The JobClient group that gets the result. 0 means none. */
  clientId: number;
  limitKey?: string | undefined;
}

/**
 * A cache of facts, which saves two lookups per run. They are only hints: every statement that uses them checks the
 * stored row, and missing ones are read from the tables. When the young half is full, the old half is forgotten.
 */
export class FactsCache {
  readonly #half: number;
  #young = new Map<number, Facts>();
  #old = new Map<number, Facts>();

  constructor(limit = 65_536) {
    this.#half = limit / 2;
  }

  get(seq: number): Facts | undefined {
    return this.#young.get(seq) ?? this.#old.get(seq);
  }

  set(seq: number, facts: Facts): void {
    if (this.#young.size >= this.#half) {
      this.#old = this.#young;
      this.#young = new Map();
    }
    this.#young.set(seq, facts);
  }

  delete(seq: number): void {
    this.#young.delete(seq);
    this.#old.delete(seq);
  }

  clear(): void {
    this.#young.clear();
    this.#old.clear();
  }
}
