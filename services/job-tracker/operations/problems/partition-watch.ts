import type { Catalog } from '../../store/catalog/catalog.ts';
import { withTasks } from './with-tasks.ts';
import type { FailureHandlers } from '../../features/failure-handlers/failure-handlers.ts';
import { type ApprovalDeps, Approvals } from './approvals.ts';
import { BacklogTrends } from './backlog-trends.ts';
import { calendarFindings } from './calendar-problems.ts';
import type { WorkerDirectory } from '../../core/dispatch/worker-directory.ts';
import type { Worker } from '../../core/dispatch/worker.ts';
import type { Execution, OwnedPartition } from '../../core/queue/owned-groups.ts';
import type { StoreChores } from '../../core/recover/store-chores.ts';
import { rewindWarnings } from '../../cluster/rewind-warnings.ts';
import type { CatalogStore } from '../../store/catalog/catalog-store.ts';
import { type PartitionReport, partitionReports } from './documents.ts';
import { type Departure, goneFindings, type KnownWorker, nextRecord, noWorkers, toKnown } from './gone-workers.ts';
import { queueFindings, workerFindings } from './group-problems.ts';
import { type LiveRunDeps, LiveRuns } from './live-runs.ts';
import type { Unstarted } from './missing-followers.ts';
import { continued, type Finding, keyOf, maxProblems, type Problem } from './problem.ts';
import { relayFindings, relayGoneAfterMs } from './relay-reports.ts';
import { rulesOf } from './rules.ts';
import type { RepairStore } from '../../core/reads/repairs/failure-states.ts';
import { OpenFailures } from './open-failures.ts';
import { overdueFindings, rateFindings, resultFindings, type StoreProblemDeps } from './store-problems.ts';
import { warningFindings } from './tracker-problems.ts';
import { crashFindings, nextCrashes } from './crash-loops.ts';
import { nextServers, type ServerDeps, serverFindings } from './gone-servers.ts';
import { LastLogLines, type LastLogLinesDeps } from './last-log-lines.ts';
import { type StandstillDeps, Standstills } from './standstills.ts';

export type PartitionWatchDeps = LiveRunDeps &
  ApprovalDeps &
  StandstillDeps &
  LastLogLinesDeps &
  ServerDeps &
  StoreProblemDeps & { store: RepairStore } & {
    catalog: Catalog;
    store: { catalog: CatalogStore };
    directory: WorkerDirectory;
    chores: Pick<StoreChores, 'warnings'>;
    failureHandlers: Pick<FailureHandlers, 'held'>;
    graceMs: number;
  };

const noReport: PartitionReport = { problems: [], isTruncated: false, workers: noWorkers };
/** Time after a takeover in which a problem of the former owner would have been found again. */
const knownAfterMs: Record<string, number> = {
  CHORE_FAILS: 240_000,
  TASK_BLOCKED: 30_000,
  KEY_BLOCKED: 30_000,
  GATEWAY_BACKLOG: 30_000,
  RELAY_GONE: relayGoneAfterMs,
};
/** Time after a takeover in which all trackers and gateways have shown up. */
const serversKnownMs = 15_000;
/** Least time without a crash that ends a loop. Kubernetes waits up to five minutes before a restart. */
const minCrashQuietMs = 420_000;
/** Time for which the end of a stream is remembered, which must cover a store that is away. */
const departureKeptMs = 86_400_000;

/** Finds the conditions of the owned partitions, and stores each partition's when they change. */
export class PartitionWatch {
  readonly #deps: PartitionWatchDeps;
  readonly #liveRuns: LiveRuns;
  readonly #approvals: Approvals;
  readonly #standstills: Standstills;
  readonly #lastLogLines: LastLogLines;
  readonly #trends: BacklogTrends;
  readonly #openFailures: OpenFailures;
  /** The partitions whose stored suspects were read. A takeover replaces the object. */
  readonly #resumed = new WeakSet<OwnedPartition>();
  /** The streams that have ended since the last stored round, by incarnation. */
  readonly #departures = new Map<string, Departure>();
  readonly #takenAt = new Map<number, { at: number; monotonic: number }>();

