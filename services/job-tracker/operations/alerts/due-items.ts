/**
 * Decides what a channel is told, as pure functions of what it was told, the present problems and the time.
 *
 * A problem is told when it has lasted for the time of its kind, and at least 30 s, so that its like are gathered. Further
 * news of the same rule, kind and group wait five minutes, and more of the same failures an hour unless their number has
 * doubled. An open problem is told again after four hours if it is critical, and else after a day. A reason that was not told
 * yet is news too. Its end is told once it has held for 30 s; longer for failures of a task, for kinds that flap and after a
 * relapse, so that a flapping problem stays one incident. Open periods get no reminder.
 */
import { problemKind } from '../../../../shared/problems/problem-kinds.ts';
import type { ShownProblem } from '../problems/overview.ts';
import { keyOf, withOpenFailures } from '../problems/problem.ts';

/** A problem that a channel was told of, or is owed a notice about. */
export interface Item {
  key: string;
  /** The problem as it was last seen. */
  problem: ShownProblem;
  told?: { at: number; count: number; isSolved: boolean; threadId: string; reasons?: string[] } | undefined;
  /** Whether the problem has come back after an end. */
  hasRelapsed?: boolean;
  /** If further runs have failed after the channel was told of an end: the count at that end, and the first new failure. */
  sinceEnd?: { before: number; since: number };
}

/** The state in which a notice tells an item. */
export interface Mark {
  key: string;
  count: number;
  isSolved: boolean;
  reason?: string;
}

const gatherMs = 30_000;
const newsMs = 300_000;
/** Shorter than the time for which a solved tally is kept, so that the next failure continues it. */
const relapseHoldMs = 540_000;
const slowGrowthMs = 3_600_000;
const repeatMs = { critical: 4 * 3_600_000, warning: 86_400_000, info: Infinity };
/**
 * Number of items of a channel from which further problems wait for a place. The first of a bundle gets one up to twice
 * this number, and always if it is critical, so that a flood hides nothing else.
 */
const maxItems = 1_000;

const countsEnds = ({ kind }: ShownProblem): boolean => problemKind(kind).countsEnds === true;

/** Whether a problem is told even if it is over by then. */
const isLasting = (problem: ShownProblem): boolean =>
  countsEnds(problem) || problemKind(problem.kind).isBreach === true;

const reasonOf = ({ values }: ShownProblem): string => values['reason'] ?? '';

const bundleOf = ({ rule, kind, node_group: group }: ShownProblem): string => `${rule} ${kind} ${group}`;

/** A later series of failures of the same jobs is another item. */
function itemKey(problem: ShownProblem): string {
  return countsEnds(problem) ? `${keyOf(problem)} ${problem.since}` : keyOf(problem);
}

/** Whether a problem is old enough for a notice. */
export function isAlarming(problem: ShownProblem, now: number): boolean {
  const { kind, since, seenAt, isStale } = problem;
  const afterMs = problemKind(kind).alarmAfterMs ?? Infinity;
  // Times in the future are left by a clock that was set back.
  const isOld = Math.abs(now - since) >= afterMs && Math.abs(now - seenAt) >= (kind === 'DISK_LOW' ? 0 : gatherMs);
  const isHarmless =
    (kind === 'PAUSED' && problem.count === 0) || ['shrinks', 'paused_until'].some((name) => name in problem.values);
  return isOld && !isHarmless && (!isStale || countsEnds(problem));
}

export const isQuiet = ({ isMuted, silencedUntil }: ShownProblem): boolean => isMuted || silencedUntil > 0;

/**
 * Brings the items of a channel up to date.
 *
 * @param isRouted whether the rules still send a problem to the channel. Others are forgotten without a notice
 */
export function nextItems(
  before: readonly Item[],
  present: readonly ShownProblem[],
  isRouted: (problem: ShownProblem) => boolean,
  now: number,
): Item[] {
  const byKey = new Map(present.map((problem) => [itemKey(problem), problem]));
  const items = before.flatMap((item): Item[] => {
    const problem = byKey.get(item.key);
    byKey.delete(item.key);
    const hasRelapsed = item.problem.solvedAt > 0 && problem?.solvedAt === 0;
    if (problem !== undefined)
      return [{ ...item, problem, ...(hasRelapsed && { hasRelapsed }), ...afterToldEnd(item, problem) }];
    const { told } = item;
    const isUntold = countsEnds(item.problem) ? item.problem.count > (told?.count ?? 0) : told === undefined;
    const isOwed = isLasting(item.problem) && isUntold && !isQuiet(item.problem);
    const needsEnd =
      told !== undefined &&
      item.problem.kind !== 'SUCCEEDED' &&
      (!told.isSolved || Math.abs(now - told.at) < relapseHoldMs);
    if (!isRouted(item.problem) || !(isOwed || needsEnd)) return [];
    const solvedAt = item.problem.kind === 'SUCCEEDED' ? 0 : item.problem.solvedAt || now;
    return [{ ...item, problem: { ...item.problem, solvedAt } }];
  });
  const bundles = new Set(items.map(({ problem }) => bundleOf(problem)));
  for (const [key, problem] of byKey) {
    const isFirst = !bundles.has(bundleOf(problem)) && (items.length < 2 * maxItems || problem.severity === 'critical');
    if (!(items.length < maxItems || isFirst)) continue;
    if (!isLasting(problem) && (!isAlarming(problem, now) || isQuiet(problem))) continue;
    items.push({ key, problem });
    bundles.add(bundleOf(problem));
  }
  // Failures that began and ended under a silence are never told.
  return items.map((item) => {
    const { problem, told } = item;
    const isPassed =
      isQuiet(problem) && (problem.kind === 'SUCCEEDED' || (problem.solvedAt > 0 && told?.isSolved !== false));
    return isPassed
      ? { ...item, told: { at: 0, threadId: '', ...told, count: problem.count, isSolved: problem.solvedAt > 0 } }
      : item;
  });
}

