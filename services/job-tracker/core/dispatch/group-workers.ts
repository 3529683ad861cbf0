import { type Clock, systemClock } from '../../../../shared/time/clock.ts';
import { type LossRisk, riskOf } from '../queue/loss-risk.ts';
import type { Execution } from '../queue/owned-groups.ts';
import type { PlacementRule } from '../../store/placement-rule.ts';
import type { ReadyRow } from '../../store/queue-rows.ts';
import { RunTimes } from './ahead/paces.ts';
import { chooseWorker, claimableWorkers, mayRun } from './choose-worker.ts';
import { type DeclaredTypes, joinDeclarations } from './declared-types.ts';
import { nextReaders } from './next-readers.ts';
import { type EndStart, NodeUsage } from './node-usage.ts';
import { Separation } from './separation.ts';
import { TurnLengths } from './turn-lengths.ts';
import type { Worker } from './worker.ts';
import { ruleFor } from '../../store/run-marks.ts';
import { type Demanding, readDemand } from '../../store/demand.ts';

/** Maximum number of retries of a group whose last node is remembered. */
const maxFailedNodes = 10_000;

/** Size of a group from which a worker may get several jobs in its turn. The jobs of fewer workers share frames anyway. */
const minWorkersForLongTurns = 32;

/** A further condition for the worker of a job. */
type Allows = (worker: Worker) => boolean;

/** A worker that was chosen for a start. */
export interface Taken {
  worker: Worker;
  /** Callback for when the start is stored or has failed. */
  end?: EndStart | undefined;
  /** Whether the worker has no free slot, and gets the task ahead. */
  isAhead?: true | undefined;
}

/** The workers of one group. They take turns at the starts. */
export class GroupWorkers {
  readonly all = new Set<Worker>();
  /** The workers that have said goodbye within the grace time. They may be restarting. */
  readonly departed = new Set<Worker>();
  /** The workers that may have attempts to get again. */
  readonly resending = new Set<Worker>();
  readonly usage = new NodeUsage(this.all);
  readonly separation: Separation;
  readonly runTimes = new RunTimes();
  readonly #clock: Pick<Clock, 'monotonic'>;
  #order: Worker[] = [];
  /** Position of the worker that has got the last task ahead. */
  #lastAhead = 0;
  #next = 0;
  /** Number of jobs that the next worker has got in its turn. */
  #takenInTurn = 0;
  readonly #turns: TurnLengths;
  /** The nodes on which each retried run has failed. Runs and nodes are oldest first. */
  readonly #failedNodes = new Map<string, readonly string[]>();

  /** The rules and limits of types, from all workers. It is replaced when they change. */
  declared: DeclaredTypes = new Map();
  /** Says whether a type is at its limit, and so has no free worker. Undefined if no type has a limit. */
  isHeld: ((type: string) => boolean) | undefined;
  /** Whether some worker runs only certain types. */
  areSelective = false;
  /** Whether some workers run types that others do not. Then one may be free while the first jobs wait for others. */
  differ = false;

  constructor(clock: Pick<Clock, 'monotonic'> = systemClock) {
    this.#clock = clock;
    this.separation = new Separation(this.all, clock);
    this.#turns = new TurnLengths(clock);
  }

