/*
 * The log of a short run, in the column `lines` of its end: a JSON array with time, level and text of each line. That saves
 * a transaction and a row for each line. Only the first attempt stores its lines so.
 */
import { levelCodes, levelOf } from '../common/codes.ts';
import type { LogRow, StoredLogRow } from '../log-and-feedback-rows.ts';

/** These lines are numbered from here, after all others of their run. So no number changes when a line arrives late. */
export const beforeEndLines = 2 ** 40;

type StoredLine = [at: number, level: number, text: string];

export function endLinesText(lines: readonly LogRow[]): string {
  return JSON.stringify(lines.map(({ at, level, text }): StoredLine => [at, levelCodes[level], text]));
}

export function endLinesOf(id: string, stored: string | undefined): StoredLogRow[] {
  return (JSON.parse(stored ?? '[]') as StoredLine[]).map(([at, level, text], index) => ({
    id,
    line: beforeEndLines + index + 1,
    attempt: 1,
    at,
    level: levelOf(level),
    text,
    truncated: false,
    dropped: 0,
  }));
}
