import type { PastSchedule } from '../schedule-store.ts';

/** Result of one step of the search for a past schedule. The times are the newest ones of that step. */
export interface PastStep extends Pick<PastSchedule, 'lastAt' | 'answeredAt'> {
  schedule: Pick<PastSchedule, 'id' | 'endedAt' | 'job'> | undefined;
  /** Position at which the next step continues. Undefined at the end. */
  nextBefore: number | undefined;
}

/**
 * Searches from the newest rows down until everything is found. There is no index for this, because every run would
 * have to maintain it.
 */
export async function searchPast(
  step: (before: number) => Promise<PastStep>,
): Promise<Omit<PastSchedule, 'nodeGroup' | 'taskId'> | undefined> {
  let found: PastStep = {
    schedule: undefined,
    lastAt: undefined,
    answeredAt: undefined,
    nextBefore: Number.MAX_SAFE_INTEGER,
  };
  while (found.nextBefore !== undefined && (found.schedule === undefined || found.lastAt === undefined)) {
    const { schedule, lastAt, answeredAt, nextBefore } = await step(found.nextBefore);
    found = {
      schedule: found.schedule ?? schedule,
      lastAt: found.lastAt ?? lastAt,
      answeredAt: found.answeredAt ?? answeredAt,
      nextBefore,
    };
  }
  const { schedule, lastAt, answeredAt } = found;
  return schedule === undefined ? undefined : { ...schedule, lastAt, answeredAt };
}
