import type { Clock } from '../../../../shared/time/clock.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { CommitPipeline, Settle } from '../queue/commit-pipeline.ts';
import type { OwnedGroups, OwnedPartition } from '../queue/owned-groups.ts';
import type { Alter, AlterOutcome, LeftRuns } from '../../store/schedule-store.ts';
import type { Cancel, CancelOutcome } from '../../store/transitions.ts';

/** Maximum number of runs in one transition, because more would delay all other commits. */
const maxRunsPerTransition = 1_000;
const retryMs = 500;

/**
 * Ends the waiting runs of a task, possibly hundreds of thousands, when its schedule is suspended or deleted or the
 * task is cancelled.
 *
 * A few runs end in the transition that requests it. If the store reports many, the task is halted: none of its runs
 * starts until all have ended, while the rest of the group continues. Then the transition is sent again. Earlier starts
 * are ahead of it in the pipeline, so it finds those runs on their workers. It ends a part of the runs and is answered.
 * The others end in transitions of their own, between all other commits.
 *
 * The store records which runs remain. After a crash or takeover the new owner loads that record before anything
 * starts. A failed transition is repeated after 500 ms.
 */
export class EndingRuns {
  readonly #groups: OwnedGroups;
  readonly #pipeline: CommitPipeline;
  readonly #dispatcher: Dispatcher;
  readonly #follow: FollowCommits;
  readonly #clock: Clock;

  constructor(deps: {
    groups: OwnedGroups;
    pipeline: CommitPipeline;
    dispatcher: Dispatcher;
    follow: FollowCommits;
    clock: Clock;
  }) {
    this.#groups = deps.groups;
    this.#pipeline = deps.pipeline;
    this.#dispatcher = deps.dispatcher;
    this.#follow = deps.follow;
    this.#clock = deps.clock;
  }

  /** Stores the transition. `settle` gets the outcome, and memory must follow it like that of any other transition. */
  end<T extends Alter | Cancel>(t: T, by: LeftRuns['by'], settle: Settle<T>): void {
    const { partition, nodeGroup } = t;
    this.#pipeline.add<T>({ ...t, bound: { max: maxRunsPerTransition, halted: false } }, (...tried) => {
      if (tried[0] === undefined || !isTooMuch(tried[0])) return settle(...tried);
      const { taskId = '' } = t;
      this.#halt(partition, nodeGroup, taskId);
      this.#pipeline.add<T>({ ...t, bound: { max: maxRunsPerTransition, halted: true } }, (...ended) => {
        settle(...ended);
        const owned = this.#groups.partitions.get(partition);
        if (ended[0]?.left === true && owned !== undefined) this.#endNextPart(owned, { nodeGroup, taskId, by });
        else this.#resume(partition, nodeGroup, taskId);
      });
    });
  }

  /** Continues with the remaining runs of a loaded partition, before any of its jobs starts. */
  adopted(partition: number, left: readonly LeftRuns[]): void {
    const owned = this.#groups.partitions.get(partition);
    if (owned === undefined) return;
    for (const each of left) {
      this.#halt(partition, each.nodeGroup, each.taskId);
      this.#endNextPart(owned, each);
    }
  }

  #endNextPart(owned: OwnedPartition, left: LeftRuns): void {
    const { partition } = owned;
    if (!this.#isOpen(owned)) return this.#resume(partition, left.nodeGroup, left.taskId);
    this.#pipeline.add(
      { kind: 'endRuns', partition, ...left, max: maxRunsPerTransition, at: this.#clock.now() },
      (ended, error) => {
        // The partition was loaded again, and the load has returned the remaining runs.
        if (!this.#isOwned(owned)) return this.#resume(partition, left.nodeGroup, left.taskId);
        if (error !== undefined)
          return void this.#clock.after(retryMs, () => this.#endNextPart(owned, left), { unref: true });
        // Memory also follows while the partition is being released, because transitions under way are still stored.
        this.#follow.cancelled(left.nodeGroup, { cancelled: ended.cancelled, cancelling: [] });
        if (ended.left) this.#endNextPart(owned, left);
        else this.#resume(partition, left.nodeGroup, left.taskId);
      },
    );
  }

  #isOpen(owned: OwnedPartition): boolean {
    return this.#isOwned(owned) && !owned.leaving;
  }

  #isOwned(owned: OwnedPartition): boolean {
    return this.#groups.partitions.get(owned.partition) === owned;
  }

  #halt(partition: number, nodeGroup: string, taskId: string): void {
    this.#groups.halt(nodeGroup, taskId);
    this.#dispatch(partition, nodeGroup);
  }

  #resume(partition: number, nodeGroup: string, taskId: string): void {
    this.#groups.resume(nodeGroup, taskId);
    this.#dispatch(partition, nodeGroup);
  }

  #dispatch(partition: number, nodeGroup: string): void {
    if (this.#groups.isOpen(partition)) this.#dispatcher.dispatch(this.#groups.group(nodeGroup, partition));
  }
}

function isTooMuch(outcome: AlterOutcome | CancelOutcome): boolean {
  return outcome.kind === 'alter' ? outcome.result === 'many' : outcome.many === true;
}
