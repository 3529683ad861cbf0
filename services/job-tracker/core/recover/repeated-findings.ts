/**
 * Repairs only faults that two checks in a row have found. A commit whose outcome arrives between a read and its answer
 * causes one false finding; real damage stays.
 */
export class RepeatedFindings {
  #before = new Set<string>();
  #now = new Map<string, () => void>();

  /** Adds a finding of the current check. `repair` runs if the previous check has found the same. */
  add(what: string, repair: () => void): void {
    this.#now.set(what, repair);
  }

  /**
   * Ends the check and repairs the faults that were found twice. Returns whether another check must confirm a finding.
   */
  repair(): boolean {
    const before = this.#before;
    const now = this.#now;
    this.clear();
    for (const [what, repair] of now) {
      if (before.has(what)) repair();
      else this.#before.add(what);
    }
    return this.#before.size > 0;
  }

  clear(): void {
    this.#before = new Set();
    this.#now = new Map();
  }
}
