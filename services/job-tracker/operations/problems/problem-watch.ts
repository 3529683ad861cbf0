/**
 * Finds the problems of a tracker and its partitions every ten seconds, and shares them as documents of the catalog.
 * Any tracker answers for the whole cluster from its copy of these, so trackers need not call each other.
 *
 * A new owner goes on from the documents of its partitions, so a problem keeps its start. A partition counts as known
 * while the document of its owner names it and is fresh. Without that, its problems are stale: they stay as they are.
 */
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import type { Node } from '../../../../shared/grpc/generated/lts/v1/Node.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import { formatRanges } from '../../../../shared/ranges.ts';
import { isGood } from '../../../../shared/registry/registry.ts';
import { withDeadline } from '../../../../shared/time/deadline.ts';
import type { Worker } from '../../core/dispatch/worker.ts';
import type { Execution, OwnedPartition } from '../../core/queue/owned-groups.ts';
import { type ClusterDeps, storeStateOf, warningsOf } from '../status/cluster-status.ts';
import { partitionReports, trackerReports } from './documents.ts';
import { type EndsDeps, EndsReader } from './ends-reader.ts';
import { goneTrackers } from './gone-servers.ts';
import { noWorkers, toGoneNode } from './gone-workers.ts';
import { type Overview, overviewOf } from './overview.ts';
import type { Unstarted } from './missing-followers.ts';
import { PartitionWatch, type PartitionWatchDeps } from './partition-watch.ts';
import { continued, type Finding, type Problem } from './problem.ts';
import { mapFindings, TickDelays, warningFindings } from './tracker-problems.ts';

export type ProblemWatchDeps = ClusterDeps &
  PartitionWatchDeps &
  EndsDeps & {
    log: Logger;
    /** Called after each round. */
    onRound: () => void;
  };

const roundMs = 10_000;
/** Minimum distance between rounds that callers, takeovers and leaving workers cause. */
const minRoundMs = 2_000;
/** Time after which a store that has not answered counts as away. */
const storeTimeoutMs = 8_000;
/** Maximum wait for the round of a tracker that shuts down. */
const lastRoundMs = 1_000;
const reportMs = 60_000;
/** Time after which an unknown partition is a problem, and after which the document of a former owner is deleted. */
const [silentAfterMs, reportKeptMs] = [90_000, 300_000];

type Step = 'conditions' | 'ends' | 'report';

export class ProblemWatch {
  readonly #deps: ProblemWatchDeps;
  readonly #partitions: PartitionWatch;
  readonly #ends: EndsReader;
  readonly #delays = new TickDelays();
  readonly #throttle: LogThrottle;
  /** The problems of this tracker. */
  #own: Problem[] = [];
  /** The partitions that the last round has brought up to date. */
  #known = new WeakSet<OwnedPartition>();
  /** Monotonic times since which partitions have been unknown. */
  #unknownSince = new Map<number, number>();
  readonly #running = new Map<Step | 'round', Promise<void>>();
  /** The last error of each step that keeps failing. */
  readonly #errors = new Map<Step, string>();
  #roundAt = -Infinity;
  #isHurried = false;
  #isLeaving = false;

  constructor(deps: ProblemWatchDeps) {
    this.#deps = deps;
    this.#partitions = new PartitionWatch(deps);
    this.#ends = new EndsReader(deps);
    this.#throttle = new LogThrottle(deps.clock);
  }

  adopted(partition: number): void {
    this.#partitions.adopted(partition);
    this.#ends.forget();
    this.#isHurried = true;
  }

  workerLeft(worker: Worker, isGraceful: boolean): void {
    this.#partitions.workerLeft(worker, isGraceful);
    this.#isHurried = true;
  }

  attemptEnded(execution: Execution, isRetried: boolean): void {
    this.#partitions.attemptEnded(execution, isRetried);
  }

  followerMissed(follower: Unstarted): void {
    this.#partitions.followerMissed(follower);
  }

  /** Begins a round when one is due. Call this every second. */
  tick(): void {
    this.#delays.tick(this.#deps.clock.monotonic());
    void this.#roundAfter(this.#isHurried ? minRoundMs : roundMs);
  }

