import type { AttemptEnd } from '../store/transitions.ts';
import type { Reply } from './admit/answers.ts';
import type { CheckedSubmission } from './admit/submission.ts';
import type { RunName } from './complete/cancelled-runs.ts';
import type { TaskSenderDeps } from './dispatch/task-sender.ts';
import type { Worker } from './dispatch/worker.ts';
import type { CommitListener } from './queue/follow-commits.ts';
import type { Execution } from './queue/owned-groups.ts';
import type { PartitionCheck } from './recover/reconciliation.ts';

/** All that the core asks of the features and of operations, or tells them. */
export interface CoreCallbacks {
  admitSchedule: (submission: CheckedSubmission, reply: Reply) => void;
  scheduleStopped: (partition: number, nodeGroup: string, taskId: string) => void;
  /** Returns the component that follows the live runs of schedules which limit them. */
  scheduledRuns: () => Pick<CommitListener['runs'], 'waiting' | 'active'> & { ended(id: string): void };
  /** Starts the downstream schedules of a run, and then calls `end` with the time of its end. */
  startFollowers: (run: Execution, end: (at: number) => Promise<void>) => Promise<void>;
  /** Tells the readers of a feed which steps start over after this attempt. Undefined if it has not emitted. Never rejects. */
  withdrawValues: (execution: Execution, end: AttemptEnd) => Promise<void> | undefined;
  checkSchedules: PartitionCheck;
  /** Records the last runs of schedules, before the retention deletes them. */
  keepLastRuns: (isMine: () => boolean) => Promise<void>;
  /** Stores the limits of a key again, which gives its runs their turns. */
  rewriteKey: (nodeGroup: string, key: string) => Promise<unknown>;
  workerJoined: () => void;
  workerLeft: (worker: Worker, isGraceful: boolean) => void;
  attemptEnded: (execution: Execution, isRetried: boolean) => void;
  /** Returns the component that starts the handlers which workers have announced. */
  announcedHandlers: () => Pick<CommitListener, 'mayNeedHandler'> &
    Pick<TaskSenderDeps, 'heldUntil'> & { ended(id: string): void };
  /** Cancels a run, or notes which signals it has seen, also if another tracker owns its group. */
  sendToOwner: (change: RunName & ({ cancel: true } | { seen: string[] })) => Promise<void>;
}
