import type { PastPeriods } from '../schedule-store.ts';

/** A row of the table `past_periods`, as both SQL stores select it. */
export type PastPeriodsData = Omit<PastPeriods, 'lastRuns'> & { lastRuns: string | null };

export function pastPeriodsOf(data: PastPeriodsData): PastPeriods {
  return { ...data, lastRuns: data.lastRuns ?? undefined };
}
