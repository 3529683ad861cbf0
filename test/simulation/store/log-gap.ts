import type { StoredLogRow } from '../../../services/job-tracker/store/log-and-feedback-rows.ts';
import { gapText } from '../../../shared/log/run-log-limit.ts';

/** Returns a log in which one mark replaces the oldest lines of an attempt's tail. */
export function withGap(rows: readonly StoredLogRow[], attempt: number, through: number): StoredLogRow[] {
  const isDropped = (row: StoredLogRow): boolean => row.attempt === attempt && Number(row.tailNumber) <= through;
  const newest = rows
    .filter(isDropped)
    .toSorted((a, b) => Number(a.tailNumber) - Number(b.tailNumber))
    .at(-1);
  const mark = {
    level: 'WARN',
    truncated: true,
    text: gapText(through),
    dropped: through,
    tailNumber: through,
  } as const;
  return rows.flatMap((row) => (row === newest ? { ...row, ...mark } : isDropped(row) ? [] : row));
}
