import type { KeyLimits, KeyRow } from '../key-store.ts';

/** The limits of a key as both stores return them. SQLite has numbers for flags. */
export interface KeyLimitColumns {
  maxRunning: number | null;
  startsPerSecond: number | null;
  inOrder: number | boolean | null;
  isPaused: number | boolean | null;
}

/** Selects `KeyLimitColumns` from the table `limit_key` under the name k. */
export const keyLimitColumns =
  'k.max_running AS "maxRunning", k.starts_per_second AS "startsPerSecond", k.in_order AS "inOrder", k.paused AS "isPaused"';

/** Selects the rows of the table `limit_key` that have own limits. The partial indexes have the same condition. */
export const hasOwnLimits =
  '(max_running IS NOT NULL OR starts_per_second IS NOT NULL OR in_order IS NOT NULL OR paused IS NOT NULL)';

/** Selects those that have a pause or a rest. */
export const hasPause = '(paused IS NOT NULL OR rests_until IS NOT NULL)';

/** Returns the query of `listLargestKeys`. `counters` selects limit_key, due and running for each counter of a group. */
export function largestKeysText(counters: string, limit: string): string {
  return `SELECT CASE WHEN substr(limit_key, 1, 1) = '^' THEN substr(limit_key, 4) ELSE limit_key END AS name
    FROM (${counters}) c WHERE substr(limit_key, 1, 1) <> '~' AND due + running > 0
    GROUP BY 1 ORDER BY sum(due) DESC, sum(running) DESC, 1 LIMIT ${limit}`;
}

/** The phases of a keyed run, in the order of their codes in the index of keys. */
export const keyPhases = { notDue: 0, retrying: 1, held: 2, ready: 3, running: 4 } as const;

export function keyLimitsOf(columns: KeyLimitColumns | undefined): KeyLimits {
  const limits: KeyLimits = {};
  if (columns === undefined) return limits;
  if (columns.maxRunning !== null) limits.maxRunning = columns.maxRunning;
  if (columns.startsPerSecond !== null) limits.startsPerSecond = columns.startsPerSecond;
  if (columns.inOrder !== null) limits.inOrder = Boolean(columns.inOrder);
  if (columns.isPaused !== null) limits.isPaused = Boolean(columns.isPaused);
  return limits;
}

/** A key with its counts as both stores return it. */
export interface KeyData<Id> extends KeyLimitColumns, Pick<KeyRow, 'key' | keyof typeof keyPhases> {
  wakeAt: number | null;
  holder: Id | null;
  restsUntil: number | null;
  /** Number of the holds whose runs are neither held nor ready. */
  holds: number;
  endedHolder: Id | null;
  waitingHolder: Id | null;
}

export function keyRowOf(data: KeyData<string>, maxCounted: number): KeyRow {
  const { key, notDue, retrying, held, ready, running } = data;
  const endedHolder = data.endedHolder ?? undefined;
  const waitingHolder = data.waitingHolder ?? undefined;
  const holder = running > 0 ? data.holder : (endedHolder ?? waitingHolder ?? data.holder);
  return {
    key,
    ownLimits: keyLimitsOf(data),
    notDue,
    retrying,
    held,
    ready,
    running: Math.min(running + data.holds, maxCounted),
    wakeAt: data.wakeAt ?? undefined,
    holder: holder ?? undefined,
    endedHolder,
    waitingHolder,
    restsUntil: data.restsUntil ?? undefined,
  };
}
