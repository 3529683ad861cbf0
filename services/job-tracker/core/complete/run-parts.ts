import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { PartitionListener } from '../ownership/ownership-ports.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import type { Execution, GroupQueue, OwnedGroups, OwnedPartition } from '../queue/owned-groups.ts';
import { partPrefixOf, prefixOf } from '../../../../shared/workflow/part-id.ts';
import type { RunPolicy } from '../../store/queue-rows.ts';
import type { Admit, Cancel } from '../../store/transitions.ts';
import { hasParts } from '../queue/part-pages.ts';
import { ownsParts } from '../queue/running-parts.ts';
import { partsTask } from '../../store/task-key.ts';
import type { EndingRuns } from './ending-runs.ts';
import type { WithStatus } from '../../store/status-store.ts';

const retryMs = 1_000;
/** Maximum number of runs that are remembered as cleared. */
const maxClearedRuns = 1_000;

/** Partition and group of a run's parts. */
type Place = Pick<Admit, 'partition' | 'nodeGroup'>;

interface Run extends Place {
  /** Number of parts that were added since the takeover. */
  parts: number;
  /** Whether an attempt has said that it only waits for its parts. */
  hasWaited: boolean;
  /** Whether the store has parts of it from before the takeover. */
  hasEarlierParts?: true;
}

/**
 * Cancels the parts that are left when their run ends or is cancelled. To the store, a part is an ordinary instance: only
 * its key says to which run it belongs, and nothing changes in the row of the run. A run ends only when its parts have
 * stopped (settle-attempt.ts), so that the next run of its task does not overlap with them.
 *
 * On failure: a cancel that fails is tried again after a second, under the same ownership. An owner that dies between the end of a run and the
 * cancel of its parts leaves them behind, and so does one that never knew of them. Therefore no part starts before its
 * owner has seen that the run lives.
 */
export class RunParts implements PartitionListener {
  readonly #groups: OwnedGroups;
  readonly #ending: () => EndingRuns;
  readonly #follow: FollowCommits;
  readonly #store: WithStatus<'findInstance' | 'listByIds'>;
  readonly #clock: Clock;
  readonly #maxParts: number;
  /** Live runs that have had parts since their partition was taken over. */
  readonly #runs = new Map<string, Run>();
  /** The same runs, by the prefix of their parts' ids. */
  readonly #byPrefix = new Map<string, string>();
  /** Pending cancels. */
  readonly #cancels = new Set<Promise<void>>();
  /** Pending checks, by run. */
  readonly #checks = new Map<string, { partition: number; done: Promise<void> }>();
  /** Runs whose parts a check has cancelled. Their outdated rows in memory may pass: the store refuses to start them. */
  readonly #cleared = new Set<string>();

  constructor(
    groups: OwnedGroups,
    ending: () => EndingRuns,
    follow: FollowCommits,
    store: WithStatus<'findInstance' | 'listByIds'>,
    clock: Clock,
    maxParts: number,
  ) {
    this.#groups = groups;
    this.#ending = ending;
    this.#follow = follow;
    this.#store = store;
    this.#clock = clock;
    this.#maxParts = maxParts;
  }

  /** Resolves when the parts of everything that was cancelled so far are cancelled too. */
  get cancelled(): Promise<unknown> | undefined {
    return this.#cancels.size === 0 ? undefined : Promise.all(this.#cancels);
  }

  /** Counts a part that is being stored. */
  added({ partition, nodeGroup, policy: { parent } }: Admit): void {
    if (parent === undefined) return;
    this.#track(parent, partition, nodeGroup);
    this.#count(parent, 1);
  }

  /** Takes back the count of a part that was a repeat or was refused. */
  notStored({ policy: { parent } }: Admit): void {
    if (parent !== undefined) this.#count(parent, -1);
  }

