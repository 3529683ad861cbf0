import { isHandlerType } from '../../../../shared/definitions/failure.ts';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { withValidText } from '../../../../shared/job/names/valid-text.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { withoutMarkLines } from '../../../../shared/workflow/replay-mark.ts';
import type { CommitPipeline } from '../queue/commit-pipeline.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import { type FilledRules, filledFields } from '../../store/common/open-rules.ts';
import type { RunState } from '../../store/run-state-store.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { isLimited } from './ahead/choose-ahead.ts';
import { beginWithinMs } from './ahead/paces.ts';
import { keptEndingFor } from './kept-ending.ts';
import { isTooLate } from './late-runs.ts';
import type { Reservation } from './reservation.ts';
import type { Worker } from './worker.ts';
import type { WorkerDirectory } from './worker-directory.ts';
import type { WorkerSession } from './worker-session.ts';
import { lateResultFor } from './late-result.ts';
import { markTags } from '../../store/run-marks.ts';

export interface TaskSenderDeps {
  groups: OwnedGroups;
  directory: WorkerDirectory;
  pipeline: CommitPipeline;
  store: WithStatus<'listAttempts'>;
  clock: Clock;
  runParts: {
    hasParts(runId: string): boolean;
    /** Returns a promise if `hasParts` needs a read first. It resolves with false if that read has failed. */
    findParts(execution: Execution): Promise<boolean> | undefined;
  };
  /** Ends an attempt as a success, without its worker. */
  succeed: (execution: Execution, result: string) => void;
  /** Returns a promise if the run may have to wait for a cancel handler. It has the time until which it does, if any. */
  heldUntil: (execution: Execution, job: Buffer) => Promise<number | undefined> | undefined;
  /** Undoes an attempt whose task has not left. Its run is due again at that time. */
  postpone: (execution: Execution, until: number) => void;
  /** Returns a promise if the task needs signals from other runs. See `task-signals.ts`. */
  stateForTask: (execution: Execution, job: Buffer, own?: RunState) => Promise<RunState | undefined> | undefined;
}

/** The content of a task, besides the facts of its attempt. */
interface TaskContent {
  job: Buffer;
  state: RunState | undefined;
  /** The result of an earlier attempt, if this one only waits for the parts. */
  keptEnding?: string | undefined;
  /** The result that the attempt before has reported late, which makes this one needless. */
  lateResult?: string | undefined;
  /** The time until which the run must not begin. */
  heldUntil?: number | undefined;
}

/** Pause before a task is tried again whose content could not be read. */
const pauseAfterFailedReadMs = 500;

/** Sends the tasks of stored attempts to their workers. A task that cannot leave is reported to the directory. */
export class TaskSender {
  readonly #deps: TaskSenderDeps;

  constructor(deps: TaskSenderDeps) {
    this.#deps = deps;
  }

