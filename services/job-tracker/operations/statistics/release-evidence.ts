import { hourMs, minuteMs, type SeenRelease, type StatisticsStore, type Bucket } from '../../store/statistics-store.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { RunCounts } from './run-counts.ts';

/** Retention of the counts by minute, less a margin for clocks that differ. */
export const minutesKeptMs = 47 * hourMs;
/** Maximum time between a release and the first failure, unless all failures since the release are known. */
const maxReleaseLagMs = hourMs;
/** Time before a release in which runs must have succeeded, by bucket size. */
const baselineMs: Readonly<Record<Bucket, number>> = { [minuteMs]: 2 * hourMs, [hourMs]: 24 * hourMs };

type Store = WithStatus<'listInstances'> & { statistics: StatisticsStore };

/** Failures of one cause, by the type that fails most often. */
export interface Failing {
  nodeGroup: string;
  type: string;
  /** Whether only parts failed. Parts and whole runs say nothing about each other: most shards of a failed run succeed. */
  ofParts: boolean;
  firstAt: number;
  /** Time since which all failures are known by their causes. */
  knownFrom: number;
}

/** The evidence in a type's counts about its failures. */
export interface Evidence {
  /** Number of runs that have succeeded since the first failure. */
  succeededSince: number;
  /** The release with which the failures began. */
  release: SeenRelease | undefined;
}

/**
 * Finds the release with which failures began. Order alone is no proof: runs must have succeeded without this failure
 * before the release, and none after it.
 */
export async function evidenceOf(
  store: Store,
  failing: Failing,
  releases: readonly SeenRelease[],
  now: number,
): Promise<Evidence> {
  const { nodeGroup, firstAt, knownFrom } = failing;
  const last = releases.find((each) => each.nodeGroup === nodeGroup && each.firstAt <= firstAt);
  const isSuspect = last !== undefined && (firstAt - last.firstAt < maxReleaseLagMs || knownFrom <= last.firstAt);
  const [succeededSince, withRelease] = await Promise.all([
    succeededFrom(store.statistics, failing, firstAt, now),
    isSuspect ? succeededFrom(store.statistics, failing, last.firstAt, now) : undefined,
  ]);
  const isBroken =
    isSuspect && withRelease === 0 && (await hadWorked(store, failing, last.firstAt, { knownFrom, now }));
  return { succeededSince, release: isBroken ? last : undefined };
}

/**
 * Counts runs of the type that have succeeded since a time. The minute of that time is left out, because nobody knows on
 * which side its runs lie; where only hours are left, its hour counts.
 */
async function succeededFrom(store: StatisticsStore, type: Failing, from: number, now: number): Promise<number> {
  const hour = from - (from % hourMs);
  if (from < now - minutesKeptMs)
    return (await endedIn(store, type, { bucket: hourMs, from: hour, until: now + 1 })).succeeded;
  const next = hour + hourMs;
  const parts = await Promise.all([
    endedIn(store, type, { bucket: minuteMs, from: from - (from % minuteMs) + minuteMs, until: next }),
    endedIn(store, type, { bucket: hourMs, from: next, until: now + 1 }),
  ]);
  return parts.reduce((sum, { succeeded }) => sum + succeeded, 0);
}

/** Whether runs of the type succeeded before a time, and none failed for a cause that may be the same. */
async function hadWorked(
  store: Store,
  type: Failing,
  at: number,
  { knownFrom, now }: { knownFrom: number; now: number },
): Promise<boolean> {
  const bucket = at < now - minutesKeptMs + baselineMs[minuteMs] ? hourMs : minuteMs;
  const from = at - baselineMs[bucket];
  const { succeeded, failed } = await endedIn(store.statistics, type, { bucket, from, until: at - (at % bucket) });
  if (failed > 0 && knownFrom > from) return false;
  if (succeeded > 0) return true;
  // Nightly work last ran long before the release, and the numbers leave out the minute of the release.
  const { rows } = await store.status.listInstances({
    nodeGroup: type.nodeGroup,
    type: type.type,
    taskId: '',
    states: ['SUCCEEDED', 'FAILED', 'LOST'],
    until: at,
    before: undefined,
    limit: 1,
  });
  // In a filter, the empty type selects all types.
  return rows[0]?.state === 'SUCCEEDED' && rows[0].type === type.type;
}

async function endedIn(
  store: StatisticsStore,
  { nodeGroup, type, ofParts }: Failing,
  range: { bucket: Bucket; from: number; until: number },
): Promise<{ succeeded: number; failed: number }> {
  const rows = await store.readCounts({ of: 'types', nodeGroup, type, ...range });
  const numbers = rows.map(({ counts }) => RunCounts.fromText(counts).numbers);
  const sumOf = (name: 'succeeded' | 'failed' | 'lost'): number =>
    numbers.reduce((sum, each) => sum + (ofParts ? each[`parts_${name}`] : each[name] - each[`parts_${name}`]), 0);
  return { succeeded: sumOf('succeeded'), failed: sumOf('failed') + sumOf('lost') };
}
