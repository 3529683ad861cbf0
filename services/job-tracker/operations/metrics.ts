import { heldBy } from '../core/dispatch/ahead/choose-ahead.ts';
import { Scrape } from '../../../shared/metrics/scrape.ts';
import { isGood, type Registry } from '../../../shared/registry/registry.ts';
import type { Admission } from '../core/admit/admission.ts';
import type { WorkerDirectory } from '../core/dispatch/worker-directory.ts';
import { freeSlotsOf } from '../core/dispatch/worker.ts';
import type { CommitPipeline } from '../core/queue/commit-pipeline.ts';
import { oldestReadyAt } from '../core/queue/oldest-ready.ts';
import { busyOf, type OwnedGroups } from '../core/queue/owned-groups.ts';
import type { StoreClock } from '../core/queue/store-clock.ts';
import { type Repairs, repairKinds } from '../core/recover/repairs.ts';
import type { Scheduler } from '../features/schedules/firing/scheduler.ts';
import type { RunCounter } from './statistics/run-counter.ts';
import type { PairTotals } from './statistics/run-totals.ts';
import { stateOf } from './status/nodes/node-list.ts';
import { splitPause } from '../store/group-limits.ts';
import type { WithStatus } from '../store/status-store.ts';
import type { StoreHealth } from '../store/store-health.ts';

export interface MetricsDeps {
  registry: Pick<Registry, 'state'>;
  store: WithStatus<'size' | 'countFeedback'>;
  clock: StoreClock;
  groups: OwnedGroups;
  directory: WorkerDirectory;
  pipeline: CommitPipeline;
  admission: Admission;
  scheduler: Scheduler;
  counter: RunCounter;
  repairs: Repairs;
  /** Returns the open problems of the cluster. */
  problems: () => readonly { kind: string; node_group: string; severity: string; silencedUntil?: number }[];
  /** Returns the numbers of notices since the process started. */
  notifications: () => readonly { channel: string; outcome: string; count: number }[];
}

/** Age from which the last health of the store no longer counts: a frozen server answers nothing at all. */
const maxHealthAgeMs = 10_000;
/** Minimum interval between reads of the numbers of the whole store. */
const storeReadIntervalMs = 10_000;

const finalOutcomes = ['succeeded', 'failed', 'lost', 'cancelled'] as const;

/**
 * The metrics of a tracker. A scrape reads memory only, so it answers while the store is away.
 *
 * Counters belong to the process and stay when a partition moves. Gauges of a group come only from its owner, and those
 * of the whole store only from the tracker with the chores, so that no stale value competes with the true one.
 * A tracker that does not reach the store cannot know whether it still owns anything, so it reports none of them.
 */
export class TrackerMetrics {
  readonly #deps: MetricsDeps;
  /** The last health of the store, and its monotonic time. */
  #health: (StoreHealth & { at: number }) | undefined;
  #stored: { bytes: number; owed: number; dead: number } | undefined;
  /** Monotonic time before which the store is not read again. Infinite during a read. */
  #nextReadAt = -Infinity;

  constructor(deps: MetricsDeps) {
    this.#deps = deps;
  }

  /** Takes the newest health of the store. */
  sample(health: StoreHealth): void {
    this.#health = { ...health, at: this.#deps.clock.monotonic() };
  }

  /** Returns all series in the text format of Prometheus. */
  text(): string {
    const scrape = new Scrape();
    this.#addGroups(scrape);
    this.#addRunning(scrape);
    this.#addRuns(scrape);
    this.#addTracker(scrape);
    this.#addStore(scrape);
    return scrape.text();
  }

  /** Before the first sample the store counts as up, because the tracker has just opened it. */
  get #isStoreUp(): boolean {
    const health = this.#health;
    return health === undefined || (health.state === 'OK' && this.#deps.clock.monotonic() - health.at < maxHealthAgeMs);
  }