  /** Sends the task of an attempt that has just been committed. */
  sendFirst(execution: Execution, { worker, session }: Reservation, job: Buffer, state?: RunState): void {
    const { directory } = this.#deps;
    if (worker.hasStray(execution) || this.#missedRecall(execution, worker)) directory.giveUp(execution);
    else if (!session.closed && worker.session === session) this.#send(worker, session, execution, { job, state });
    else directory.notSent(worker, execution);
  }

  /** Whether the task would go ahead although a drain or a limit has come during its commit. */
  #missedRecall({ isAhead, nodeGroup, partition, type }: Execution, worker: Worker): boolean {
    return isAhead && (worker.drained || isLimited(this.#deps.groups.group(nodeGroup, partition), type));
  }

  /** Sends the attempts that the store has given to the worker and the worker does not have. They keep their numbers. */
  sendAgain(worker: Worker): void {
    const { groups, directory, pipeline, clock } = this.#deps;
    const { session } = worker;
    if (session === undefined) return;
    while (worker.resend.length > 0 && (worker.ownCredits > 0 || worker.isBlocked)) {
      const execution = worker.resend.shift() as Execution;
      // If a commit for an earlier session is about to send it, the outcome of that commit puts it back here if needed.
      if (!worker.executions.has(execution) || execution.finishing || execution.resending) continue;
      if (worker.isBlocked || isTooLate(execution, clock)) {
        directory.giveUp(execution);
        continue;
      }
      execution.resending = true;
      const bytes = groups.groups.get(execution.nodeGroup)?.largeJobBytes ?? 0;
      session.reserve(bytes);
      const { seq, attempt, partition } = execution;
      const at = clock.now();
      pipeline.add(
        { kind: 'reassign', partition, seq, attempt, worker: worker.identity, at },
        (outcome, error) => {
          session.unreserve(bytes);
          execution.resending = false;
          if (error !== undefined) return directory.ofGroup(worker.group).sendAgain(worker, execution);
          const { applied, job, runState: state } = outcome;
          if (!applied) return;
          execution.assignedAt = at;
          if (job !== undefined && worker.session === session && !execution.cancelling)
            this.#send(worker, session, execution, { job, state });
          else directory.notSent(worker, execution);
        },
        bytes,
        execution.nodeGroup,
      );
    }
  }

  /** Writes a task at once, or after the reads that it needs. A plain job needs none. */
  #send(worker: Worker, session: WorkerSession, execution: Execution, { job, state }: TaskContent): void {
    const { groups, directory } = this.#deps;
    // A worker without this tag would take a mark for a part of the checkpoint.
    const hidesMarks = state !== undefined && !worker.tags.has(markTags.onlyWaits);
    const own = { job, state: hidesMarks ? { ...state, checkpoint: withoutMarkLines(state.checkpoint) } : state };
    const completing = this.#complete(execution, own);
    if (completing === undefined) return this.#write(session, execution, own);
    execution.resending = true;
    session.reserve(job.length);
    void completing.then((content) => {
      session.unreserve(job.length);
      execution.resending = false;
      if (groups.executions.get(execution.id) !== execution || execution.finishing) return;
      if (content?.lateResult !== undefined) this.#deps.succeed(execution, content.lateResult);
      else if (content?.heldUntil !== undefined) this.#deps.postpone(execution, content.heldUntil);
      else if (content !== undefined && !session.closed && worker.session === session && !execution.cancelling)
        this.#write(session, execution, content);
      else directory.notSent(worker, execution);
      directory.flush();
    });
  }

  /** Reads what a task still lacks. Returns no promise if it lacks nothing. The promise has no content after a failed read. */
  #complete(execution: Execution, { job, state }: TaskContent): Promise<TaskContent | undefined> | undefined {
    const { runParts, stateForTask, store, clock } = this.#deps;
    // A later attempt may not add its parts again, so its task must say whether there are any.
    const partsRead = execution.attempt > 1 ? runParts.findParts(execution) : undefined;
    const stateRead = stateForTask(execution, job, state);
    const endingRead = execution.policy.marks?.onlyWaits ? keptEndingFor(store, execution) : undefined;
    const lateRead = lateResultFor(store, execution);
    const holdRead = this.#deps.heldUntil(execution, job);
    if (!(partsRead ?? stateRead ?? endingRead ?? lateRead ?? holdRead)) return undefined;
    return Promise.all([partsRead ?? true, stateRead ?? state, endingRead, lateRead, holdRead]).then(
      ([knowsParts, fullState, keptEnding, lateResult, heldUntil]) =>
        knowsParts ? { job, state: fullState, keptEnding, lateResult, heldUntil } : undefined,
      () => clock.sleep(pauseAfterFailedReadMs).then(() => undefined),
    );
  }

  #write(session: WorkerSession, execution: Execution, { job, state, keptEnding }: TaskContent): void {
    const { groups, directory, runParts } = this.#deps;
    execution.onWorker = true;
    // A handler may have code for a payload that no worker can read.
    if (isHandlerType(execution.type))
      execution.toldOfNextReader ||= directory.ofGroup(execution.nodeGroup).hasNextReader(execution);
    session.task({
      instance_id: execution.id,
      attempt: execution.attempt,
      partition: execution.partition,
      epoch: groups.partitions.get(execution.partition)?.epoch ?? 0,
      // Releases up to 0.24.0 have stored broken texts.
      job: withFilledRules(withValidText(job), execution.policy),
      scheduled_time: execution.policy.rootTime ?? execution.scheduledAt,
      fencing_token: execution.fence,
      retry_times: execution.retryTimes,
      ...(execution.isAhead && { begin_within: beginWithinMs }),
      ...(execution.attempt > 1 && runParts.hasParts(execution.id) && { has_parts: true }),
      ...(state && { run_state: state }),
      ...(execution.policy.inherited?.withheldCheckpoint && !state?.checkpoint && { withheld_checkpoint: true }),
      ...(keptEnding !== undefined && { kept_ending: keptEnding }),
      ...(execution.toldOfNextReader && { has_next_reader: true }),
    });
    directory.touched(session);
  }
}

/** Appends the rules that the job does not set itself, so that a worker needs no knowledge of where they come from. */
function withFilledRules(job: Buffer, policy: FilledRules): Buffer {
  const fields = filledFields(policy);
  return fields === undefined ? job : Buffer.concat([job, encodeJob(fields)]);
}
