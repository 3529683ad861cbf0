/** Number of the first lines, and of the newest lines, that the log of an attempt keeps. */
export const logLinesLimits = { default: 1_000, min: 100, max: 100_000 } as const;

/** Text of the line that stands for the dropped middle of a log. */
export function gapText(dropped: number): string {
  return `${dropped} lines were dropped up to here; the log keeps its first and its newest lines`;
}
