import { decodeJob, encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { endCauseOf } from '../../../../../shared/job/ends/end-cause.ts';
import type { LastAttempt } from '../../queue/follow-commits.ts';
import { smallJobBytes } from '../../../store/queue-rows.ts';
import type { InstanceRow } from '../../../store/status-store.ts';
import { namesOf } from '../../../store/task-key.ts';
import type { Admit } from '../../../store/transitions.ts';

type Admitted = Pick<Admit, 'nodeGroup' | 'taskId' | 'createdAt' | 'dueAt'> & { job: Buffer | undefined };

/** When there are this many runs, all are forgotten. Their callers then get their answers from reads. */
const maxRuns = 10_000;
const noPayload = Buffer.alloc(0);

/** The live runs that this owner has admitted lately, with the facts that their last attempt does not have. */
export class RecentRuns {
  readonly #runs = new Map<string, Admitted>();

  /** Parts are left out, because their run awaits them in another way. */
  add({ id, nodeGroup, taskId, createdAt, dueAt, policy, job }: Admit): void {
    if (policy.parent !== undefined) return;
    if (this.#runs.size >= maxRuns) this.#runs.clear();
    this.#runs.set(id, { nodeGroup, taskId, createdAt, dueAt, job: smallCopyOf(job) });
  }

  isLive(id: string, nodeGroup: string): boolean {
    return this.#runs.get(id)?.nodeGroup === nodeGroup;
  }

  /** Returns the row that the store has now, as far as a waiting caller sees it. Undefined if only the store knows it. */
  endedRow({ execution, finish: { next, at, end } }: LastAttempt): InstanceRow | undefined {
    const { seq, id, nodeGroup, type, priority, attempt, retryTimes, lostTimes, worker, assignedAt } = execution;
    const run = this.#runs.get(id);
    if (run?.job === undefined || !('state' in next)) return undefined;
    const { message, endCause = 'END_CAUSE_ORDINARY' } = end;
    return {
      seq,
      id,
      nodeGroup,
      type,
      priority,
      ...namesOf(run.taskId, run.dueAt),
      state: next.state,
      blocked: false,
      createdAt: run.createdAt,
      dueAt: run.dueAt,
      endedAt: at,
      attempts: attempt,
      retryTimes,
      lostTimes: end.outcome === 'LOST' ? lostTimes + 1 : lostTimes,
      worker: '',
      lastAttempt: { worker: worker.nodeId, assignedAt },
      message,
      endCause: endCauseOf({ end_cause: endCause, state: next.state }),
      origin: execution.policy.origin,
      waitNumber: execution.policy.waitNumber,
      job: run.job,
    };
  }

  remove(id: string): void {
    this.#runs.delete(id);
  }

  clear(): void {
    this.#runs.clear();
  }
}

/** Copies a job, because it may be a part of a whole batch. A large job loses its payload, which a waiting caller does not get. */
function smallCopyOf(job: Buffer): Buffer | undefined {
  const kept = job.length <= smallJobBytes ? job : encodeJob({ ...decodeJob(job), payload: noPayload });
  return kept.length <= smallJobBytes ? Buffer.from(kept) : undefined;
}
