import type { Clock } from '../../../../../shared/time/clock.ts';
import type { CommitPipeline } from '../../../core/queue/commit-pipeline.ts';
import type { FollowCommits } from '../../../core/queue/follow-commits.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { UnguardedRuns } from './unguarded-runs.ts';
import { countUnheld, type GuardedTask, type OwnedRun } from './guarded-runs.ts';

const retryMs = 500;

/** Releases held runs when the limit of their schedule allows it, oldest first. */
export class HeldRuns {
  readonly #groups: OwnedGroups;
  readonly #pipeline: CommitPipeline;
  readonly #follow: FollowCommits;
  readonly #unguarded: UnguardedRuns;
  readonly #clock: Clock;
  /** Tasks whose runs are being counted. */
  readonly #counting = new Set<GuardedTask>();

  constructor(
    groups: OwnedGroups,
    pipeline: CommitPipeline,
    follow: FollowCommits,
    unguarded: UnguardedRuns,
    clock: Clock,
  ) {
    this.#groups = groups;
    this.#pipeline = pipeline;
    this.#follow = follow;
    this.#unguarded = unguarded;
    this.#clock = clock;
  }

  /** Releases as many held runs as the limit allows. Called again for runs that are still being committed. */
  releaseNext(task: GuardedTask): void {
    if (!this.#groups.isOpen(task.partition)) return;
    if (!task.counted && task.runs.some(({ phase }) => phase === 'held')) return this.#count(task);
    for (let places = task.limit - countUnheld(task); places > 0; places--) {
      const next = task.runs.find(({ phase, seq }) => phase === 'held' && seq !== undefined);
      if (next?.seq === undefined) return;
      this.#release(task, next, next.seq);
    }
  }

  #count(task: GuardedTask): void {
    const owned = this.#groups.partitions.get(task.partition);
    if (owned === undefined || this.#counting.has(task)) return;
    this.#counting.add(task);
    this.#unguarded.count(owned, task, (isOwned) => {
      this.#counting.delete(task);
      if (isOwned) this.releaseNext(task);
    });
  }

  #release(task: GuardedTask, run: OwnedRun, seq: number): void {
    const { partition, nodeGroup } = task;
    const owned = this.#groups.partitions.get(partition);
    // The run counts as active before the commit.
    run.phase = 'active';
    this.#pipeline.add({ kind: 'release', partition, nodeGroup, seq, at: this.#clock.now() }, (outcome, error) => {
      // The partition was loaded again, and the load has the run's state.
      if (this.#groups.partitions.get(partition) !== owned) return;
      if (error !== undefined) {
        run.phase = 'held';
        this.#clock.after(retryMs, () => this.releaseNext(task), { unref: true });
        return;
      }
      const { ready, waitingUntil } = outcome;
      if (ready !== undefined) this.#follow.released(this.#groups.group(nodeGroup, partition), ready);
      if (waitingUntil !== undefined) this.#follow.waits(this.#groups.group(nodeGroup, partition), waitingUntil);
    });
  }
}
