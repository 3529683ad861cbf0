import type { PendingJob } from './pending-job.ts';

/** The unanswered jobs of one order key. */
interface Lane {
  /** Jobs in the order of their submits. */
  readonly jobs: PendingJob[];
  /** Number of leading jobs that are in `batch`. */
  sending: number;
  batch: readonly PendingJob[] | undefined;
}

/**
 * Keeps the jobs of an order key in one call at a time. Two calls would repeat and time out independently, so that the
 * later one could reach a new owner, or the FailStore, first.
 */
export class KeyLanes {
  readonly #lanes = new Map<string, Lane>();
  /** Jobs that were left out of their batch. */
  readonly #parked = new Set<PendingJob>();

  get isEmpty(): boolean {
    return this.#lanes.size === 0;
  }

  /** Whether the order key of the job has unanswered jobs. */
  has(job: PendingJob): boolean {
    return this.#laneOf(job) !== undefined;
  }

  /** Puts a job behind the others of its order key, if it has one and may be stored. */
  join(job: PendingJob): void {
    if (job.orderKey === undefined || job.noFailStore) return;
    this.#lanes.getOrInsert(job.orderKey, { jobs: [], sending: 0, batch: undefined }).jobs.push(job);
  }

  /** Returns the jobs of the same order key that were submitted before this one. */
  before(job: PendingJob): PendingJob[] {
    const jobs = this.#laneOf(job)?.jobs ?? [];
    return jobs.slice(0, Math.max(jobs.indexOf(job), 0));
  }

  /** Returns the jobs of a batch that have no earlier job of their key outside it, and parks the others. */
  begin(batch: readonly PendingJob[]): PendingJob[] {
    return batch.filter((job) => {
      const lane = this.#laneOf(job);
      if (lane === undefined) return true;
      if ((lane.batch ?? batch) !== batch || lane.jobs[lane.sending] !== job) {
        this.#parked.add(job);
        return false;
      }
      lane.batch = batch;
      lane.sending++;
      return true;
    });
  }

  /** Ends the jobs that `begin` returned. Returns the parked jobs that are next, at most `limit` of each key. */
  end(jobs: readonly PendingJob[], limit: number): PendingJob[] {
    const next: PendingJob[] = [];
    for (const job of jobs) {
      const lane = this.#laneOf(job);
      if (lane?.batch === undefined) continue;
      lane.jobs.splice(0, lane.sending);
      lane.sending = 0;
      lane.batch = undefined;
      if (lane.jobs.length === 0) this.#lanes.delete(job.orderKey ?? '');
      else for (const later of lane.jobs.slice(0, limit)) if (this.#parked.delete(later)) next.push(later);
    }
    return next;
  }

  #laneOf({ orderKey, noFailStore }: PendingJob): Lane | undefined {
    return orderKey === undefined || noFailStore ? undefined : this.#lanes.get(orderKey);
  }
}
