import type { Amounts } from '../../../../shared/job/resources.ts';
import { type LossRisk, riskOf } from '../queue/loss-risk.ts';
import type { Execution } from '../queue/owned-groups.ts';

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

/** The attempts of a worker, the resources that they need together, and their risks in a crash. */
export class WorkerExecutions extends Set<Execution> {
  readonly booked = new Totals();
  /** The attempts that count in `booked`. */
  readonly #booking = new Set<Execution>();
  /** The attempts that have any risk. */
  readonly atRisk = new Set<Execution>();
  readonly fragile = new Set<Execution>();
  readonly lostBefore = new Set<Execution>();
  readonly onLastChance = new Set<Execution>();
  readonly #joined = new WeakSet<Execution>();
  /** Number of attempts that were sent ahead. */
  ahead = 0;

  override add(execution: Execution): this {
    const risk = riskOf(execution);
    if (risk !== undefined) this.#addAtRisk(execution, risk);
    const needs = execution.policy.placement?.resources;
    if (needs !== undefined && !execution.waitsForParts && !this.has(execution)) {
      this.#booking.add(execution);
      this.booked.change(needs, 1);
    }
    if (execution.isAhead && !this.has(execution)) this.ahead++;
    return super.add(execution);
  }

  override delete(execution: Execution): boolean {
    this.unbook(execution);
    if (this.atRisk.size > 0 && this.atRisk.delete(execution))
      for (const set of [this.fragile, this.lostBefore, this.onLastChance]) set.delete(execution);
    if (execution.isAhead && this.has(execution)) this.ahead--;
    return super.delete(execution);
  }

  override clear(): void {
    for (const execution of this.#booking) this.unbook(execution);
    this.atRisk.clear();
    this.fragile.clear();
    this.lostBefore.clear();
    this.onLastChance.clear();
    this.ahead = 0;
    super.clear();
  }

  /** Whether a run that was lost before has started beside this attempt on its last chance. */
  wasJoined(execution: Execution): boolean {
    return this.#joined.has(execution);
  }

  #addAtRisk(execution: Execution, risk: LossRisk): void {
    this.atRisk.add(execution);
    if (risk === 'fragile') return void this.fragile.add(execution);
    // A run that is cut into shards must not hold up its own.
    if (risk === 'lastChance' || execution.policy.placement?.cut !== true) this.lostBefore.add(execution);
    for (const other of this.onLastChance) if (other.fence < execution.fence) this.#joined.add(other);
    if (risk !== 'lastChance') return;
    this.onLastChance.add(execution);
    // A new owner loads the attempts in any order.
    for (const other of this.atRisk)
      if (other.lostTimes > 0 && other.fence > execution.fence) this.#joined.add(execution);
  }

  /** Frees the resources of an attempt. One that only waits for its parts would otherwise keep them from starting. */
  unbook(execution: Execution): void {
    const needs = execution.policy.placement?.resources;
    if (needs !== undefined && this.#booking.delete(execution)) this.booked.change(needs, -1);
  }
}
