type Member = 'next_fire_time' | 'skipped_time' | 'last_fire_time' | 'last_manual_time' | 'fire_count' | 'manual_count';

/** The counts and times of a schedule's runs, for all views. A time of 0 means none. */
export interface ScheduleSummary {
  nextAt: number;
  /** Whether the next time will not run, because it was skipped. */
  isNextSkipped: boolean;
  /** Time of the last run, scheduled or manual. */
  lastAt: number;
  /** Number of the runs so far, scheduled and manual. */
  runs: number;
}

/** Sums up a schedule. Its numbers may be texts, as in JSON. */
export function summaryOf(schedule: Partial<Record<Member, unknown>>): ScheduleSummary {
  const numberOf = (name: Member): number => Number(schedule[name] ?? 0);
  const nextAt = numberOf('next_fire_time');
  return {
    nextAt,
    isNextSkipped: nextAt > 0 && nextAt === numberOf('skipped_time'),
    lastAt: Math.max(numberOf('last_fire_time'), numberOf('last_manual_time')),
    runs: numberOf('fire_count') + numberOf('manual_count'),
  };
}
