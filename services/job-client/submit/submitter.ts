import type { Metadata } from '@grpc/grpc-js';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { rejectedResult } from '../../../shared/grpc/submit-refusal.ts';
import type { Timer } from '../../../shared/time/clock.ts';
import type { CallDeps } from '../discover/call-owner.ts';
import type { UnsentJobs } from '../unsent/unsent-jobs.ts';
import { Batcher } from './batcher.ts';
import { KeyLanes } from './key-lanes.ts';
import { isAwaited, type PendingJob, type ResultSink } from './pending-job.ts';
import { rejected, sendBatch } from './send-batch.ts';

/** Limits and timeout for sending jobs. */
export interface SubmitterSettings {
  /** Maximum time without a tracker that accepts the job, in milliseconds. Then it is stored or refused. */
  timeoutMs: number;
  /** Maximum jobs and bytes in flight in this process. Further jobs wait or are refused. */
  maxJobs: number;
  maxBytes: number;
  /** Store for jobs that could not be sent. Without it they are refused. */
  unsentJobs: UnsentJobs | undefined;
}

/** Limits of one call. The contract allows 1,000 jobs or 4 MiB. */
const maxJobsPerCall = 500;
const maxBytesPerCall = 3 * 1024 * 1024;
const maxCallsInFlight = 8;
const windowMs = 2;

/** Time before a caller's deadline that is kept for storing and replying: this share of its time, up to the maximum. */
const replyShare = 0.25;
const maxReplyMs = 1_000;

const deadlineNear = new LtsError(
  'DEADLINE_PASSED',
  'no JobTracker accepted the job before the deadline of the call; send the same ids again',
);

const finalOutcomes = ['ACCEPTED', 'DUPLICATE_IGNORED', 'REPLACED', 'STORED_LOCALLY', 'REJECTED'];

/**
 * Sends each job to its owner in a batch. A job goes to the FailStore instead if it must queue behind jobs that wait
 * there, or if no tracker accepts it in time.
 */
export class Submitter {
  /** Numbers of the results that callers have got, by outcome. */
  readonly outcomes = new Map(finalOutcomes.map((outcome) => [`SUBMIT_OUTCOME_${outcome}`, 0]));
  readonly #deps: CallDeps;
  readonly #settings: SubmitterSettings;
  /** Batchers by owner, or '' while it is unknown. Jobs from a FailStore (`late`) have separate ones. */
  readonly #batchers = new Map<string, Batcher>();
  readonly #room: (() => void)[] = [];
  readonly #lanes = new KeyLanes();
  #jobs = 0;
  #bytes = 0;

  constructor(deps: CallDeps, settings: SubmitterSettings) {
    this.#deps = deps;
    this.#settings = settings;
  }

  /** Whether more jobs may be submitted now. */
  get hasRoom(): boolean {
    return this.#jobs < this.#settings.maxJobs && this.#bytes < this.#settings.maxBytes;
  }

