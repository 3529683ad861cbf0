/* The checks that every submitted job passes, whether it is a single job, a schedule or a part. */
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { refuseSchedulerFields } from '../../../../shared/job/check-job.ts';
import { isSchedule } from '../../../../shared/job/check-schedule.ts';
import { refuseBrokenName, withValidText } from '../../../../shared/job/names/valid-text.ts';
import { withEveryIndex } from '../../../../shared/job/new-input/every-index.ts';
import { readJob } from '../../../../shared/job/read-job.ts';
import { refuseUnknown, unknownField } from '../../../../shared/job/unknown-field.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { withValidTrace } from '../../../../shared/trace/job-bytes.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { IdCheck } from './check-id.ts';

/**
 * Where a job was kept before its submit. A `caller` keeps it in a table such as an outbox. The `scheduler` makes it from
 * what it has stored, such as a deleted schedule or a failure handler.
 */
export type KeptBy = 'caller' | 'scheduler';

/** A job as a client has sent it. */
export interface Submission {
  kind: 'job' | 'schedule' | 'part';
  job: Job__Output;
  /** The encoded job, which is stored as it is. */
  bytes: Buffer;
  /** Whether a client has accepted the job earlier, and sends it from its FailStore. */
  fromFailStore: boolean;
  /** Whether nobody has accepted the job before, so that its author gets a refusal and can correct it. */
  isNew: boolean;
  /** Whether it repeats what the scheduler has stored, and so gets no defaults. */
  isFromStored: boolean;
}

/** A submission that this tracker may store now. After a read of the store, it must be checked again. */
export interface CheckedSubmission extends Submission {
  /** The client's id or a new one. A part gets its id later, from its run and its name. */
  id: string;
  partition: number;
  now: number;
}

/** Decodes, validates and classifies a job. Throws INVALID_ARGUMENT, or OLDER_TRACKER for an unknown field. */
export function readSubmission(given: Buffer, fromFailStore: boolean, keptBy?: KeptBy): Submission {
  refuseUnknown(unknownField(given));
  const sent = withValidText(given, fromFailStore ? undefined : refuseBrokenName);
  const job = readJob(sent, fromFailStore);
  // A step in another group has a root run.
  const isFromStored = keptBy === 'scheduler' || Boolean(job.root_run);
  const isNew = !fromFailStore && keptBy === undefined && !isFromStored;
  return { kind: kindOf(job), job, bytes: withValidTrace(sent, job), fromFailStore, isNew, isFromStored };
}

/** Whether `withDefaults` would change a submission that replaces nothing. */
export function lacksDefaults({ job, isFromStored }: Submission): boolean {
  return !isFromStored && withEveryIndex(job) !== job;
}

/** Writes the defaults into a submission that only new jobs have. `stored` is the schedule that it replaces. */
export function withDefaults<T extends Submission>(submission: T, stored?: Job__Output): T {
  if (!lacksDefaults(submission)) return submission;
  const bytes = encodeJob(withEveryIndex(decodeJob(submission.bytes), stored));
  return { ...submission, bytes, job: readJob(bytes, true) };
}

function kindOf(job: Job__Output): Submission['kind'] {
  if (job.parent) return 'part';
  return isSchedule(job) ? 'schedule' : 'job';
}

export interface SubmissionCheckDeps {
  ownership: Ownership;
  checkId: IdCheck;
  newId: (now: number) => string;
  clock: Clock;
}

/** Checks submissions against the present state of the cluster. */
export class SubmissionChecks {
  readonly #deps: SubmissionCheckDeps;

  constructor(deps: SubmissionCheckDeps) {
    this.#deps = deps;
  }

  /** Throws if the id is too old, or if another tracker owns the group. */
  check(submission: Submission, firstSentAt?: number): CheckedSubmission {
    const { kind, job, bytes, fromFailStore, isNew, isFromStored } = submission;
    const { ownership, checkId, newId, clock } = this.#deps;
    const now = clock.now();
    if (job.instance_id !== '') checkId(job.instance_id, now, fromFailStore, firstSentAt);
    const partition = ownership.require(job.node_group, job.parent?.fencing_token);
    if (kind !== 'part') refuseSchedulerFields(job);
    const id = job.instance_id === '' && kind !== 'part' ? newId(now) : job.instance_id;
    return { kind, job, bytes, fromFailStore, isNew, isFromStored, id, partition, now };
  }
}
