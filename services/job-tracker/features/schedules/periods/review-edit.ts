import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { lastStoredRuns } from './earlier-slots.ts';
import { editWarnings } from './edit-warnings.ts';
import { type Ledger, timingOf } from './ledger.ts';
import { ledgerOf, type Periods } from './periods.ts';

/** Returns the ledger of an edited schedule, and the warnings about its periods. Both rows have their jobs. */
export async function reviewEdit(
  periods: Periods,
  store: WithStatus<'listInstances'>,
  old: ScheduleRow,
  row: ScheduleRow,
  now: number,
): Promise<{ ledger?: Ledger | undefined; warnings: string[] }> {
  const [before, after] = [(await periods.find(old))?.times, await periods.find(row)];
  if (after === undefined) return { warnings: [] };
  const { times } = after;
  // The stored ledger may have followed the change already, or not yet.
  const ledger = ledgerOf({ ...row, periods: old.periods }, after, now);
  const firstRule = before?.rule ? undefined : times.rule;
  const assumed = firstRule && (await periods.assumedWarning(row, firstRule, now));
  const isRetimed = before
    ? timingOf(before) !== timingOf(times)
    : old.lastAt !== undefined || assumed !== undefined || (await lastStoredRuns(store, row)).length > 0;
  return { ledger, warnings: isRetimed ? editWarnings(before, times, ledger, now, assumed) : [] };
}