  /** Resolves when more jobs may be submitted. */
  whenRoom(): Promise<void> {
    if (this.hasRoom) return Promise.resolve();
    return new Promise((resolve) => this.#room.push(resolve));
  }

  /** Throws TOO_MANY_CALLS if too many jobs are in flight. */
  requireRoom(): void {
    if (this.hasRoom) return;
    throw new LtsError(
      'TOO_MANY_CALLS',
      `${this.#jobs} jobs with ${this.#bytes} bytes are on their way to the JobTracker; back off and send the same ids again`,
    );
  }

  /** Submits a job. Its sink always gets an answer. */
  submit(job: PendingJob): void {
    const { unsentJobs } = this.#settings;
    try {
      // If earlier jobs of its key are still in flight, the job waits for them first, so that the FailStore gets all in order.
      if (!job.noFailStore && unsentJobs?.holds(job.nodeGroup, job.taskId, job.orderKey) && !this.#lanes.has(job))
        return unsentJobs.add(job);
    } catch (error) {
      return job.sink.settle(job.index, rejected(job, toLtsError(error)));
    }
    if (unsentJobs !== undefined) this.#lanes.join(job);
    this.#jobs++;
    this.#bytes += job.bytes.length;
    this.#batcherOf(job).add(job);
  }

  /**
   * Answers the submitted jobs of one call shortly before its deadline, if no tracker has done so by then. They are
   * stored, or refused if they may not be stored. Cancel the timer when all have their results.
   */
  answerWithin(leftMs: number, jobs: readonly PendingJob[]): Timer {
    const waitMs = leftMs - Math.min(leftMs * replyShare, maxReplyMs);
    return this.#deps.clock.after(Math.max(waitMs, 0), () => this.#answerNow(jobs.filter(isAwaited)));
  }

  /** Submits jobs with the token of their caller, and so in a batch of their own, which is never stored. */
  async submitAs(submitAs: Metadata, jobs: PendingJob[]): Promise<void> {
    const unsent = await sendBatch({ ...this.#deps, submitAs }, jobs, this.#settings.timeoutMs);
    for (const job of unsent.jobs) job.sink.settle(job.index, rejected(job, unsent.why));
  }

  /** Resolves when all submitted jobs have their answers. */
  async whenIdle(): Promise<void> {
    while (this.#jobs > 0) await Promise.all([...this.#batchers.values()].map((batcher) => batcher.whenIdle()));
    this.#settings.unsentJobs?.flush();
  }

  /**
   * Answers jobs whose caller's deadline is near: puts them into the FailStore, or refuses them. Jobs of other callers in
   * these groups still go to the tracker, since they may have time to wait for it.
   */
  #answerNow(jobs: readonly PendingJob[]): void {
    const { unsentJobs } = this.#settings;
    const orderKeys = new Set<string | undefined>();
    for (const job of jobs) {
      // A call may be on its way, so a tracker may still accept the job.
      job.mayBeStored = true;
      if (unsentJobs === undefined || job.noFailStore) {
        job.sink.settle(job.index, rejected(job, deadlineNear));
        continue;
      }
      // Earlier jobs of the key that are still in flight go into the FailStore first, to keep their order.
      if (!orderKeys.has(job.orderKey))
        for (const earlier of this.#lanes.before(job)) if (isAwaited(earlier)) unsentJobs.addCopy(earlier);
      orderKeys.add(job.orderKey);
      unsentJobs.add(job);
    }
  }

  #batcherOf(job: PendingJob): Batcher {
    const name = `${job.late ? 'late ' : ''}${job.isKept ? 'kept ' : ''}${this.#deps.router.ownerOf(job.nodeGroup) ?? ''}`;
    const known = this.#batchers.get(name);
    if (known !== undefined) return known;
    for (const [other, idle] of this.#batchers) if (idle.isIdle) this.#batchers.delete(other);
    const batcher = new Batcher({
      send: (jobs) => this.#send(jobs),
      clock: this.#deps.clock,
      maxInFlight: maxCallsInFlight,
      maxJobs: maxJobsPerCall,
      maxBytes: maxBytesPerCall,
      windowMs,
    });
    this.#batchers.set(name, batcher);
    return batcher;
  }

  /** Puts the jobs into the FailStore that must queue behind a job of their key there, and returns the others. */
  #divertBehindFailStore(jobs: PendingJob[]): PendingJob[] {
    const { unsentJobs } = this.#settings;
    const held = new Set<string | undefined>();
    for (const { nodeGroup, taskId, orderKey } of jobs)
      if (orderKey !== undefined && unsentJobs?.holds(nodeGroup, taskId, orderKey)) held.add(orderKey);
    if (held.size === 0) return jobs;
    const isHeld = (job: PendingJob): boolean => held.has(job.orderKey) && !job.noFailStore;
    for (const job of jobs) if (isHeld(job)) unsentJobs?.add(job);
    return jobs.filter((job) => !isHeld(job));
  }

  async #send(batch: PendingJob[]): Promise<void> {
    const hasKeys = !this.#lanes.isEmpty;
    const jobs = hasKeys ? this.#lanes.begin(batch) : batch;
    const { unsentJobs, timeoutMs } = this.#settings;
    try {
      const awaited = jobs.filter(isAwaited);
      const unsent = await sendBatch(this.#deps, hasKeys ? this.#divertBehindFailStore(awaited) : awaited, timeoutMs);
      for (const job of unsent.jobs.filter(isAwaited)) {
        if (unsentJobs === undefined || job.noFailStore) job.sink.settle(job.index, rejected(job, unsent.why));
        else unsentJobs.addUnsent(job, unsent.why);
      }
      // A FailStore that has refused every job has nothing to drain, so a direct submit ends its outage.
      if (unsent.jobs.length === 0) unsentJobs?.logIfDrained();
    } catch (error) {
      for (const job of jobs) job.sink.settle(job.index, rejectedResult(job.instanceId, toLtsError(error), true));
    } finally {
      if (hasKeys) for (const job of this.#lanes.end(jobs, maxJobsPerCall)) this.#batcherOf(job).add(job);
      this.#jobs -= jobs.length;
      for (const job of jobs) this.#bytes -= job.bytes.length;
      if (this.hasRoom) for (const resolve of this.#room.splice(0)) resolve();
    }
  }
}

/** Collects the results of one submit call. */
export class ResultList implements ResultSink {
  readonly results: SubmitResult__Output[];
  readonly #settled = Promise.withResolvers<SubmitResult__Output[]>();
  readonly #outcomes: Map<string, number> | undefined;
  #left: number;

  /** @param outcomes counts each result by its outcome */
  constructor(count: number, outcomes?: Map<string, number>) {
    this.#outcomes = outcomes;
    this.results = Array.from({ length: count });
    this.#left = count;
    if (count === 0) this.#settled.resolve(this.results);
  }

  settle(index: number, result: SubmitResult__Output): void {
    if (this.isSettled(index)) return;
    this.results[index] = result;
    this.#outcomes?.set(result.outcome, (this.#outcomes.get(result.outcome) ?? 0) + 1);
    if (--this.#left === 0) this.#settled.resolve(this.results);
  }

  isSettled(index: number): boolean {
    return this.results[index] !== undefined;
  }

  /** All results in the order of the jobs. */
  all(): Promise<SubmitResult__Output[]> {
    return this.#settled.promise;
  }
}

/** Creates the result of a job that failed validation. */
export function refusedValue(error: unknown): SubmitResult__Output {
  return rejectedResult('', toLtsError(error));
}