  #owns(partition: number): boolean {
    return this.#deps.groups.isOpen(partition) && this.#isStoreUp;
  }

  #addGroups(scrape: Scrape): void {
    const { groups, directory, clock } = this.#deps;
    const workers = [...directory.all()].filter(({ coordinator }) => !coordinator);
    const names = new Set([...groups.groups.keys(), ...workers.map(({ group }) => group)]);
    for (const name of names) {
      if (!this.#owns(groups.partitionOf(name))) {
        names.delete(name);
        continue;
      }
      const group = groups.groups.get(name);
      scrape.add('lts_jobs', [name, 'waiting'], group?.waiting ?? 0);
      const held = heldBy(directory.ofGroup(name).all);
      scrape.add('lts_jobs', [name, 'ready'], (group?.readyCount ?? 0) + held);
      scrape.add('lts_jobs', [name, 'executing'], (group?.executing ?? 0) - held);
      scrape.add('lts_jobs_held_by_key', [name], group?.heldByKey ?? 0);
      scrape.add('lts_ready_oldest_age_seconds', [name], ageOf(group && oldestReadyAt(group), clock.now()));
      scrape.add('lts_group_paused', [name], group !== undefined && splitPause(group.gate.limits).isPaused);
      scrape.add('lts_slots', [name, 'busy'], group === undefined ? 0 : busyOf(group));
      scrape.add('lts_slots', [name, 'free'], 0);
      scrape.add('lts_workers', [name, 'online'], 0);
    }
    for (const worker of workers) {
      if (!names.has(worker.group)) continue;
      scrape.add('lts_workers', [worker.group, String(stateOf(worker)).replace('NODE_STATE_', '').toLowerCase()], 1);
      scrape.add('lts_slots', [worker.group, 'free'], freeSlotsOf(worker));
    }
  }

  #addRunning(scrape: Scrape): void {
    const { groups, counter, clock } = this.#deps;
    const oldest = new Map<PairTotals, number>();
    for (const { nodeGroup, type, partition, assignedAt } of groups.executions.values()) {
      if (!this.#owns(partition)) continue;
      const pair = counter.totals.of(nodeGroup, type);
      oldest.set(pair, Math.min(oldest.get(pair) ?? Infinity, assignedAt));
    }
    for (const [{ nodeGroup, type = '' }, at] of oldest)
      scrape.add('lts_running_oldest_age_seconds', [nodeGroup, type], ageOf(at, clock.now()));
  }

  /** Prints zeros too, because Prometheus sees no increase in the first value of a series. */
  #addRuns(scrape: Scrape): void {
    for (const { nodeGroup, type, numbers, waited, ran } of this.#deps.counter.totals.all()) {
      scrape.add('lts_runs_finished_total', [nodeGroup, '', 'cancelled'], type === undefined ? numbers.cancelled : 0);
      if (type === undefined) continue;
      scrape.add('lts_jobs_submitted_total', [nodeGroup, type], numbers.submitted);
      for (const outcome of finalOutcomes)
        scrape.add('lts_runs_finished_total', [nodeGroup, type, outcome], numbers[outcome]);
      for (const outcome of [...finalOutcomes, 'retried'] as const)
        scrape.add('lts_attempts_total', [nodeGroup, outcome], numbers[outcome]);
      scrape.addHistogram('lts_queue_wait_seconds', [nodeGroup], waited);
      scrape.addHistogram('lts_run_duration_seconds', [nodeGroup, type], ran);
    }
  }

  #addTracker(scrape: Scrape): void {
    const { groups, registry, clock, scheduler, admission, pipeline, repairs, problems, notifications } = this.#deps;
    const { outcomes, lateness } = scheduler.fires;
    for (const [outcome, count] of Object.entries(outcomes)) scrape.add('lts_fires_total', [outcome], count);
    scrape.addHistogram('lts_fire_lateness_seconds', [], lateness);
    scrape.addHistogram('lts_submit_duration_seconds', [], admission.durations);
    scrape.addHistogram('lts_store_commit_duration_seconds', [], pipeline.durations);
    scrape.add('lts_commits_fenced_total', [], pipeline.fencedCommits);
    for (const kind of Object.keys(repairKinds)) scrape.add('lts_repairs_total', [kind], 0);
    for (const { kind, count } of repairs.all()) scrape.add('lts_repairs_total', [kind], count);
    for (const { kind, node_group: nodeGroup, severity, silencedUntil } of problems()) {
      scrape.add('lts_problem', [kind, nodeGroup, severity], 1);
      if (silencedUntil) scrape.add('lts_problem_silenced', [kind, nodeGroup, severity], 1);
    }
    for (const { channel, outcome, count } of notifications())
      scrape.add('lts_notifications_total', [channel, outcome], count);
    scrape.add('lts_partitions', [], groups.total);
    scrape.add('lts_partitions_owned', [], [...groups.partitions.keys()].filter((each) => this.#owns(each)).length);
    scrape.add('lts_registry_up', [], isGood(registry.state));
    scrape.add('lts_clock_offset_seconds', [], clock.hostOffsetMs / 1_000);
  }

  #addStore(scrape: Scrape): void {
    const { groups, clock } = this.#deps;
    const health = this.#health;
    scrape.add('lts_store_up', [], this.#isStoreUp);
    if (health?.freeBytes !== undefined) scrape.add('lts_store_free_bytes', [], health.freeBytes);
    if (!groups.hasChores || !this.#isStoreUp) this.#stored = undefined;
    else if (clock.monotonic() >= this.#nextReadAt) void this.#readStore();
    if (this.#stored === undefined) return;
    const { bytes, owed, dead } = this.#stored;
    scrape.add('lts_store_size_bytes', [], bytes);
    scrape.add('lts_feedback', ['pending'], owed - dead);
    scrape.add('lts_feedback', ['dead'], dead);
  }

  /** Reads the numbers of the whole store for later scrapes. A tracker that nobody scrapes never reads them. */
  async #readStore(): Promise<void> {
    const { store, clock } = this.#deps;
    this.#nextReadAt = Infinity;
    try {
      const bytes = await store.status.size();
      const feedback = await store.status.countFeedback();
      const sum = (field: 'owed' | 'dead'): number => feedback.reduce((all, each) => all + each[field], 0);
      this.#stored = { bytes, owed: sum('owed'), dead: sum('dead') };
    } catch {
      this.#stored = undefined;
    }
    this.#nextReadAt = clock.monotonic() + storeReadIntervalMs;
  }
}

function ageOf(at: number | undefined, now: number): number {
  return at === undefined ? 0 : Math.max(0, now - at) / 1_000;
}