function afterToldEnd({ told, sinceEnd }: Item, { count, settled }: ShownProblem): Pick<Item, 'sinceEnd'> {
  const isNew = told?.isSolved && count > told.count && sinceEnd?.before !== told.count;
  return isNew && settled && settled.count >= told.count
    ? { sinceEnd: { before: told.count, since: settled.openSince } }
    : {};
}

/** Returns the problem as a notice gives it: with its open failures, and at its end with all since the last end that was told. */
export function asTold({ problem, sinceEnd }: Item): ShownProblem {
  const count = problem.solvedAt > 0 ? problem.count - (sinceEnd?.before ?? 0) : withOpenFailures(problem).count;
  return { ...problem, count, since: sinceEnd?.since ?? problem.since };
}

/** Returns the items for a notice now, or none. Once one is due, it takes the ends of runs along that are still gathered. */
export function dueItems(items: readonly Item[], now: number): Item[] {
  const toldLately = new Set(
    items.filter(({ told }) => told && Math.abs(now - told.at) < newsMs).map(({ problem }) => bundleOf(problem)),
  );
  const hasNews = ({ problem, told }: Item): boolean =>
    !isQuiet(problem) &&
    !toldLately.has(bundleOf(problem)) &&
    (told === undefined ||
      hasNewReason(problem, told) ||
      (countsEnds(problem) ? problem.count > told.count : told.isSolved && problem.solvedAt === 0));
  const isDue = (item: Item): boolean => {
    const { problem, told } = item;
    if (told?.isSolved === false && problem.solvedAt > 0) return Math.abs(now - problem.solvedAt) >= holdOf(item);
    const openMs = told?.isSolved === false ? Math.abs(now - told.at) : undefined;
    const afterMs = problem.values['open_periods'] ? Infinity : repeatMs[problem.severity];
    const isRepeated = openMs !== undefined && openMs >= afterMs && !isQuiet(problem);
    const isMoreOfSame =
      countsEnds(problem) &&
      problem.kind !== 'SUCCEEDED' &&
      (openMs ?? Infinity) < slowGrowthMs &&
      problem.count < 2 * (told?.count ?? 0);
    return ((hasNews(item) && !isMoreOfSame) || isRepeated) && isAlarming(problem, now);
  };
  // A notice restarts the wait of its bundles, so it must take their news along.
  for (const { problem } of items.filter(isDue)) toldLately.delete(bundleOf(problem));
  return items.some(isDue) ? items.filter((item) => isDue(item) || (countsEnds(item.problem) && hasNews(item))) : [];
}

/** A reason counts once in each incident, so reasons that alternate are no noise. */
function hasNewReason(problem: ShownProblem, { reasons }: NonNullable<Item['told']>): boolean {
  return problem.solvedAt === 0 && reasonOf(problem) !== '' && reasons?.includes(reasonOf(problem)) === false;
}

/** Returns the time for which an end must hold. */
function holdOf({ problem, hasRelapsed }: Item): number {
  const by = problem.values['solved_by'];
  if (by === 'quiet' || problem.kind === 'STORE_AWAY') return gatherMs;
  const mayChange = by === 'success' || by === 'retry' || problemKind(problem.kind).flaps;
  return hasRelapsed ? relapseHoldMs : mayChange ? newsMs : gatherMs;
}

export function markOf({ key, problem }: Item): Mark {
  return { key, count: problem.count, isSolved: problem.solvedAt > 0, reason: reasonOf(problem) };
}

/** Records that a notice was delivered. */
export function withTold(items: readonly Item[], marks: readonly Mark[], noticeId: string, now: number): Item[] {
  const byKey = new Map(marks.map((mark) => [mark.key, mark]));
  return items.map((item) => {
    const mark = byKey.get(item.key);
    const threadId = item.told?.threadId || noticeId;
    if (mark === undefined) return item;
    const reasons = [...new Set([...(item.told?.reasons ?? []), mark.reason ?? ''])];
    return { ...item, told: { at: now, count: mark.count, isSolved: mark.isSolved, threadId, reasons } };
  });
}