  /** Whether the type of a job decides if a free worker can start it. */
  get selective(): boolean {
    return this.areSelective || this.isHeld !== undefined;
  }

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
    this.separation.changed();
    this.declared = joinDeclarations(this.#order);
    this.areSelective = this.#order.some((worker) => !worker.runsEveryType);
    const types = this.#order[0]?.types ?? new Set<string>();
    this.differ = this.#order.some(
      (worker) =>
        (this.areSelective && worker.runsEveryType) ||
        worker.types.size !== types.size ||
        [...worker.types].some((type) => !types.has(type)),
    );
  }

  /** Returns a worker with a free slot and a runner for the type. "" means any type. */
  peek(type: string): Worker | undefined {
    return this.#find(type)?.worker;
  }

  /** Returns a worker with room for a task ahead. One worker is filled before the next, so that its tasks share a frame. */
  findAhead(allows: Allows): Worker | undefined {
    const [count, now] = [this.#order.length, this.#clock.monotonic()];
    for (let step = 0; step < count; step++) {
      const index = (this.#lastAhead + step) % count;
      const worker = this.#order[index] as Worker;
      if (!worker.hasRoomAhead(now) || !allows(worker)) continue;
      this.#lastAhead = index;
      return worker;
    }
    return undefined;
  }

  /** Whether a worker with a free slot can start the job now. */
  canStart(job: Demanding, allows?: Allows): boolean {
    if (this.isHeld?.(job.type)) return false;
    const rule = ruleFor(job.policy);
    return (rule === undefined ? this.#find(job.type, allows) : this.#choose(job.type, rule, allows)) !== undefined;
  }

  /**
   * Returns the first row that can start now. Each row before it that needs resources claims a node, in place of all
   * earlier claims.
   *
   * @param rows the first ready row of each demand, in their order
   * @param aside the first rows that were set aside, which claim before all others
   */
  claimUntilStart(rows: Iterable<ReadyRow>, aside: readonly ReadyRow[] = []): ReadyRow | undefined {
    this.usage.resources.dropClaims();
    for (const row of aside) this.claim(row, this.#allowing(row));
    for (const row of rows) {
      if (this.canStart(row)) return row;
      this.claim(row);
    }
    return undefined;
  }

  /** Returns the first of the rows aside that can start now. Each before it that is on its last chance claims a worker. */
  firstAside(rows: readonly ReadyRow[]): ReadyRow | undefined {
    this.separation.dropClaims();
    this.usage.resources.dropClaims();
    for (const row of rows) {
      if (this.canStart(row, this.#allowing(row))) return row;
      if (riskOf(row) === 'lastChance') this.separation.claim(row.id, this.candidates(row));
    }
    return undefined;
  }

  /** Returns the workers on which a job can start as soon as they have room for it. */
  candidates({ type, policy }: Demanding): readonly Worker[] {
    if (this.isHeld?.(type)) return [];
    const placement = ruleFor(policy);
    const able = this.able(type, placement);
    return placement ? claimableWorkers(placement, able, this.usage) : able.filter(({ available }) => available);
  }

  /** Returns the workers with the code for a job, also those that are away. */
  able(type: string, rule: PlacementRule | undefined): Worker[] {
    return [...this.#order, ...this.departed].filter((worker) => worker.runs(type, rule));
  }

  #allowing(row: ReadyRow): Allows {
    const risk = riskOf(row);
    return (worker) => risk === undefined || this.separation.allows(risk, worker);
  }

  /** Lets a row that cannot start claim a node, if it needs resources. */
  claim(row: ReadyRow, allows: Allows = () => true): void {
    const needs = row.policy.placement?.resources;
    if (needs !== undefined) this.usage.resources.claim({ runId: row.id, needs }, this.#unclaimed(row).filter(allows));
  }

  canClaim(job: Demanding): boolean {
    return this.#unclaimed(job).length > 0;
  }

  /** Returns the workers that a job could claim and no earlier claim keeps from it. */
  #unclaimed({ type, policy }: Demanding): Worker[] {
    const placement = ruleFor(policy);
    if (placement?.resources === undefined || this.isHeld?.(type)) return [];
    const { resources: needs } = placement;
    return claimableWorkers(placement, this.able(type, placement), this.usage).filter(
      (worker) => this.usage.resources.claimAgainst(needs, worker) === undefined,
    );
  }

  /** Remembers the node of an attempt whose run is retried. */
  failed({ id, worker }: Execution): void {
    const others = this.#failedNodes.get(id)?.filter((node) => node !== worker.nodeId) ?? [];
    this.#failedNodes.set(id, [...others, worker.nodeId]);
    if (this.#failedNodes.size > maxFailedNodes)
      this.#failedNodes.delete(this.#failedNodes.keys().next().value as string);
  }

  /** Counts an attempt that is not retried, and forgets the failures of its run. */
  passed({ id, type }: Execution): void {
    if (this.#order.length >= minWorkersForLongTurns) this.#turns.ended(type);
    this.#failedNodes.delete(id);
  }

  /** Takes the worker that starts the job. Without a placement, workers take turns. A retry prefers another node. */
  take(job: Demanding & { id?: string }, risk?: LossRisk): Taken | undefined {
    if (this.isHeld?.(job.type)) return undefined;
    const failed = this.#failedNodes.size === 0 ? undefined : this.#failedNodes.get(job.id ?? '');
    return risk === undefined ? this.#takeAvoiding(job, failed) : this.#takeApart(job, risk, failed);
  }

  /** A job that waits for its node, as an allocated shard does, takes no other. The order HASH keeps a key on its node. */
  #takeAvoiding(job: Demanding, failed: readonly string[] | undefined, allows?: Allows): Taken | undefined {
    if (failed === undefined || job.policy.placement?.order === 'HASH') return this.#take(job, allows);
    const without = (nodes: readonly string[]): Taken | undefined =>
      this.#take(job, (worker) => !nodes.includes(worker.identity.nodeId) && allows?.(worker) !== false);
    return without(failed) ?? without(failed.slice(-1)) ?? this.#take(job, allows);
  }

  #takeApart(job: Demanding, risk: LossRisk, failed: readonly string[] | undefined): Taken | undefined {
    const { separation } = this;
    const taken =
      this.#takeAvoiding(job, failed, (worker) => separation.isClear(risk, worker)) ??
      this.#takeAvoiding(job, failed, (worker) => separation.allows(risk, worker));
    if (taken === undefined) return undefined;
    const endApart = separation.begin(risk, taken.worker);
    const end: EndStart = (started) => {
      endApart();
      taken.end?.(started);
    };
    return { worker: taken.worker, end };
  }

  #take({ type, policy }: Demanding, allows?: Allows): Taken | undefined {
    const placement = ruleFor(policy);
    if (placement === undefined) {
      const found = this.#find(type, allows);
      if (found === undefined) return undefined;
      this.#countInTurn(found.index, type);
      return { worker: found.worker };
    }
    const worker = this.#choose(type, placement, allows);
    if (worker === undefined) return undefined;
    if (placement.order === 'ANY') this.#next = this.#order.indexOf(worker) + 1;
    return { worker, end: this.usage.begin(placement, worker.identity.nodeId, this.#order) };
  }

  /** Passes the turn on, unless the worker at this index may get another job in it. */
  #countInTurn(index: number, type: string): void {
    const workers = this.#order.length;
    const taken = index === this.#next ? this.#takenInTurn + 1 : 1;
    const goesOn = workers >= minWorkersForLongTurns && taken < this.#turns.lengthFor(type, workers);
    this.#takenInTurn = goesOn ? taken : 0;
    this.#next = goesOn ? index : index + 1;
  }

  /**
   * Returns the demands that workers with a free slot meet.
   *
   * @param known demands of jobs that are not in memory
   */
  freeDemands(known: Iterable<string>): string[] {
    const free = new Set<string>();
    for (const worker of this.#order) if (worker.credits > 0) for (const type of worker.types) free.add(type);
    if (this.isHeld) for (const type of free) if (this.isHeld(type)) free.delete(type);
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

  /** Whether a run goes to another worker, or waits for one, if that of this attempt cannot read its payload. */
  hasNextReader({ type, policy, worker: { incarnation } }: Execution): boolean {
    const placement = ruleFor(policy);
    const fitting = this.able(type, placement).filter((worker) => mayRun(placement ?? {}, worker));
    const reader = fitting.find(({ identity }) => identity.incarnation === incarnation);
    return nextReaders(fitting, [...(placement?.unreadBy ?? []), reader?.readerId ?? incarnation]) !== undefined;
  }

  #choose(type: string, rule: PlacementRule, allows?: Allows): Worker | undefined {
    const inTurn = [...this.#order.slice(this.#next), ...this.#order.slice(0, this.#next)];
    if (rule.unreadBy) inTurn.push(...this.departed);
    const able =
      this.areSelective || rule.unreadBy || rule.unknownMembers
        ? inTurn.filter((worker) => worker.runs(type, rule))
        : inTurn;
    return chooseWorker(rule, able, this.usage, allows);
  }

  #find(type: string, allows?: Allows): { worker: Worker; index: number } | undefined {
    const count = this.#order.length;
    for (let step = 0; step < count; step++) {
      const index = (this.#next + step) % count;
      const worker = this.#order[index] as Worker;
      if (worker.credits > 0 && (!this.areSelective || type === '' || worker.runs(type)) && allows?.(worker) !== false)
        return { worker, index };
    }
    return undefined;
  }
}
