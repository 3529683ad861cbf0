/** Joins the documents of all trackers into the problems of the cluster. */
import { GroupSet } from '../../../../shared/access/group-set.ts';
import type { Problem as ProblemMessage } from '../../../../shared/grpc/generated/lts/v1/Problem.ts';
import { problemKind } from '../../../../shared/problems/problem-kinds.ts';
import { headlineOf } from '../../../../shared/problems/problem-texts.ts';
import type { Catalog } from '../../store/catalog/catalog.ts';
import { type ChannelHealth, channelStates, endsReports, partitionReports, trackerReports } from './documents.ts';
import { keyOf, type Problem, toProblem, withOpenFailures, worstFirst } from './problem.ts';

/** A problem with what the other documents say about it. */
export interface ShownProblem extends Problem {
  /** Whether the tracker that found it has not reported lately. The problem then neither begins nor ends. */
  isStale: boolean;
  /** Whether it follows from another problem. */
  isMuted: boolean;
  silencedUntil: number;
}

export interface Overview {
  /** All problems, the worst first, with the muted ones and those that were solved lately. */
  problems: ShownProblem[];
  /** The partitions on which their owners have not reported lately. */
  unknown: number[];
  isTruncated: boolean;
}

/** The state of the tracker that asks, which is newer than its document. */
export interface OwnView {
  nodeId: string;
  problems: readonly Problem[];
  partitions: readonly number[];
  /** Node id of the owner of each partition. */
  owners: readonly string[];
}

/** Age from which the document of a tracker is stale. */
export const staleAfterMs = 90_000;

export function overviewOf(catalog: Catalog, own: OwnView, now: number): Overview {
  const reports = [...catalog.documents(trackerReports).values()]
    .filter(({ name }) => name !== own.nodeId)
    .map(({ name, value }) => ({
      ...value,
      name,
      isStale: now - value.at > staleAfterMs || (value.partitions.length > 0 && !own.owners.includes(name)),
    }));
  const known = new Set([
    ...own.partitions,
    ...reports.flatMap(({ name, partitions, isStale }) =>
      isStale ? [] : partitions.filter((each) => own.owners[each] === name),
    ),
  ]);
  const partitions = [...catalog.documents(partitionReports).values()];
  const sources = [
    { problems: [...own.problems, ...failingChannels(catalog)], isStale: false },
    ...reports,
    ...partitions.map(({ name, value }) => ({ problems: value.problems, isStale: !known.has(Number(name)) })),
    ...Array.from(catalog.documents(endsReports).values(), ({ name, value }) => ({
      problems: [
        ...value.tallies.filter(({ count }) => count > 0),
        ...(value.periods ?? []).map(({ problem }) => problem),
        ...value.deadlines.flatMap(({ problem }) => problem ?? []),
      ],
      isStale: !known.has(Number(name)),
    })),
  ];
  // Trackers may see the same problem. A fresh report goes before a stale one, and then the one that has known it longest.
  const all = sources
    .flatMap(({ problems, isStale }) => problems.map((problem) => ({ ...problem, isStale })))
    .toSorted((a, b) => Number(b.isStale) - Number(a.isStale) || b.seenAt - a.seenAt);
  return {
    problems: marked([...new Map(all.map((problem) => [keyOf(problem), problem])).values()], catalog, now),
    unknown: own.owners.flatMap((_, partition) => (known.has(partition) ? [] : [partition])),
    isTruncated: partitions.some(({ value }) => value.isTruncated),
  };
}

function failingChannels(catalog: Catalog): Problem[] {
  return [...catalog.documents<ChannelHealth>(channelStates).values()].flatMap(({ name, value: { failure } }) =>
    failure === undefined || !catalog.entries('channel').has(name)
      ? []
      : [toProblem({ kind: 'CHANNEL_FAILING', subject: name, cause: failure.error }, failure.since)],
  );
}

function marked(problems: readonly (Problem & { isStale: boolean })[], catalog: Catalog, now: number): ShownProblem[] {
  const muted = new Set(
    problems.flatMap(({ kind, node_group }) => (problemKind(kind).mutes ?? []).map((each) => `${each} ${node_group}`)),
  );
  const isStoreAway = problems.some(({ kind }) => kind === 'STORE_AWAY');
  const silences = Array.from(catalog.entries('silence').values(), ({ value }) => value)
    .filter(({ until }) => until > now)
    .map((silence) => ({ ...silence, groups: new GroupSet([silence.node_group || '*']) }));
  return problems.toSorted(worstFirst).map((problem) => {
    const { kind, node_group: group, subject } = problem;
    const matching = silences.filter(
      (each) => (each.kind || kind) === kind && (each.subject || subject) === subject && each.groups.has(group),
    );
    return {
      ...problem,
      isStale: problem.isStale || (isStoreAway && group !== ''),
      isMuted: muted.has(`${kind} ${group}`),
      silencedUntil: Math.max(0, ...matching.map(({ until }) => until)),
    };
  });
}

/** Returns the problems that belong into lists and metrics. Of several rules that count the same failures, the worst stands. */
export function listedProblems(problems: readonly ShownProblem[]): ShownProblem[] {
  const counted = new Set<string>();
  const isDouble = (problem: ShownProblem): boolean => {
    const { kind, rule, instance_id: id, count, silencedUntil } = problem;
    if (rule === '' || !problemKind(kind).countsEnds) return false;
    // A silenced problem must not hide one that is not.
    const names = [keyOf({ ...problem, rule: '' }), `${kind} ${id} ${count} ${silencedUntil > 0}`];
    const isKnown = names.some((name) => counted.has(name));
    for (const name of names) counted.add(name);
    return isKnown;
  };
  return problems
    .filter(({ kind, solvedAt, isMuted }) => solvedAt === 0 && !isMuted && kind !== 'SUCCEEDED')
    .map(withOpenFailures)
    .filter((problem) => !isDouble(problem));
}

export function toProblemMessage(problem: ShownProblem): ProblemMessage {
  const { kind, node_group, subject, severity, since, count, cause, values, instance_id, rule } = problem;
  const message = headlineOf(problem, 'en') ?? kind;
  const state = { stale: problem.isStale, silenced_until: problem.silencedUntil };
  return { kind, node_group, subject, severity, since, count, message, cause, values, instance_id, rule, ...state };
}
