import type { Execution } from '../queue/owned-groups.js';
import { type Demanding, type PlacementRule, readDemand } from '../store/placement-rule.js';
import type { ReadyRow } from '../store/queue-rows.js';
import { chooseWorker, claimableWorkers } from './choose-worker.js';
import { type EndStart, NodeUsage } from './node-usage.js';
import type { Worker } from './worker.js';

/** A worker that was chosen for a start. */
export interface Taken {
  worker: Worker;
  /** Callback for when the start is stored or has failed. */
  end?: EndStart | undefined;
}

/** The workers of one group. Each start takes the next one. */
export class GroupWorkers {
  readonly all = new Set<Worker>();
  /** The workers that may have attempts to get again. */
  readonly resending = new Set<Worker>();
  readonly usage = new NodeUsage(this.all);
  #order: Worker[] = [];
  #next = 0;

  /** Whether some worker runs only certain types. */
  selective = false;
  /** Whether some workers run types that others do not. Then one may be free while the first jobs wait for others. */
  differ = false;

  add(worker: Worker): void {
    this.all.add(worker);
    this.changed();
  }

  remove(worker: Worker): void {
    this.all.delete(worker);
    this.resending.delete(worker);
    this.changed();
  }

  /** Queues an attempt that a worker has by the store, but has not got. */
  sendAgain(worker: Worker, execution: Execution): void {
    worker.resend.push(execution);
    if (this.all.has(worker)) this.resending.add(worker);
  }

  /** Handles a change of a worker's types or offer. */
  changed(): void {
    this.#order = [...this.all];
    this.usage.resources.changed(this.#order);
    this.selective = this.#order.some((worker) => worker.types.size > 0);
    const types = this.#order[0]?.types ?? new Set<string>();
    this.differ = this.#order.some(
      (worker) => worker.types.size !== types.size || [...worker.types].some((type) => !types.has(type)),
    );
  }

  /** Returns a worker with a free slot and a runner for the type. "" means any type. */
  peek(type: string): Worker | undefined {
    return this.#find(type)?.worker;
  }

  /** Whether a worker with a free slot can start the job now. */
  canStart(job: Demanding): boolean {
    const { placement } = job.policy;
    return (placement === undefined ? this.peek(job.type) : this.#choose(job.type, placement)) !== undefined;
  }

  /**
   * Returns the first row that can start now. Each row before it that needs resources claims a node, in place of all
   * earlier claims.
   *
   * @param rows the first ready row of each demand, in their order
   */
  claimUntilStart(rows: Iterable<ReadyRow>): ReadyRow | undefined {
    this.usage.resources.dropClaims();
    for (const row of rows) {
      if (this.canStart(row)) return row;
      this.claim(row);
    }
    return undefined;
  }

  /** Lets a row that cannot start claim a node, if it needs resources. */
  claim(row: ReadyRow): void {
    const needs = row.policy.placement?.resources;
    if (needs !== undefined) this.usage.resources.claim({ runId: row.id, needs }, this.#unclaimed(row));
  }

  canClaim(job: Demanding): boolean {
    return this.#unclaimed(job).length > 0;
  }

  /** Returns the workers that a job could claim and no earlier claim keeps from it. */
  #unclaimed({ type, policy: { placement } }: Demanding): Worker[] {
    if (placement?.resources === undefined) return [];
    const { resources: needs } = placement;
    const able = this.#order.filter((worker) => worker.runs(type));
    return claimableWorkers(placement, able, this.usage).filter(
      (worker) => this.usage.resources.claimAgainst(needs, worker) === undefined,
    );
  }

  /** Takes the worker that starts the job. Without a placement, workers take turns. */
  take({ type, policy: { placement } }: Demanding): Taken | undefined {
    if (placement === undefined) {
      const found = this.#find(type);
      if (found === undefined) return undefined;
      this.#next = found.index + 1;
      return { worker: found.worker };
    }
    const worker = this.#choose(type, placement);
    if (worker === undefined) return undefined;
    if (placement.order === 'ANY') this.#next = this.#order.indexOf(worker) + 1;
    return { worker, end: this.usage.begin(placement, worker.identity.nodeId, this.#order) };
  }

  /**
   * Returns the demands that workers with a free slot meet.
   *
   * @param known demands of jobs that are not in memory
   */
  freeDemands(known: Iterable<string>): string[] {
    const free = new Set<string>();
    for (const worker of this.#order) if (worker.credits > 0) for (const type of worker.types) free.add(type);
    for (const demand of known) if (!free.has(demand) && this.canStart(readDemand(demand))) free.add(demand);
    return [...free];
  }

  /** Whether more than this number of slots are free. */
  haveMoreFree(slots: number): boolean {
    let free = 0;
    for (const { credits } of this.#order) {
      free += credits;
      if (free > slots) return true;
    }
    return false;
  }

  /** Whether any connected worker that is not drained runs the type, busy or not. */
  canRun(type: string, rule?: PlacementRule): boolean {
    return this.#order.some((worker) => worker.available && worker.runs(type, rule));
  }

  #choose(type: string, rule: PlacementRule): Worker | undefined {
    const inTurn = [...this.#order.slice(this.#next), ...this.#order.slice(0, this.#next)];
    return chooseWorker(rule, this.selective ? inTurn.filter((worker) => worker.runs(type, rule)) : inTurn, this.usage);
  }

  #find(type: string): { worker: Worker; index: number } | undefined {
    const count = this.#order.length;
    for (let step = 0; step < count; step++) {
      const index = (this.#next + step) % count;
      const worker = this.#order[index] as Worker;
      if (worker.credits > 0 && (!this.selective || type === '' || worker.runs(type))) return { worker, index };
    }
    return undefined;
  }
}
