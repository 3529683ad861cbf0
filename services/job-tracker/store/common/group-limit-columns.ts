import type { GroupLimits } from '../group-limits.ts';

/** The limits of a group as both stores return them. */
export type LimitColumns = Record<Exclude<keyof GroupLimits, 'types'>, number | null> & { types: string | null };

/** The columns of the table `node_group`. */
export const limitColumnNames: Record<keyof GroupLimits, string> = {
  backlog: 'backlog',
  maxRunning: 'max_running',
  startsPerSecond: 'starts_per_second',
  burstMs: 'burst_ms',
  pausedUntil: 'paused_until',
  eraseAfterMs: 'erase_after_ms',
  keepMs: 'keep_ms',
  keepFailedMs: 'keep_failed_ms',
  types: 'type_limits',
};

const limitNames = Object.keys(limitColumnNames) as readonly (keyof GroupLimits)[];

/** Selects `LimitColumns` from the table `node_group` under the name g. */
export const limitColumns: string = limitNames.map((name) => `g.${limitColumnNames[name]} AS "${name}"`).join(', ');

export function limitsOf(columns: LimitColumns): GroupLimits | undefined {
  if (limitNames.every((name) => columns[name] === null)) return undefined;
  return {
    ...Object.fromEntries(limitNames.map((name) => [name, columns[name] ?? undefined])),
    types: columns.types === null ? undefined : (JSON.parse(columns.types) as GroupLimits['types']),
  };
}

/** Returns the values of the columns, in the order of `limitColumnNames`. */
export function limitValues(limits: GroupLimits): (number | string | null)[] {
  return limitNames.map(
    (name) => (name === 'types' ? limits.types && JSON.stringify(limits.types) : limits[name]) ?? null,
  );
}
