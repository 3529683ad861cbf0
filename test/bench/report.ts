import Table from 'cli-table3';

/** Result of a scenario. */
export interface Report {
  /** The report as text. */
  text: string;
  /** For programs: one line with --json. */
  json: Record<string, unknown>;
  /** Describes jobs that were lost or repeated without a cause. Undefined means that there are none. */
  fault: string | undefined;
}

/** Formats a table as text. */
export function table(headings: string[], rows: string[][]): string {
  const drawn = new Table({ head: headings, style: { head: [], border: [] }, wordWrap: true });
  drawn.push(...rows);
  return drawn.toString();
}

/** Rounds to microseconds. */
export const roundMs = (ms: number): number => Math.round(ms * 1_000) / 1_000;
