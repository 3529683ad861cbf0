import type { Amounts } from '../../../shared/job/resources.js';
import type { Execution } from '../queue/owned-groups.js';

/** Sums of amounts in thousandths, by name. */
export class Totals {
  readonly #sums = new Map<string, number>();

  of(name: string): number {
    return this.#sums.get(name) ?? 0;
  }

  change(amounts: Amounts, sign: 1 | -1): void {
    for (const [name, amount] of amounts) {
      const sum = this.of(name) + sign * amount;
      if (sum === 0) this.#sums.delete(name);
      else this.#sums.set(name, sum);
    }
  }
}

/** The attempts of a worker, and the resources that they need together. */
export class WorkerExecutions extends Set<Execution> {
  readonly booked = new Totals();
  /** The attempts that count in `booked`. */
  readonly #booking = new Set<Execution>();

  override add(execution: Execution): this {
    const needs = execution.policy.placement?.resources;
    if (needs !== undefined && !execution.waitsForParts && !this.has(execution)) {
      this.#booking.add(execution);
      this.booked.change(needs, 1);
    }
    return super.add(execution);
  }

  override delete(execution: Execution): boolean {
    this.unbook(execution);
    return super.delete(execution);
  }

  override clear(): void {
    for (const execution of this.#booking) this.unbook(execution);
    super.clear();
  }

  /** Frees the resources of an attempt. One that only waits for its parts would otherwise keep them from starting. */
  unbook(execution: Execution): void {
    const needs = execution.policy.placement?.resources;
    if (needs !== undefined && this.#booking.delete(execution)) this.booked.change(needs, -1);
  }
}