  constructor(deps: PartitionWatchDeps) {
    this.#deps = deps;
    this.#liveRuns = new LiveRuns(deps);
    this.#approvals = new Approvals(deps);
    this.#standstills = new Standstills(deps);
    this.#lastLogLines = new LastLogLines(deps);
    this.#trends = new BacklogTrends(deps.clock, deps.stallMs);
    this.#openFailures = new OpenFailures(deps.store);
  }

  followerMissed(follower: Unstarted): void {
    this.#standstills.followers.add(follower);
  }

  attemptEnded(execution: Execution, isRetried: boolean): void {
    this.#standstills.attemptEnded(execution, isRetried);
    this.#liveRuns.attemptEnded(execution);
  }

  adopted(partition: number): void {
    const { clock } = this.#deps;
    this.#takenAt.set(partition, { at: clock.now(), monotonic: clock.monotonic() });
  }

  workerLeft(worker: Worker, isGraceful: boolean): void {
    this.#departures.set(worker.identity.incarnation, { ...toKnown(worker), at: this.#deps.clock.now(), isGraceful });
  }

  /** Whether a worker has left since the last stored round. */
  get hasDepartures(): boolean {
    return this.#departures.size > 0;
  }

  /** Returns the partitions whose documents are up to date. Rejects if the store fails. */
  async round(partitions: readonly OwnedPartition[]): Promise<number[]> {
    const { catalog, groups, directory, clock } = this.#deps;
    const stored = new Map(catalog.documents(partitionReports));
    const reportOf = (partition: number): PartitionReport => stored.get(String(partition))?.value ?? noReport;
    for (const owned of partitions) this.#resume(owned, reportOf(owned.partition));
    const ofStore = groups.hasChores ? await this.#storeFindings(reportOf(0).problems) : undefined;
    const ofRuns = await this.#runFindings(partitions.flatMap(({ partition }) => reportOf(partition).problems));
    const workers = [...directory.all()].filter(({ coordinator }) => !coordinator);
    const ofQueues = [...groups.groups.values()].flatMap((group) => {
      const { problems } = reportOf(group.partition);
      const hasStalled = this.#standstills.hasStalled(group.name);
      const found = queueFindings(group, directory.ofGroup(group.name), clock, problems, hasStalled);
      return this.#trends.marked(group, found, problems);
    });
    const findings = this.#byPartition(
      await this.#lastLogLines.addTo([...ofQueues, ...workers.flatMap(workerFindings), ...ofRuns], (group) =>
        this.#standstills.hasStalled(group),
      ),
      (each) => each.node_group ?? '',
    );
    const connected = this.#byPartition(
      // A worker that polls says no Goodbye, so its end is no sign of a crash.
      workers.filter(({ session, polls }) => session !== undefined && !polls).map(toKnown),
      ({ group }) => group,
    );
    const departures = this.#byPartition([...this.#departures.values()], ({ group }) => group);
    const [now, done] = [clock.now(), [] as number[]];
    for (const owned of partitions) {
      const { partition } = owned;
      const [before, taken] = [reportOf(partition), this.#takenAt.get(partition)];
      if (taken === undefined || (partition === 0 && ofStore === undefined)) continue;
      const left = new Map((departures.get(partition) ?? []).map((each) => [each.incarnation, each]));
      const found = [...(findings.get(partition) ?? []), ...(partition === 0 ? (ofStore ?? []) : [])];
      const report = await this.#nextReport(partition, before, taken, {
        found,
        left,
        connected: connected.get(partition) ?? [],
      });
      const isSame = JSON.stringify(report) === JSON.stringify(before);
      if (
        !isSame &&
        !(await catalog.put(partitionReports, String(partition), report, stored.get(String(partition)), owned))
      )
        continue;
      for (const [id, departure] of left) if (this.#departures.get(id) === departure) this.#departures.delete(id);
      done.push(partition);
    }
    for (const [id, { at }] of this.#departures) if (now - at > departureKeptMs) this.#departures.delete(id);
    return done;
  }

  #resume(owned: OwnedPartition, { suspects }: PartitionReport): void {
    if (suspects && !this.#resumed.has(owned)) this.#standstills.resume(suspects);
    this.#resumed.add(owned);
  }

  async #nextReport(
    partition: number,
    before: PartitionReport,
    taken: { at: number; monotonic: number },
    { found, left, connected }: { found: Finding[]; left: Map<string, Departure>; connected: KnownWorker[] },
  ): Promise<PartitionReport> {
    const { clock, directory, graceMs, stallMs } = this.#deps;
    const [now, ownedMs] = [clock.now(), clock.monotonic() - taken.monotonic];
    const isSettled = ownedMs >= graceMs;
    const workers = nextRecord(before.workers, connected, left, isSettled ? taken.at : undefined, now);
    const crashes = nextCrashes(before.crashes ?? [], left.values(), connected, now);
    const servers =
      partition === 0
        ? await nextServers(this.#deps, before.servers ?? noWorkers, ownedMs >= serversKnownMs, now)
        : undefined;
    const all = [
      ...(await withTasks(this.#deps.store, found, before.problems)),
      ...goneFindings(workers, (worker) => directory.find(worker) !== undefined),
      ...crashFindings(crashes, Math.max(stallMs, minCrashQuietMs), now),
      ...(servers ? serverFindings(this.#deps, servers, before.problems) : []),
      ...(partition === 0 ? await relayFindings(this.#deps, ownedMs >= relayGoneAfterMs) : []),
    ];
    const problems = continued(withUnsettled(all, before.problems, isSettled, ownedMs), before.problems, now);
    return {
      ...withinLimit(problems, before.problems),
      workers,
      suspects: this.#standstills.suspectsOf(partition),
      crashes: crashes.length > 0 ? crashes : undefined,
      servers,
    };
  }

  async #runFindings(before: readonly Problem[]): Promise<Finding[]> {
    const { catalog } = this.#deps;
    const elsewhere = [...catalog.documents(partitionReports).values()].flatMap(
      ({ value }) => value.suspects?.workflows ?? [],
    );
    return [
      ...(await this.#liveRuns.startsLate(rulesOf(catalog, 'STARTS_LATE'))),
      ...(await this.#liveRuns.runsLong(rulesOf(catalog, 'RUNS_LONG'))),
      ...this.#deps.failureHandlers
        .held()
        .map(({ nodeGroup, refusal }): Finding => ({ kind: 'HANDLERS_HELD', node_group: nodeGroup, cause: refusal })),
      ...(await this.#standstills.find(before, elsewhere)),
      ...(await this.#approvals.find(before)),
      ...(await this.#liveRuns.heldWorkflows(before, this.#approvals.workflows())),
    ];
  }

  async #storeFindings(before: readonly Problem[]): Promise<Finding[]> {
    const deps = this.#deps;
    const rewinds = await rewindWarnings(deps.store.catalog);
    return [
      ...rewinds.map(({ reason, subject, message }) => ({ kind: reason, subject, cause: message })),
      ...warningFindings(deps.chores.warnings),
      ...calendarFindings(deps.catalog, deps.clock.now()),
      ...(await overdueFindings(deps, deps.clock.now())),
      ...(await resultFindings(deps, before)),
      ...(await rateFindings(deps, this.#openFailures, before, deps.clock.now())),
    ];
  }

  #byPartition<T>(items: readonly T[], groupOf: (item: T) => string): Map<number, T[]> {
    const lists = new Map<number, T[]>();
    for (const item of items) {
      const partition = this.#deps.groups.partitionOf(groupOf(item));
      lists.getOrInsert(partition, []).push(item);
    }
    return lists;
  }
}

/** Keeps the worst problems, and those that were stored before: one that is dropped would count as solved. */
function withinLimit(problems: readonly Problem[], before: readonly Problem[]): Omit<PartitionReport, 'workers'> {
  const known = new Set(before.map(keyOf));
  const kept = problems.filter((problem, i) => i < maxProblems || known.has(keyOf(problem)));
  return { problems: kept, isTruncated: kept.length < problems.length };
}

/** Keeps the former owner's findings of the kinds that a new owner cannot judge yet. Workers need time to reconnect. */
function withUnsettled(
  found: readonly Finding[],
  before: readonly Problem[],
  isSettled: boolean,
  ownedMs: number,
): Finding[] {
  const needsWorkers = ({ kind }: { kind: string }): boolean => !isSettled && ['NO_WORKER', 'NODE_SICK'].includes(kind);
  const keys = new Set(found.map(keyOf));
  const kept = before.filter(
    (each) => needsWorkers(each) || (ownedMs < (knownAfterMs[each.kind] ?? 0) && !keys.has(keyOf(each))),
  );
  return [...(kept as Finding[]), ...found.filter((each) => !needsWorkers(each))];
}
