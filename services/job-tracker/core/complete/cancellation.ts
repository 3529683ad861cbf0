import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import { endCauseOf } from '../../../../shared/job/ends/end-cause.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { CancelJobRequest__Output } from '../../../../shared/grpc/generated/lts/v1/CancelJobRequest.ts';
import type { CancelJobResponse } from '../../../../shared/grpc/generated/lts/v1/CancelJobResponse.ts';
import { isId } from '../../../../shared/ids.ts';
import { groupForm } from '../../../../shared/job/job-names.ts';
import { isTaskId } from '../../../../shared/job/names/name-rule.ts';
import { scheduleCancelRefusal } from '../../../../shared/job/new-input/schedule-cancel.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { RunParts } from './run-parts.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { CommitPipeline, Settle } from '../queue/commit-pipeline.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { Cancel, CancelOutcome } from '../../store/transitions.ts';
import type { EndingRuns } from './ending-runs.ts';
import { capResult } from '../../../../shared/text/cap-text.ts';
import { storable } from './storable.ts';

export interface CancellationDeps {
  ownership: Ownership;
  pipeline: CommitPipeline;
  follow: FollowCommits;
  endingRuns: EndingRuns;
  runParts: Pick<RunParts, 'cancelled'>;
  store: Pick<QueueStore, 'readSchedule'>;
  clock: Clock;
  /** Commits the admits of a group that wait for a slot. */
  releaseHeld: (nodeGroup: string) => void;
  scheduleStopped: (partition: number, nodeGroup: string, taskId: string) => void;
}

type CancelRequest = Omit<CancelJobRequest__Output, 'request_id' | 'skip_handlers'> & { skip_handlers?: boolean };

/** Cancels jobs: waiting runs end at once, and running ones are asked to stop. */
export class Cancellation {
  readonly #deps: CancellationDeps;

  constructor(deps: CancellationDeps) {
    this.#deps = deps;
  }

  async cancel(request: CancelRequest): Promise<CancelJobResponse> {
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
    const partition = this.#deps.ownership.require(nodeGroup);
    const cancel: Cancel = {
      kind: 'cancel',
      partition,
      nodeGroup,
      ...(id === '' ? { taskId } : { id }),
      at: this.#deps.clock.now(),
      ...(message === undefined && request.skip_handlers && { skipsHandlers: true }),
      ...(message !== undefined && {
        as: { state: 'CANCELLED', message: storable(capResult(message).text), endCause: endCauseOf(request) },
      }),
    };
    const done = await (id === '' ? this.#applyUnlessSchedule(cancel, taskId) : this.apply(cancel));
    if (!hasFound(done)) {
      throw new LtsError(
        'INSTANCE_NOT_FOUND',
        id === ''
          ? `group ${nodeGroup} has no task ${taskId} to cancel; it has ended, it is still in an outbox, or the id or the group is wrong`
          : `group ${nodeGroup} has no instance ${id}; check the id and the group, or it was an ignored duplicate, whose id cancels nothing`,
      );
    }
    return toResponse(done);
  }

  /** The store would end a schedule with its task, so the cancel is added only if none is stored or on its way there. */
  async #applyUnlessSchedule(cancel: Cancel, taskId: string): Promise<CancelOutcome> {
    const { partition, nodeGroup } = cancel;
    for (;;) {
      const epoch = this.#deps.ownership.epochOf(this.#deps.ownership.require(nodeGroup));
      const seen = { isEnrolled: false };
      const endWatch = this.#deps.pipeline.onAdded((t) => {
        seen.isEnrolled ||= t.kind === 'enroll' && t.taskId === taskId && t.nodeGroup === nodeGroup;
      });
      try {
        await this.#deps.pipeline.barrier();
        if (await this.#deps.store.readSchedule(nodeGroup, taskId)) throw scheduleCancelRefusal(nodeGroup, taskId);
        if (!seen.isEnrolled && this.#deps.ownership.epochOf(partition) === epoch)
          return await this.apply({ ...cancel, at: this.#deps.clock.now() });
      } finally {
        endWatch();
      }
    }
  }

  /** Applies a cancel in an owned partition. */
  apply(cancel: Cancel): Promise<CancelOutcome> {
    this.#deps.releaseHeld(cancel.nodeGroup);
    return new Promise((resolve, reject) => {
      const settle: Settle<Cancel> = (done, error) => {
        if (error !== undefined) return reject(error);
        // Groups that do not exist leave no state in memory.
        if (!hasFound(done)) return resolve(done);
        if (done.schedule !== undefined)
          this.#deps.scheduleStopped(cancel.partition, cancel.nodeGroup, cancel.taskId ?? '');
        this.#deps.follow.cancelled(cancel.nodeGroup, done);
        // Reply only after no part of the run can start.
        const { cancelled } = this.#deps.runParts;
        resolve(cancelled === undefined ? done : cancelled.then(() => done));
      };
      if (cancel.id === undefined) this.#deps.endingRuns.end(cancel, 'cancel', settle);
      else this.#deps.pipeline.add(cancel, settle);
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
