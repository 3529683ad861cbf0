/*
 * The rows that a relay passes over until their next try. After most temporary refusals, those are all rows of the group.
 * A full backlog still takes the jobs of small keys, so it holds only the lanes of the refused row: its task and its key.
 * A row that waits in one lane holds its other lane too, which keeps the order of both.
 *
 * The database cannot tell the lanes of a row, so held rows are skipped by their numbers. To forget one is safe: it is
 * read again in its place, and held again.
 */
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { SkippedRows, WaitingRow } from './relay-table.ts';

interface Postponement {
  tries: number;
  /** Monotonic time of the next try. Undefined during that try. */
  until: number | undefined;
  isWholeGroup: boolean;
  heldLanes: Set<string>;
  /** The lanes of the rows that were held, by their numbers. They outlast a try, so that it need not read them all. */
  rows: Map<number, readonly string[]>;
}

const minBackoffMs = 500;
const maxBackoffMs = 10_000;
/** Each poll sends the numbers of the held rows to the database. With more of them, their whole group waits. */
const maxHeldRows = 50_000;

export class Postponements {
  readonly #clock: Clock;
  readonly #groups = new Map<string, Postponement>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  /** Frees the rows whose back-off is over, or all rows. */
  beginTries(isForced: boolean): void {
    const now = this.#clock.monotonic();
    for (const group of this.#groups.values())
      if (isForced || (group.until ?? now) <= now)
        Object.assign(group, { until: undefined, isWholeGroup: false, heldLanes: new Set() });
  }

  /** Forgets the groups whose try has met no refusal. */
  endTries(): void {
    for (const [name, { until }] of this.#groups) if (until === undefined) this.#groups.delete(name);
  }

  /**
   * Holds the lanes of a row, or without lanes its whole group. Returns the number of the group's try if this is the
   * first refusal of that.
   */
  postpone(row: WaitingRow, lanes?: readonly string[]): number | undefined {
    const group = this.#groups.getOrInsertComputed(row.node_group, () => ({
      tries: 0,
      until: undefined,
      isWholeGroup: false,
      heldLanes: new Set(),
      rows: new Map(),
    }));
    if (lanes === undefined) group.isWholeGroup = true;
    else hold(group, Number(row.seq), lanes);
    if (group.until !== undefined) return undefined;
    group.until = this.#clock.monotonic() + backoffMs(++group.tries, minBackoffMs, maxBackoffMs);
    return group.tries;
  }

  /** Holds a row if one of its lanes is held, and returns whether it does. */
  holdIfBehind(row: WaitingRow, lanes: readonly string[]): boolean {
    const group = this.#groups.get(row.node_group);
    if (group === undefined || !isBehind(group, lanes)) return false;
    hold(group, Number(row.seq), lanes);
    return true;
  }

  /** Returns the rows that the next read must leave out. */
  skipped(): SkippedRows {
    const skipped = { groups: [] as string[], seqs: [] as number[] };
    for (const [name, group] of this.#groups) {
      if (group.isWholeGroup || (group.rows.size > maxHeldRows && group.until !== undefined)) skipped.groups.push(name);
      else
        for (const [seq, lanes] of [...group.rows].toSorted(([a], [b]) => a - b)) {
          if (!isBehind(group, lanes)) continue;
          hold(group, seq, lanes);
          skipped.seqs.push(seq);
        }
    }
    return skipped;
  }

  /** Forgets the rows that a page has or should have had, because they may have gone or changed. */
  forgetRead(page: readonly WaitingRow[], { groups, seqs }: SkippedRows): void {
    const [last, unread] = [Number(page.at(-1)?.seq), new Set(seqs)];
    for (const [name, { rows }] of this.#groups) {
      if (groups.includes(name)) continue;
      for (const seq of rows.keys()) if (seq <= last && !unread.has(seq)) rows.delete(seq);
    }
  }
}

function isBehind({ heldLanes }: Postponement, lanes: readonly string[]): boolean {
  return lanes.some((lane) => heldLanes.has(lane));
}

function hold({ heldLanes, rows }: Postponement, seq: number, lanes: readonly string[]): void {
  for (const lane of lanes) heldLanes.add(lane);
  rows.set(seq, lanes);
}