  /** Returns the problems of the cluster as of the last round. */
  overview(): Overview {
    const { catalog, view, clock } = this.#deps;
    const own = { nodeId: this.#nodeId, problems: this.#own, owners: view.assignment?.owners ?? [] };
    return overviewOf(catalog, { ...own, partitions: this.#knownPartitions }, clock.now());
  }

  /** Brings the overview up to date for a caller, as far as that takes no long wait. */
  async refresh(): Promise<void> {
    const round = this.#roundAfter(minRoundMs).then(() => Promise.all(this.#running.values()));
    await withDeadline(round, minRoundMs, 'looking for problems', this.#deps.clock).catch(() => undefined);
  }

  /** Stores which workers have left, so that the next owner does not take them for crashed. Never rejects. */
  async saveDepartures(): Promise<void> {
    if (!this.#partitions.hasDepartures) return;
    const save = async (): Promise<void> => {
      await this.#running.get('conditions');
      await this.#step('conditions', async () => {
        await this.#partitions.round(this.#open);
      });
    };
    await withDeadline(save(), lastRoundMs, 'a last round', this.#deps.clock).catch(() => undefined);
  }

  /** Stores that this tracker shuts down, so that the others do not miss it. */
  async saveLeave(): Promise<void> {
    const { catalog, clock, member } = this.#deps;
    this.#isLeaving = true;
    await this.#running.get('report');
    const stored = await catalog.find(trackerReports, this.#nodeId);
    const report = {
      partitions: [],
      problems: [],
      ...stored?.value,
      at: clock.now(),
      left: member()?.incarnation ?? '',
    };
    await catalog.put(trackerReports, this.#nodeId, report, stored);
  }

  /** Returns the trackers, and the workers of the owned groups, that went without a Goodbye within the last day. */
  goneNodes(): Node[] {
    const { catalog, groups, directory } = this.#deps;
    return [...groups.partitions.keys()]
      .flatMap((partition) => catalog.documents(partitionReports).get(String(partition))?.value.workers.gone ?? [])
      .filter((worker) => directory.find(worker) === undefined)
      .map(toGoneNode)
      .concat(
        goneTrackers((groups.hasChores && catalog.documents(partitionReports).get('0')?.value.servers) || noWorkers),
      );
  }

  /** Whether the last round has checked everything that this tracker owns. */
  get isComplete(): boolean {
    return (
      this.#errors.size === 0 && this.#knownPartitions.length === this.#open.length && this.storeAway === undefined
    );
  }

  get storeAway(): Problem | undefined {
    return this.#own.find(({ kind }) => kind === 'STORE_AWAY');
  }

  get #nodeId(): string {
    return this.#deps.member()?.nodeId ?? '';
  }

  get #open(): OwnedPartition[] {
    return [...this.#deps.groups.partitions.values()].filter(({ leaving }) => !leaving);
  }

  get #knownPartitions(): number[] {
    return this.#errors.has('ends')
      ? []
      : this.#open.filter((owned) => this.#known.has(owned)).map(({ partition }) => partition);
  }

  #roundAfter(distanceMs: number): Promise<void> {
    const now = this.#deps.clock.monotonic();
    if (now - this.#roundAt < distanceMs || this.#running.has('round'))
      return this.#running.get('round') ?? Promise.resolve();
    [this.#roundAt, this.#isHurried] = [now, false];
    const round = this.#round().finally(() => this.#running.delete('round'));
    this.#running.set('round', round);
    return round;
  }

  /** Checks the store, and starts the steps that need it. They may outlast the round, so that they hide no outage. */
  async #round(): Promise<void> {
    const { clock, catalog } = this.#deps;
    const [startedAt, partitions] = [clock.now(), this.#open];
    const read = await withDeadline(this.#readStore(), storeTimeoutMs, 'a read of the store', clock).catch(
      (error: unknown) => ({ fault: messageOf(error), warnings: undefined }),
    );
    const fault = read.fault ?? this.#errors.get('report');
    const before = [...(catalog.documents(trackerReports).get(this.#nodeId)?.value.problems ?? []), ...this.#own];
    const findings: Finding[] = [
      ...(fault === undefined
        ? this.#silentFindings()
        : [{ kind: 'STORE_AWAY', cause: `tracker ${this.#nodeId}: ${fault}` } as const]),
      ...(read.warnings ?? (this.#own.filter(({ values }) => values['warning']) as Finding[])),
      ...mapFindings(this.#deps, this.#nodeId),
      ...this.#delays.findings(this.#nodeId),
    ];
    this.#own = continued(findings, before, clock.now());
    if (partitions.length === 0) {
      this.#errors.clear();
      // A tracker that stands by, is drained or has lost the registry writes only to begin, keep or end its problems.
      if (read.fault === undefined && before.length + findings.length > 0)
        void this.#step('report', () => this.#report());
    }
    if (read.fault !== undefined || partitions.length === 0) return this.#deps.onRound();
    const ends = this.#step('ends', () => this.#ends.round(startedAt, partitions));
    const conditions = this.#step('conditions', async () => {
      const done = await this.#partitions.round(partitions).catch((error: unknown) => {
        this.#known = new WeakSet();
        throw error;
      });
      this.#known = new WeakSet(partitions.filter(({ partition }) => done.includes(partition)));
    });
    const finished = Promise.all([ends, conditions.then(() => this.#step('report', () => this.#report()))]);
    void withDeadline(finished, minRoundMs, 'a round', clock)
      .catch(() => undefined)
      .then(() => this.#deps.onRound());
  }

  /** Returns the reason why the store cannot be used, or else its warnings. Refreshes the catalog. */
  async #readStore(): Promise<{ fault?: string; warnings?: Finding[] }> {
    const deps = this.#deps;
    const health = await deps.store.health();
    const { state, message } = storeStateOf(deps, health);
    if (state !== 'OK') return { fault: message || `it is ${state}` };
    await deps.catalog.refresh();
    const { ofStore, ofCluster } = await warningsOf(deps, health);
    // Failing chores belong to partition 0, and move with it.
    const warnings = warningFindings([...ofStore, ...ofCluster].filter(({ reason }) => reason !== 'CHORE_FAILS'));
    return { warnings: warnings.map((finding) => ({ ...finding, values: { warning: 'true' } })) };
  }

  #silentFindings(): Finding[] {
    const { view, registry, clock } = this.#deps;
    const now = clock.monotonic();
    // Others have taken over from such a tracker, so its map names former owners.
    const isCutOff = !isGood(registry.state) && this.#open.length === 0;
    const owned = isCutOff ? [] : this.overview().unknown.filter((partition) => view.assignment?.owners[partition]);
    this.#unknownSince = new Map(owned.map((partition) => [partition, this.#unknownSince.get(partition) ?? now]));
    const silent = [...this.#unknownSince].filter(([, since]) => now - since >= silentAfterMs).map(([each]) => each);
    const owners = new Set(silent.map((partition) => view.assignment?.owners[partition]));
    const why =
      [...this.#errors.values()][0] ??
      'the tracker may hang, may be unable to reach the store, or may run an older release';
    const cause = `partitions ${formatRanges(silent)} belong to ${[...owners].join(', ')}; ${why}`;
    return silent.length === 0 ? [] : [{ kind: 'PARTITION_SILENT', count: silent.length, cause }];
  }

  /** Stores the document of this tracker. The owner of partition 0 also deletes those of former owners. */
  async #report(): Promise<void> {
    if (this.#isLeaving) return;
    const { catalog, groups, clock } = this.#deps;
    const now = clock.now();
    const stored = catalog.documents(trackerReports).get(this.#nodeId);
    const report = {
      at: now,
      partitions: this.#knownPartitions,
      problems: this.#own.filter((each) => each !== this.storeAway),
    };
    const isSame = stored !== undefined && JSON.stringify({ ...report, at: stored.value.at }) === stored.body;
    if (!isSame || Math.abs(now - stored.value.at) >= reportMs - roundMs / 2)
      await catalog.put(trackerReports, this.#nodeId, report, stored);
    for (const entry of groups.hasChores ? [...catalog.documents(trackerReports).values()] : [])
      if (Math.abs(now - entry.value.at) > reportKeptMs) await catalog.delete(entry);
  }

  /** Runs a step unless its last run is still going. Never rejects. */
  #step(step: Step, work: () => Promise<void>): Promise<void> {
    const running =
      this.#running.get(step) ??
      work()
        .then(
          () => void this.#errors.delete(step),
          (error: unknown) => {
            this.#errors.set(step, messageOf(error));
            if (step === 'ends') this.#ends.forget();
            if (this.#throttle.shouldLog(`${step} ${messageOf(error)}`))
              this.#deps.log.warn('store.failed', { operation: 'problems', error });
          },
        )
        .finally(() => this.#running.delete(step));
    this.#running.set(step, running);
    return running;
  }
}
