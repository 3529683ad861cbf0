import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import { timeOfId } from '../../../../shared/ids.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { CommitPipeline } from '../queue/commit-pipeline.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import type { GroupQueue } from '../queue/owned-groups.ts';
import type { ReadyRow, RunPolicy } from '../../store/queue-rows.ts';
import type { WithStatus } from '../../store/status-store.ts';

/** The members of a run that decide whether it is too late to begin. A new run has neither retries nor losses. */
interface TimedRun extends Pick<ReadyRow, 'scheduledAt'>, Partial<Pick<ReadyRow, 'retryTimes' | 'lostTimes'>> {
  policy: Pick<RunPolicy, 'startWithinMs'>;
}

type GroupName = Pick<GroupQueue, 'name' | 'partition'>;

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

/** Ends runs that have not begun within their `start_within`. */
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

  /** Ends a stored run of a schedule if it is too late, although its turn has not come. Rejects if the store fails. */
  async endIfLate(group: GroupName, id: string): Promise<void> {
    const { store, clock } = this.#deps;
    const stored = await store.status.findInstance({ id });
    const startWithinMs = stored?.job && readGivenFields(stored.job).start_within;
    if (stored === undefined || !startWithinMs) return;
    const run = { ...stored, policy: { startWithinMs: await this.#limitOf(stored, startWithinMs) } };
    if (isTooLate(run, clock)) await this.#fail(group, run);
  }

  async #end(group: GroupName, row: ReadyRow): Promise<ReadyRow | undefined> {
    const { startWithinMs: given = 0 } = row.policy;
    const startWithinMs = this.#corrected.has(row.policy) ? given : await this.#limitOf(row, given);
    const corrected = { ...row, policy: { ...row.policy, startWithinMs } };
    this.#corrected.add(corrected.policy);
    return isTooLate(corrected, this.#deps.clock) ? this.#fail(group, corrected) : corrected;
  }

  #fail({ name: nodeGroup, partition }: GroupName, run: TimedRun & Pick<ReadyRow, 'id' | 'type'>): Promise<undefined> {
    const { pipeline, follow, clock } = this.#deps;
    const message = `not started: its start_within ended at ${new Date(deadlineOf(run)).toISOString()}`;
    const as = { state: 'FAILED', message } as const;
    return new Promise((resolve, reject) => {
      pipeline.add({ kind: 'cancel', partition, nodeGroup, id: run.id, at: clock.now(), as }, (outcome, error) => {
        if (error !== undefined) return reject(error);
        follow.cancelled(nodeGroup, outcome, '', run.type);
        resolve(undefined);
      });
    });
  }

  /** Returns the limit that really applies: none after an attempt that began, and for a manual run one from its creation. */
  async #limitOf(
    { id, attempts, scheduledAt }: Pick<ReadyRow, 'id' | 'attempts' | 'scheduledAt'>,
    startWithinMs: number,
  ): Promise<number | undefined> {
    const { status } = this.#deps.store;
    if (attempts > 0 && (await status.listAttempts(id)).some(({ startedAt }) => startedAt > 0)) return undefined;
    const createdAfterMs = timeOfId(id) - scheduledAt;
    const isManual = createdAfterMs > 0 && (await status.findInstance({ id }))?.manual;
    return isManual ? startWithinMs + createdAfterMs : startWithinMs;
  }
}
