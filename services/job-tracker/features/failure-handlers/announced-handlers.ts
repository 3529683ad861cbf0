/**
 * Starts the handlers that workers announce among the rules of a type, and that each run has in its policy.
 *
 * The next run of a task waits for a cancel handler without any knowledge of the stores or the dispatcher, which start runs in
 * many ways: its attempt is undone before the task leaves. The end of the handler makes it due again. A new owner does
 * not know who waits, so the run also comes back by itself.
 */
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { WorkerDirectory } from '../../core/dispatch/worker-directory.ts';
import type { CommitPipeline } from '../../core/queue/commit-pipeline.ts';
import type { FollowCommits } from '../../core/queue/follow-commits.ts';
import type { Execution, OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { wantsCleanUp, wantsFailureHandler } from './handler-job.ts';
import { announcedWatermarks, type OwedHandlerDeps, OwedHandlers } from './owed-handlers.ts';

export interface AnnouncedHandlerDeps extends Omit<OwedHandlerDeps, 'onCleanedUp' | 'onError'> {
  groups: Pick<OwnedGroups, 'partitions' | 'partitionOf' | 'group' | 'isOpen'>;
  directory: Pick<WorkerDirectory, 'ofGroup'>;
  pipeline: Pick<CommitPipeline, 'barrier' | 'add'>;
  follow: Pick<FollowCommits, 'hurried'>;
  log: Logger;
}

/** Time after which a run that waits for a cancel handler comes back by itself. */
const comeBackMs = 10_000;
/** Wait of a run while the store does not say whether its task has a cancel handler. */
const unknownMs = 1_000;

export class AnnouncedHandlers {
  readonly #deps: AnnouncedHandlerDeps;
  readonly #throttle: LogThrottle;
  readonly #groups = new Map<string, { owed: OwedHandlers; waiting: Map<string, Set<string>> }>();

  constructor(deps: AnnouncedHandlerDeps) {
    this.#deps = deps;
    this.#throttle = new LogThrottle(deps.clock);
  }

  /** Admits the jobs for the ends that were stored before the call, and resolves with their number. Never rejects. */
  async pass(): Promise<number> {
    const names = new Set([...this.#deps.catalog.documents(announcedWatermarks).keys(), ...this.#groups.keys()]);
    const passes = [...names].flatMap((name) => {
      const owed = this.#owedOf(name, true);
      return owed === undefined || owed.owned.leaving ? [] : [owed.pass()];
    });
    return (await Promise.all(passes)).reduce((sum, admitted) => sum + admitted, 0);
  }

  /** Returns the groups whose handlers wait, with the reason. */
  held(): { nodeGroup: string; refusal: string }[] {
    return [...this.#groups].flatMap(([nodeGroup, { owed }]) =>
      owed.refusal ? [{ nodeGroup, refusal: owed.refusal }] : [],
    );
  }

  /** Whether the job of a run's handler may still be admitted. Call `pass` first. */
  mayStart(run: InstanceRow): boolean {
    const owed = (wantsCleanUp(run) || wantsFailureHandler(run)) && this.#owedOf(run.nodeGroup, false);
    return owed ? run.endedAt > owed.knownUntil || owed.isOpen(run) : false;
  }

  /** Returns the id of the cancelled run for whose handler a run waits. */
  awaitedBy({ id, nodeGroup, taskId, state }: InstanceRow): string | undefined {
    const { owed, waiting } = this.#groups.get(nodeGroup) ?? {};
    return state === 'WAITING' && waiting?.get(taskId)?.has(id) ? owed?.cancelledOf(taskId) : undefined;
  }

  /** See `CommitListener.mayNeedHandler`. */
  mayNeedHandler(nodeGroup: string, id: string, execution?: Execution): void {
    const { declared } = this.#deps.directory.ofGroup(nodeGroup);
    const hasHandlers = execution !== undefined || declared.values().some(({ rules }) => rules.handlers);
    this.#owedOf(nodeGroup, hasHandlers)?.read(id);
  }

  /** Handles the end of any run. */
  ended(id: string): void {
    for (const { owed } of this.#groups.values()) owed.ended(id);
  }

  /** See `TaskSenderDeps.heldUntil`. */
  heldUntil(execution: Execution, job: Buffer): Promise<number | undefined> | undefined {
    const { id, nodeGroup, policy } = execution;
    // Later attempts count too: an owner may have died before it could undo the first.
    const isPart = policy.parent !== undefined;
    const hasHandlers = policy.handlers !== undefined;
    const owed = isPart && !hasHandlers ? undefined : this.#owedOf(nodeGroup, hasHandlers);
    if (owed === undefined) return undefined;
    owed.isBusy = true;
    if (owed.isSettled) return undefined;
    const { clock } = this.#deps;
    const decide = (): number | undefined => {
      // A part waits only for the watermark.
      if (isPart) return undefined;
      const { task_id: taskId } = readGivenFields(job);
      if (owed.cancelledOf(taskId) === undefined) return undefined;
      this.#groups
        .get(nodeGroup)
        ?.waiting.getOrInsertComputed(taskId, () => new Set())
        .add(id);
      return clock.now() + comeBackMs;
    };
    return owed.known().then(decide, () => clock.now() + unknownMs);
  }

  /**
   * Returns the handlers of an owned group that has a watermark.
   *
   * @param hasHandlers whether it must get one otherwise
   */
  #owedOf(nodeGroup: string, hasHandlers: boolean): OwedHandlers | undefined {
    const { groups, catalog } = this.#deps;
    const known = this.#groups.get(nodeGroup)?.owed;
    if (known === undefined && !hasHandlers && !catalog.documents(announcedWatermarks).has(nodeGroup)) return undefined;
    const owned = groups.partitions.get(groups.partitionOf(nodeGroup));
    if (owned === undefined) return void this.#groups.delete(nodeGroup);
    if (known?.owned === owned) return known;
    const waiting = new Map<string, Set<string>>();
    const onCleanedUp = (taskId: string): void => {
      for (const id of waiting.get(taskId) ?? []) this.#wake(nodeGroup, owned.partition, id);
      waiting.delete(taskId);
    };
    const onError = (error: unknown): void => this.#logFailure(error);
    const owed = new OwedHandlers({ ...this.#deps, onCleanedUp, onError }, nodeGroup, owned);
    this.#groups.set(nodeGroup, { owed, waiting });
    return owed;
  }

  #wake(nodeGroup: string, partition: number, id: string): void {
    const { groups, pipeline, follow, clock } = this.#deps;
    // The undoing of its attempt may be on its way to the pipeline.
    clock.soon(() => {
      if (!groups.isOpen(partition)) return;
      pipeline.add({ kind: 'hurry', partition, nodeGroup, id, at: clock.now(), onlyWakes: true }, (outcome, error) => {
        if (error === undefined) follow.hurried(groups.group(nodeGroup, partition), id, outcome);
      });
    });
  }

  #logFailure(error: unknown): void {
    if (this.#throttle.shouldLog(messageOf(error)))
      this.#deps.log.warn('store.failed', { operation: 'handlers', error });
  }
}
