import { invalidField, LtsError } from '../../../shared/errors/lts-error.js';
import { endCauseOf } from '../../../shared/job/ends/end-cause.js';
import { quoted } from '../../../shared/errors/quoted.js';
import type { CancelJobRequest__Output } from '../../../shared/grpc/generated/lts/v1/CancelJobRequest.js';
import type { CancelJobResponse } from '../../../shared/grpc/generated/lts/v1/CancelJobResponse.js';
import { isId } from '../../../shared/ids.js';
import { groupForm } from '../../../shared/job/job-names.js';
import { isTaskId } from '../../../shared/job/names/name-rule.js';
import { scheduleCancelRefusal } from '../../../shared/job/new-input/schedule-cancel.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { RunParts } from '../complete/run-parts.js';
import type { FollowCommits } from '../queue/follow-commits.js';
import type { Ownership } from '../lead/ownership.js';
import type { CommitPipeline, Settle } from '../queue/commit-pipeline.js';
import type { QueueStore } from '../store/queue-store.js';
import type { Cancel, CancelOutcome } from '../store/transitions.js';
import type { Scheduler } from '../schedule/scheduler.js';
import { capResult } from '../../../shared/text/cap-text.js';
import { storable } from '../complete/storable.js';

/** Cancels jobs: waiting runs end at once, and running ones are asked to stop. */
export class Cancellation {
  readonly #ownership: Ownership;
  readonly #pipeline: CommitPipeline;
  readonly #follow: FollowCommits;
  readonly #scheduler: Scheduler;
  readonly #runParts: Pick<RunParts, 'cancelled'>;
  readonly #store: Pick<QueueStore, 'readSchedule'>;
  readonly #clock: Clock;
  readonly #releaseHeld: (nodeGroup: string) => void;

  constructor(
    ownership: Ownership,
    pipeline: CommitPipeline,
    follow: FollowCommits,
    scheduler: Scheduler,
    runParts: Pick<RunParts, 'cancelled'>,
    { store, clock }: { store: Pick<QueueStore, 'readSchedule'>; clock: Clock },
    releaseHeld: (nodeGroup: string) => void,
  ) {
    this.#ownership = ownership;
    this.#pipeline = pipeline;
    this.#follow = follow;
    this.#scheduler = scheduler;
    this.#runParts = runParts;
    this.#store = store;
    this.#clock = clock;
    this.#releaseHeld = releaseHeld;
  }

  async cancel(request: Omit<CancelJobRequest__Output, 'request_id'>): Promise<CancelJobResponse> {
    const { instance_id: id, task_id: taskId, node_group: nodeGroup, message } = request;
    if (!groupForm.test(nodeGroup))
      throw invalidField('node_group', `node_group is ${quoted(nodeGroup)}; name the group of the job`);
    if (id === '' && taskId === '')
      throw new LtsError('INVALID_ARGUMENT', 'neither instance_id nor task_id is given; name one');
    if (id !== '' && !isId(id))
      throw invalidField('instance_id', `instance_id is ${quoted(id)}; use the UUIDv7 that submit gave`);
    if (id === '' && !isTaskId(taskId))
      throw invalidField('task_id', `task_id is ${quoted(taskId)}; use the task_id of the job`);
    if (id === '' && message !== undefined) throw new LtsError('INVALID_ARGUMENT', 'message goes with instance_id');
    const partition = this.#ownership.require(nodeGroup);
    const cancel: Cancel = {
      kind: 'cancel',
      partition,
      nodeGroup,
      ...(id === '' ? { taskId } : { id }),
      at: this.#clock.now(),
      ...(message !== undefined && {
        as: { state: 'CANCELLED', message: storable(capResult(message).text), endCause: endCauseOf(request) },
      }),
    };
    const done = await (id === '' ? this.#applyUnlessSchedule(cancel, taskId) : this.apply(cancel));
    if (!hasFound(done)) {
      throw new LtsError(
        'INSTANCE_NOT_FOUND',
        id === ''
          ? `group ${nodeGroup} has no task ${taskId} to cancel; it has ended, or the id or the group is wrong`
          : `group ${nodeGroup} has no instance ${id}; check the id and the group`,
      );
    }
    return toResponse(done);
  }

  /** The store would end a schedule with its task, so the cancel is added only if none is stored or on its way there. */
  async #applyUnlessSchedule(cancel: Cancel, taskId: string): Promise<CancelOutcome> {
    const { partition, nodeGroup } = cancel;
    for (;;) {
      const epoch = this.#ownership.epochOf(this.#ownership.require(nodeGroup));
      const seen = { isEnrolled: false };
      const endWatch = this.#pipeline.onAdded((t) => {
        seen.isEnrolled ||= t.kind === 'enroll' && t.taskId === taskId && t.nodeGroup === nodeGroup;
      });
      try {
        await this.#pipeline.barrier();
        if (await this.#store.readSchedule(nodeGroup, taskId)) throw scheduleCancelRefusal(nodeGroup, taskId);
        if (!seen.isEnrolled && this.#ownership.epochOf(partition) === epoch)
          return await this.apply({ ...cancel, at: this.#clock.now() });
      } finally {
        endWatch();
      }
    }
  }

  /** Applies a cancel in an owned partition. */
  apply(cancel: Cancel): Promise<CancelOutcome> {
    this.#releaseHeld(cancel.nodeGroup);
    return new Promise((resolve, reject) => {
      const settle: Settle<Cancel> = (done, error) => {
        if (error !== undefined) return reject(error);
        // Groups that do not exist leave no state in memory.
        if (!hasFound(done)) return resolve(done);
        if (done.schedule !== undefined)
          this.#scheduler.stopped(cancel.partition, cancel.nodeGroup, cancel.taskId ?? '');
        this.#follow.cancelled(cancel.nodeGroup, done);
        // Reply only after no part of the run can start.
        const { cancelled } = this.#runParts;
        resolve(cancelled === undefined ? done : cancelled.then(() => done));
      };
      if (cancel.id === undefined) this.#scheduler.ending.end(cancel, 'cancel', settle);
      else this.#pipeline.add(cancel, settle);
    });
  }
}

function hasFound({ cancelled, cancelling, ended, schedule }: CancelOutcome): boolean {
  return cancelled.length + cancelling.length + ended.length > 0 || schedule !== undefined;
}

/** Maximum number of ids in a reply, which keeps it below the message limit. */
export const maxListedIds = 1_000;

function toResponse({ cancelled, cancelling, ended, left }: CancelOutcome): CancelJobResponse {
  if (cancelling.length > 0) {
    return named(
      'CANCEL_OUTCOME_CANCELLING',
      [...cancelling, ...cancelled].map(({ id }) => id),
      left,
    );
  }
  if (cancelled.length > 0)
    return named(
      'CANCEL_OUTCOME_CANCELLED',
      cancelled.map(({ id }) => id),
      left,
    );
  return named('CANCEL_OUTCOME_ALREADY_ENDED', ended);
}

function named(
  outcome: NonNullable<CancelJobResponse['outcome']>,
  ids: readonly string[],
  more?: true,
): CancelJobResponse {
  return {
    outcome,
    instance_ids: ids.slice(0, maxListedIds),
    instance_count: ids.length,
    ...(more === undefined ? {} : { more }),
  };
}