  /** Whether the run of a part may have one more. */
  hasRoom({ policy }: Admit): boolean {
    return (this.#runs.get(policy.parent ?? '')?.parts ?? 0) < this.#maxParts;
  }

  refusal({ policy }: Admit): LtsError {
    return new LtsError(
      'TOO_MANY_PARTS',
      `run ${policy.parent} has ${this.#maxParts} parts; add fewer and larger ones, or raise --max-parts of the JobTrackers`,
    );
  }

  /**
   * Checks a job before its start. If it is a part whose run may be over, it must wait for the returned promise, which
   * never rejects.
   */
  check(place: Place, { parent }: Pick<RunPolicy, 'parent'>): Promise<void> | undefined {
    return parent === undefined ? undefined : this.#check(parent, place);
  }

  /** Records the worker's report that a run only waits for its parts. */
  waits(execution: Execution): void {
    this.#groups.waitForParts(execution);
    this.#track(execution.id, execution.partition, execution.nodeGroup).hasWaited = true;
  }

  /**
   * Asks the store whether a run that reports a success has parts that have not ended, or that its cancel has ended.
   * Undefined if it cannot have any.
   *
   * @param stored resolves when the parts that were added so far are stored
   */
  hasUnfinished(execution: Execution, stored: () => Promise<unknown>): Promise<boolean> | undefined {
    if (this.#runs.size === 0 || !this.#runs.has(execution.id)) return undefined;
    return stored().then(
      async () =>
        (await hasParts(this.#store, execution, ['WAITING', 'READY', 'EXECUTING'])) ||
        (execution.cancelling && hasParts(this.#store, execution, ['CANCELLING', 'CANCELLED'])),
    );
  }

  /** Whether a live run is known to have parts. After a takeover that needs one on a worker, or `findParts`. */
  hasParts(runId: string): boolean {
    const run = this.#runs.get(runId);
    if (run === undefined) return false;
    return run.parts > 0 || run.hasWaited || run.hasEarlierParts === true || this.#groups.runningParts.has(runId);
  }

  /**
   * Asks the store whether an earlier attempt has added parts, so that `hasParts` is exact. Undefined if there is no need.
   * Resolves with false after a pause if the store has failed.
   */
  findParts(execution: Execution): Promise<boolean> | undefined {
    const { id, partition, nodeGroup } = execution;
    if (!ownsParts(execution) || this.hasParts(id)) return undefined;
    const onRead = (isFound: boolean): boolean => {
      if (isFound && this.#groups.executions.get(id) === execution)
        this.#track(id, partition, nodeGroup).hasEarlierParts = true;
      return true;
    };
    return hasParts(this.#store, execution).then(onRead, () => this.#clock.sleep(retryMs).then(() => false));
  }

  /** Returns the live run of which an instance may be a part. */
  runOf(id: string): string | undefined {
    return this.#byPrefix.size === 0 ? undefined : this.#byPrefix.get(prefixOf(id));
  }

  /**
   * Cancels the parts of a run that is about to end. Undefined if none is on a worker or can get there before that end.
   *
   * @param isOwnEnd the run has ended by itself, which it does after its parts
   */
  cancelBeforeEnd({ id, partition, nodeGroup }: Execution, isOwnEnd: boolean): Promise<void> | undefined {
    if (!this.#groups.runningParts.has(id) && (isOwnEnd || !this.#runs.has(id))) return undefined;
    return this.#cancel(id, { partition, nodeGroup });
  }

  /** Each attempt that was started under an earlier owner may have added parts. */
  adopted(partition: number): void {
    this.dropped([partition]);
    const adopted = [...this.#groups.executions.values()].filter((execution) => execution.partition === partition);
    for (const execution of adopted) {
      if (ownsParts(execution)) void this.#check(execution.id, execution);
      void this.check(execution, execution.policy);
    }
  }

  dropped(partitions: readonly number[]): void {
    for (const [runId, { partition }] of this.#runs) if (partitions.includes(partition)) this.#forget(runId);
    for (const [runId, { partition }] of this.#checks) if (partitions.includes(partition)) this.#checks.delete(runId);
    this.#cleared.clear();
  }

  /**
   * Handles the end of a run. If it ended between two attempts, its parts may still be on workers: the returned promise
   * then resolves when they have stopped.
   */
  ended(runId: string): Promise<void> | undefined {
    const place = this.#runs.size === 0 ? undefined : this.#runs.get(runId);
    if (place === undefined) return undefined;
    this.#forget(runId);
    const cancelled = this.#cancel(runId, place);
    const { runningParts } = this.#groups;
    if (!runningParts.has(runId)) return undefined;
    // A step still counts as running for its own run.
    const parent = this.runOf(runId);
    runningParts.add(parent);
    return cancelled.then(() => runningParts.stopped(runId)).then(() => runningParts.remove(parent));
  }

  /**
   * Handles a run that was cancelled between two attempts. An earlier attempt may have added parts, perhaps under
   * another owner.
   */
  retryCancelled({ name: nodeGroup, partition }: GroupQueue, runId: string): void {
    this.#track(runId, partition, nodeGroup);
  }

  /** Handles a run that was asked to stop. An earlier attempt may have added parts under another owner. */
  cancelling(execution: Execution): void {
    const { id, partition, nodeGroup, attempt } = execution;
    if (attempt > 1 && ownsParts(execution)) this.#track(id, partition, nodeGroup);
    const place = this.#runs.get(id);
    if (place !== undefined) void this.#cancel(id, place);
  }

  #check(runId: string, { partition, nodeGroup }: Place): Promise<void> | undefined {
    const pending = this.#checks.get(runId)?.done;
    if (pending !== undefined || this.#runs.has(runId) || this.#cleared.has(runId)) return pending;
    // The run is tracked first, so that an end during the check is not missed.
    this.#track(runId, partition, nodeGroup);
    if (this.#groups.executions.get(runId)?.cancelling === false) return undefined;
    const done = this.#clearIfOver(runId, { partition, nodeGroup }).finally(() => {
      if (this.#checks.get(runId)?.done === done) this.#checks.delete(runId);
    });
    this.#checks.set(runId, { partition, done });
    return done;
  }

  async #clearIfOver(runId: string, place: Place): Promise<void> {
    const owned = this.#groups.partitions.get(place.partition);
    try {
      const run = await this.#store.status.findInstance({ id: runId });
      if (run?.endedAt === 0 && run.state !== 'CANCELLING') return;
    } catch {
      // The next check asks again.
      if (this.#groups.executions.get(runId)?.cancelling !== false) this.#forget(runId);
      return this.#clock.sleep(retryMs);
    }
    if (this.#groups.partitions.get(place.partition) !== owned) return;
    this.#forget(runId);
    void this.#cancel(runId, place);
    await this.cancelled;
    if (this.#groups.partitions.get(place.partition) !== owned) return;
    if (this.#cleared.size >= maxClearedRuns) this.#cleared.clear();
    this.#cleared.add(runId);
  }

  #count(runId: string, by: 1 | -1): void {
    const run = this.#runs.get(runId);
    if (run !== undefined) run.parts += by;
  }

  #track(runId: string, partition: number, nodeGroup: string): Run {
    let run = this.#runs.get(runId);
    if (run !== undefined) return run;
    this.#runs.set(runId, (run = { partition, nodeGroup, parts: 0, hasWaited: false }));
    this.#byPrefix.set(partPrefixOf(runId), runId);
    return run;
  }

  #forget(runId: string): void {
    if (this.#runs.delete(runId)) this.#byPrefix.delete(partPrefixOf(runId));
  }

  #cancel(runId: string, place: Place): Promise<void> {
    const owned = this.#groups.partitions.get(place.partition);
    const cancel = new Promise<void>((resolve) => this.#cancelNow(runId, place, owned, resolve)).finally(() =>
      this.#cancels.delete(cancel),
    );
    this.#cancels.add(cancel);
    return cancel;
  }

  #cancelNow(runId: string, place: Place, owned: OwnedPartition | undefined, resolve: () => void): void {
    // The next owner checks the run before it starts a part. After a rewind, the run may live again.
    if (owned === undefined || this.#groups.partitions.get(place.partition) !== owned) return resolve();
    const cancel: Cancel = {
      kind: 'cancel',
      partition: place.partition,
      nodeGroup: place.nodeGroup,
      taskId: partsTask(runId),
      at: this.#clock.now(),
    };
    this.#ending().end(cancel, 'cancel', (outcome, error) => {
      if (error === undefined) {
        this.#follow.cancelled(place.nodeGroup, outcome, `run ${runId} has ended or was cancelled`);
        return resolve();
      }
      this.#clock.after(retryMs, () => this.#cancelNow(runId, place, owned, resolve), { unref: true });
    });
  }
}
