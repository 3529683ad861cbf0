import type { Departure, KnownWorker } from './gone-workers.ts';
import type { Finding } from './problem.ts';

const [windowMs, maxCrashes] = [1_800_000, 100];
/** Number of crashes of processes that have each started after the crash before, from which a group is in a loop. */
const minInRow = 3;

/** Returns the recent ends of worker processes without a Goodbye, the oldest first. One that has come back had not crashed. */
export function nextCrashes(
  before: readonly Departure[],
  departures: Iterable<Departure>,
  connected: readonly KnownWorker[],
  now: number,
): Departure[] {
  const all = new Map([...before, ...departures].map((each) => [each.incarnation, each]));
  for (const { incarnation } of connected) all.delete(incarnation);
  return [...all.values()].filter(({ at, isGraceful }) => !isGraceful && now - at < windowMs).slice(-maxCrashes);
}

/** Returns a problem for each group whose workers crash again after their restart, until `quietMs` have passed without. */
export function crashFindings(crashes: readonly Departure[], quietMs: number, now: number): Finding[] {
  const rows = new Map<string, Departure[]>();
  for (const crash of crashes) {
    const row = rows.get(crash.group) ?? [];
    if (crash.since >= (row.at(-1)?.at ?? 0)) rows.set(crash.group, [...row, crash]);
  }
  return [...rows.values()].flatMap((row): Finding[] => {
    const { group, nodeId, host, at } = row.at(-1) as Departure;
    const cause = `${row.length} worker processes in a row disappeared without a clean shutdown, most recently ${nodeId} on ${host}; check its log and its memory limit`;
    return row.length >= minInRow && now - at < quietMs
      ? [{ kind: 'CRASH_LOOP', node_group: group, count: row.length, cause }]
      : [];
  });
}
