import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import type { RunPolicy } from '../../store/queue-rows.ts';

/**
 * The part that a run has in a crash of its worker.
 * - `suspect`: it was lost before, so it may be the cause.
 * - `lastChance`: it was lost before, and the next loss ends it.
 * - `fragile`: its first loss ends it.
 */
export type LossRisk = 'suspect' | 'lastChance' | 'fragile';

/** The members of a run from which its risk follows. A new run has no losses. */
export interface RunAtRisk {
  type: string;
  lostTimes?: number;
  policy: Pick<RunPolicy, 'maxLost' | 'failOnLoss'>;
}

/** Returns the risk of a run, or undefined if it may share a worker with any other. */
export function riskOf({ type, lostTimes = 0, policy }: RunAtRisk): LossRisk | undefined {
  if (lostTimes === 0) return policy.failOnLoss || policy.maxLost === 1 ? 'fragile' : undefined;
  // A workflow runs no code of the user.
  if (type === builtInTypes.workflow) return undefined;
  return lostTimes + 1 >= policy.maxLost ? 'lastChance' : 'suspect';
}
