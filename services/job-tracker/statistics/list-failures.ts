import type { FailureCause } from '../../../shared/grpc/generated/lts/v1/FailureCause.js';
import type { ListFailuresRequest__Output } from '../../../shared/grpc/generated/lts/v1/ListFailuresRequest.js';
import type { ListFailuresResponse } from '../../../shared/grpc/generated/lts/v1/ListFailuresResponse.js';
import { hourMs, type StatisticsStore } from '../store/statistics-store.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import { chosenGroups } from '../status/chosen-groups.js';
import { fitText } from '../status/fit-texts.js';
import { pageSize } from '../status/paging.js';
import type { Searches } from '../status/searches.js';
import { causeOf, failedStates } from '../status/failure-cause.js';
import { type Evidence, evidenceOf } from './release-evidence.js';
import { toRelease } from './series.js';
import { partAt, partsOfRange, type TimeRange, timeRange } from './time-range.js';

export interface FailureDeps {
  store: WithStatus<'listInstances'> & { statistics: StatisticsStore };
  searches: Searches;
}

const pageRows = 1_000;
/** Maximum number of failed runs that one call reads. */
const maxRuns = 30_000;
const [maxTypes, maxMessage, maxReleases] = [10, 2_000, 1_000];
/** Number of causes, the newest ones, that are checked against releases. */
const maxCausesWithEvidence = 50;

/** Runs that failed for one cause. */
interface Cause {
  newest: InstanceRow;
  count: number;
  /** Groups and types of which whole runs failed, not only parts. */
  ofWholeRuns: Set<string>;
  firstAt: number;
  /** Number of runs by their group and type. */
  types: Map<string, number>;
  counts: number[];
}

/** Lists the causes of failed runs in a time range. The runs are read again each time, so the reply misses none. */
export async function listFailures(
  { store, searches }: FailureDeps,
  request: ListFailuresRequest__Output,
  now: number,
): Promise<ListFailuresResponse> {
  const range = timeRange(request.time_from, request.time_before, now, 24 * hourMs);
  const limit = pageSize(request.page_size, 50, 500);
  const max = pageSize(request.max_runs, maxRuns, maxRuns, 'max_runs');
  const nodeGroup = chosenGroups(request.node_group, request.node_groups);
  const filter = {
    nodeGroup,
    taskId: '',
    type: request.type,
    worker: request.task_tracker,
    states: failedStates,
    ...range,
    limit: Math.min(max, pageRows),
  };
  const causes = new Map<string, Cause>();
  let before: number | undefined;
  let searchedAfter = 0;
  for (let pages = 1; ; pages++) {
    const page = await searches.run(() => store.status.listInstances({ ...filter, before }));
    for (const row of page.rows) add(causes, row, range);
    before = page.nextBefore;
    if (before === undefined) break;
    searchedAfter = page.rows.at(-1)?.createdAt ?? searchedAfter;
    // Some pages may be empty.
    if (pages * pageRows >= max) break;
  }
  const releases = await store.statistics.listReleases(nodeGroup, range.until, maxReleases);
  const sorted = [...causes].toSorted(([, a], [, b]) => b.newest.endedAt - a.newest.endedAt);
  // Failures that were not read may have been of any cause.
  const knownFrom = before === undefined && request.task_tracker === '' ? range.from : Infinity;
  const evidence = async (cause: Cause): Promise<Evidence | undefined> => {
    // A release of workers cannot cause a missed time.
    if (cause.newest.state === 'MISSED') return undefined;
    const [{ node_group: group, type } = { node_group: '', type: '' }] = typesOf(cause);
    const ofParts = !cause.ofWholeRuns.has(`${group}\n${type}`);
    return evidenceOf(store, { nodeGroup: group, type, ofParts, firstAt: cause.firstAt, knownFrom }, releases, now);
  };
  const shown = sorted.slice(0, limit);
  const known = await Promise.all(shown.slice(0, maxCausesWithEvidence).map(([, cause]) => evidence(cause)));
  return {
    causes: shown.map(([id, cause], i) => toCause(id, cause, known[i])),
    more: Math.max(0, sorted.length - limit),
    searched_after: before === undefined ? 0 : searchedAfter,
  };
}

function add(causes: Map<string, Cause>, row: InstanceRow, range: TimeRange): void {
  const id = causeOf(row);
  const known = causes.get(id);
  const counts = known?.counts ?? Array.from({ length: partsOfRange }, () => 0);
  const cause = known ?? {
    newest: row,
    count: 0,
    ofWholeRuns: new Set<string>(),
    firstAt: row.endedAt,
    types: new Map<string, number>(),
    counts,
  };
  causes.set(id, cause);
  cause.count++;
  if (row.endedAt > cause.newest.endedAt) cause.newest = row;
  cause.firstAt = Math.min(cause.firstAt, row.endedAt);
  const type = `${row.nodeGroup}\n${row.type}`;
  if (row.parent === undefined) cause.ofWholeRuns.add(type);
  cause.types.set(type, (cause.types.get(type) ?? 0) + 1);
  const part = partAt(range, row.endedAt);
  counts[part] = (counts[part] ?? 0) + 1;
}

/** Returns the groups and types of a cause, the most frequent first. */
function typesOf({ types }: Cause): { node_group: string; type: string; count: number }[] {
  return [...types]
    .toSorted(([, a], [, b]) => b - a)
    .map(([key, count]) => {
      const [nodeGroup = '', type = ''] = key.split('\n');
      return { node_group: nodeGroup, type, count };
    });
}

function toCause(id: string, cause: Cause, evidence: Evidence | undefined): FailureCause {
  const { newest, count, firstAt, counts } = cause;
  return {
    cause: id,
    message: fitText(newest.message, maxMessage),
    state: newest.state,
    count,
    first_at: firstAt,
    last_at: newest.endedAt,
    instance_id: newest.id,
    parent: cause.ofWholeRuns.size === 0 ? (newest.parent ?? '') : '',
    types: typesOf(cause).slice(0, maxTypes),
    counts,
    succeeded_since: evidence?.succeededSince ?? 0,
    ...(evidence?.release === undefined ? {} : { release: toRelease(evidence.release) }),
  };
}
