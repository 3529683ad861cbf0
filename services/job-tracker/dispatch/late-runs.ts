import { timeOfId } from '../../../shared/ids.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { CommitPipeline } from '../queue/commit-pipeline.js';
import type { FollowCommits } from '../queue/follow-commits.js';
import type { GroupQueue } from '../queue/owned-groups.js';
import type { ReadyRow, RunPolicy } from '../store/queue-rows.js';
import type { WithStatus } from '../store/status-store.js';

/** The members of a run that decide whether it is too late to begin. A new run has neither retries nor losses. */
type TimedRun = Pick<ReadyRow, 'policy' | 'scheduledAt'> & Partial<Pick<ReadyRow, 'retryTimes' | 'lostTimes'>>;

/** Whether a run has passed its `start_within`, and may not have begun. */
export function isTooLate(run: TimedRun, clock: Pick<Clock, 'now'>): boolean {
  return run.policy.startWithinMs !== undefined && !run.retryTimes && !run.lostTimes && clock.now() > deadlineOf(run);
}

function deadlineOf({ policy, scheduledAt }: TimedRun): number {
  return scheduledAt + (policy.startWithinMs ?? Infinity);
}

export interface LateRunDeps {
  pipeline: CommitPipeline;
  follow: FollowCommits;
  store: WithStatus<'findInstance' | 'listAttempts'>;
  clock: Pick<Clock, 'now'>;
}

/** Ends ready runs that have not begun within their `start_within`. */
export class LateRuns {
  readonly #deps: LateRunDeps;
  /** Policies that have the limit which really applies. */
  readonly #corrected = new WeakSet<RunPolicy>();

  constructor(deps: LateRunDeps) {
    this.#deps = deps;
  }

  /**
   * Takes over a row whose turn has come, if it may be too late. The promise has the row if it must start after all,
   * and rejects if the store fails.
   */
  take(group: GroupQueue, row: ReadyRow): Promise<ReadyRow | undefined> | undefined {
    return isTooLate(row, this.#deps.clock) ? this.#end(group, row) : undefined;
  }

  async #end({ name: nodeGroup, partition }: GroupQueue, row: ReadyRow): Promise<ReadyRow | undefined> {
    const { pipeline, follow, clock } = this.#deps;
    const startWithinMs = this.#corrected.has(row.policy) ? row.policy.startWithinMs : await this.#limitOf(row);
    const corrected = { ...row, policy: { ...row.policy, startWithinMs } };
    this.#corrected.add(corrected.policy);
    if (!isTooLate(corrected, clock)) return corrected;
    const message = `not started: its start_within ended at ${new Date(deadlineOf(corrected)).toISOString()}`;
    const as = { state: 'FAILED', message } as const;
    return new Promise((resolve, reject) => {
      pipeline.add({ kind: 'cancel', partition, nodeGroup, id: row.id, at: clock.now(), as }, (outcome, error) => {
        if (error !== undefined) return reject(error);
        follow.cancelled(nodeGroup, outcome, '', row.type);
        resolve(undefined);
      });
    });
  }

  /** Returns the limit that really applies: none after an attempt that began, and for a manual run one from its creation. */
  async #limitOf({ id, attempts, scheduledAt, policy: { startWithinMs = 0 } }: ReadyRow): Promise<number | undefined> {
    const { status } = this.#deps.store;
    if (attempts > 0 && (await status.listAttempts(id)).some(({ startedAt }) => startedAt > 0)) return undefined;
    const createdAfterMs = timeOfId(id) - scheduledAt;
    const isManual = createdAfterMs > 0 && (await status.findInstance({ id }))?.manual;
    return isManual ? startWithinMs + createdAfterMs : startWithinMs;
  }
}
