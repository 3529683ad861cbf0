/** The levels of log lines, the lowest first. */
export const logLevels = ['DEBUG', 'INFO', 'WARN', 'ERROR'] as const;

const rankOf = (level: unknown): number => logLevels.findIndex((name) => level === `LOG_LEVEL_${name}`);

/** Returns the test of the filter of ListLogs. The console applies it to the lines that arrive while it follows a log. */
export function logFilter(filter: {
  text?: string | undefined;
  min_level?: unknown;
}): (line: { text?: string; level?: unknown; dropped?: unknown }) => boolean {
  const [wanted, minRank] = [(filter.text ?? '').toLowerCase(), rankOf(filter.min_level)];
  // No filter hides a gap, since matches may be missing there.
  return ({ text = '', level, dropped = 0 }) =>
    Number(dropped) > 0 || (rankOf(level) >= minRank && (wanted === '' || text.toLowerCase().includes(wanted)));
}
