/** Number of the first lines, and of the newest lines, that the log of an attempt keeps. */
export const logLinesLimits = { default: 10_000, min: 100, max: 100_000 } as const;

const keptLines = 'the log keeps its first and its newest lines, as many as --log-lines of the worker allows';

/** Text of the line that stands for the dropped middle of a log. */
export function gapText(dropped: number): string {
  return `${dropped} lines were dropped up to here; ${keptLines}`;
}

/** Text of that line for a follower, who has read some of the dropped lines. */
export function missedText(missed: number): string {
  return `${missed} lines were dropped here before they were read; ${keptLines}`;
}
