import { invalidField, LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { SubmitResult } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { readJob } from '../../../../shared/job/read-job.ts';
import { Histogram } from '../../../../shared/metrics/histogram.ts';
import type { DiskGuard } from '../queue/disk-guard.ts';
import { isTooOld } from '../queue/old-id.ts';
import { firstSubmitTime } from '../queue/proxies.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { AdmitWriter, type AdmitWriterDeps } from './admit-writer.ts';
import { refusal, type Reply } from './answers.ts';
import type { HeldAdmits } from './held-admits.ts';
import { JobAdmission, type JobAdmissionDeps, type NewRerun } from './job-admission.ts';
import { PartAdmission, type PartAdmissionDeps } from './parts/part-admission.ts';
import { KnownResults } from '../history/known-result.ts';
import {
  type CheckedSubmission,
  type KeptBy,
  readSubmission,
  type Submission,
  type SubmissionCheckDeps,
  SubmissionChecks,
} from './submission.ts';

/** Maximum number and size of the transitions that may wait for a commit before callers are asked to back off. */
const maxPipelineDepth = 50_000;
const maxPipelineBytes = 64 * 1024 * 1024;
/** Maximum number of jobs in one call. */
export const batchJobs = 1_000;

export type AdmissionDeps = SubmissionCheckDeps &
  AdmitWriterDeps &
  JobAdmissionDeps &
  PartAdmissionDeps & {
    disk: DiskGuard;
    store: WithStatus<'listAttempts'>;
    admitSchedule: (submission: CheckedSubmission, reply: Reply) => void;
  };

/**
 * Step 1 of a job's way: the owner of its group checks it, commits it, and only then replies.
 *
 * Each submission is decoded and classified once (`submission.ts`), and then goes to the code for its kind:
 * `job-admission.ts`, `part-admission.ts` or `admitSchedule`. Jobs and parts reach the commit pipeline through
 * `admit-writer.ts`. The store recognizes duplicates within the commit.
 */
export class Admission {
  /** The times from the arrival of a batch to its reply. */
  readonly durations = new Histogram();
  /** The admits that wait a moment for a slot. */
  readonly held: HeldAdmits;
  /** Finds what a rerun keeps of earlier runs, and caches these runs. */
  readonly knownResults: KnownResults;
  readonly checks: SubmissionChecks;
  readonly #deps: AdmissionDeps;
  readonly #jobs: JobAdmission;
  readonly #parts: PartAdmission;

  constructor(deps: AdmissionDeps) {
    const writer = new AdmitWriter(deps);
    this.held = writer.held;
    this.knownResults = new KnownResults(deps.store);
    this.#deps = deps;
    this.checks = new SubmissionChecks(deps);
    this.#jobs = new JobAdmission(deps, writer, this.knownResults);
    this.#parts = new PartAdmission(deps, this.checks, writer, this.knownResults);
  }

  /** Returns one result for each job, in their order. Throws only the errors of the whole batch. */
  submit(jobs: readonly Buffer[], fromFailStore: boolean, keptBy?: KeptBy): Promise<SubmitResult[]> {
    const { ownership, pipeline, clock } = this.#deps;
    if (jobs.length === 0 || jobs.length > batchJobs)
      throw invalidField('jobs', `jobs has ${jobs.length} entries; send 1 to ${batchJobs}`);
    // A tracker without partitions stores nothing. It answers each job with the address of its owner.
    if (ownership.serving) this.#requireRoom(jobs[0]);
    return new Promise((resolve) => {
      const results: SubmitResult[] = Array.from({ length: jobs.length });
      const begunAt = clock.monotonic();
      let unanswered = jobs.length;
      const reply = (index: number, result: SubmitResult): void => {
        results[index] = result;
        unanswered--;
        if (unanswered > 0) return;
        this.durations.observe(clock.monotonic() - begunAt);
        resolve(results);
      };
      pipeline.endBundles();
      jobs.forEach((bytes, index) => this.#admit(bytes, fromFailStore, keptBy, (result) => reply(index, result)));
    });
  }

  /**
   * Admits the rerun of an ended run, under an id that is derived from that run. A rerun that is a duplicate
   * leaves no trace, so that it can be requested again later. Throws as `submit` does.
   */
  rerun(bytes: Buffer, rerun: NewRerun): Promise<SubmitResult> {
    this.#requireRoom(bytes);
    return new Promise((resolve) => {
      try {
        this.#jobs.admitRerun(bytes, rerun, resolve);
      } catch (error) {
        resolve(refusal(rerun.id, toLtsError(error)));
      }
    });
  }

  /** Admits a part that an operator adds to a run which no worker has now. The caller checks afterwards that the run lives. */
  addPartTo(run: InstanceRow, bytes: Buffer): Promise<SubmitResult> {
    this.#requireRoom(bytes);
    return this.#parts.addTo(run, bytes);
  }

  /** Resolves when all parts that wait for a signal, and are being admitted now, are stored or refused. */
  waitsAdmitted(): Promise<void> {
    return this.#parts.waitsAdmitted();
  }

  #admit(bytes: Buffer, fromFailStore: boolean, keptBy: KeptBy | undefined, reply: Reply, firstSentAt?: number): void {
    let submission: Submission | undefined;
    // A refusal names the id of the job, as far as it is known by then.
    let id = '';
    try {
      submission = readSubmission(bytes, fromFailStore, keptBy);
      id = submission.job.instance_id;
      const checked = this.checks.check(submission, firstSentAt);
      id = checked.id;
      switch (checked.kind) {
        case 'job':
          return this.#jobs.admit(checked, reply);
        case 'schedule':
          return this.#deps.admitSchedule(checked, reply);
        case 'part':
          return this.#parts.admit(checked, reply);
      }
    } catch (error) {
      if (submission?.kind === 'job' && firstSentAt === undefined && isTooOld(error))
        void this.#admitLateStep(submission, error, reply);
      else reply(refusal(id, toLtsError(error)));
    }
  }

  /**
   * Checks a job with too old an id again if it is a step from another group. Such an id has the time at which the step's
   * proxy was added, and the proxy may have waited for a worker for any length of time.
   *
   * A live proxy alone does not prove that the job is new, because trackers before 0.23.0 deleted the jobs of live proxies.
   */
  async #admitLateStep({ job, bytes, fromFailStore }: Submission, tooOld: unknown, reply: Reply): Promise<void> {
    try {
      const firstSentAt = await firstSubmitTime(this.#deps.store, job);
      if (firstSentAt === undefined) reply(refusal(job.instance_id, toLtsError(tooOld)));
      else this.#admit(bytes, fromFailStore, 'scheduler', reply, firstSentAt);
    } catch (error) {
      reply(refusal(job.instance_id, toLtsError(error)));
    }
  }

  /**
   * Throws if the disk or the commit pipeline is full. The groups that have filled the pipeline must back off first, and
   * the others only when it is twice as full. A batch counts for the group of its first job, because decoding all jobs
   * would cost the time that this check saves.
   */
  #requireRoom(firstJob: Buffer | undefined): void {
    const { disk, pipeline } = this.#deps;
    disk.requireRoom();
    const { depth, bytes } = pipeline;
    const fullness = Math.max(depth / maxPipelineDepth, bytes / maxPipelineBytes);
    if (fullness <= 1 || (fullness <= 2 && !pipeline.isCrowdedBy(groupOf(firstJob)))) return;
    throw new LtsError(
      'TOO_MANY_CALLS',
      `${depth} changes with ${bytes} bytes wait for the store; back off and send the same ids again`,
    );
  }
}

function groupOf(bytes: Buffer | undefined): string {
  try {
    return bytes === undefined ? '' : readJob(bytes, true).node_group;
  } catch {
    // An unreadable job is refused later, with its own reason.
    return '';
  }
}
