import type { SchedulePlan } from '../../../../../shared/schedule/schedule-plan.ts';
import type { GuardedRun } from '../../../store/schedule-store.ts';
import { isManual } from '../../../store/task-key.ts';

/** A live run of a schedule that limits its simultaneous runs. */
export interface LiveRun extends Pick<GuardedRun, 'id' | 'taskKey' | 'phase'> {
  /** Whether a worker has the run. */
  begun: boolean;
}

/** A run that ends early in favour of another one, which the message names. CANCELLED also ends a run on a worker. */
export interface GivesWay {
  id: string;
  state: 'FAILED' | 'DISCARDED' | 'CANCELLED';
  message: string;
}

/** A run with its scheduled time, for messages. */
export interface NamedRun {
  id: string;
  scheduledAt: number;
}

/** The decision about a new run. */
export type BlockingDecision =
  | { does: 'run' }
  /** The run waits until others have ended. Some of them must end now. */
  | { does: 'hold'; giveWay: GivesWay[] }
  | { does: 'discard'; message: string };

/** Decides about a new run by the live runs of its schedule, which are given oldest first. */
export function applyBlockingPolicy(
  { strategy, limit, queue }: SchedulePlan['blocking'],
  live: readonly LiveRun[],
  newRun: NamedRun,
): BlockingDecision {
  const [first] = live;
  if (limit === 0 || first === undefined || live.length < limit) return { does: 'run' };
  switch (strategy) {
    case 'SERIAL': {
      const held = live.filter(({ phase }) => phase === 'held').length;
      if (held < queue) return { does: 'hold', giveWay: [] };
      return { does: 'discard', message: `the queue is full: ${held} of ${queue} runs wait behind run ${first.id}` };
    }
    case 'DISCARD_LATER': {
      const onlyRetries = live.every(({ phase }) => phase === 'waiting');
      if (onlyRetries)
        return {
          does: 'hold',
          giveWay: live.map(({ id }) => ({
            id,
            state: 'FAILED',
            message: `not retried, because run ${nameOf(newRun)} was due`,
          })),
        };
      return {
        does: 'discard',
        message: `run ${first.id} ${stateText(first)}`,
      };
    }
    case 'COVER_EARLY':
      return {
        does: 'hold',
        // A manual run was requested by a user, so it keeps its place in the queue.
        giveWay: live
          .filter(({ phase, taskKey }) => phase !== 'held' || !isManual(taskKey))
          .map(({ id, phase }) => ({
            id,
            state: phase === 'held' ? 'DISCARDED' : 'CANCELLED',
            message: coveredBy(newRun),
          })),
      };
    case 'CONCURRENT':
      return { does: 'discard', message: `${live.length} runs are still active, and the limit is ${limit}` };
  }
}

/** Explains why a covered run has ended. */
export function coveredBy(run: NamedRun): string {
  return `covered by run ${nameOf(run)}`;
}

/** Names a run for messages. */
export function nameOf({ id, scheduledAt }: NamedRun): string {
  return `${id} of ${new Date(scheduledAt).toISOString()}`;
}

function stateText({ phase, begun }: LiveRun): string {
  if (phase === 'asleep') return 'still sleeps';
  return phase === 'active' && !begun ? 'still waits for a worker' : 'is still active';
}
