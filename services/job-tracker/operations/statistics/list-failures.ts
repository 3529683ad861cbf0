import type { FailureCause } from '../../../../shared/grpc/generated/lts/v1/FailureCause.ts';
import type { FailureState } from '../../../../shared/job/run-states.ts';
import { FailureStates, type RepairStore, type Verdict } from '../../core/reads/repairs/failure-states.ts';
import type { ListFailuresRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListFailuresRequest.ts';
import type { ListFailuresResponse } from '../../../../shared/grpc/generated/lts/v1/ListFailuresResponse.ts';
import { commonText, isFailureOfParts } from '../../../../shared/problems/common-text.ts';
import { hourMs, type StatisticsStore } from '../../store/statistics-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { chosenGroups } from '../../core/reads/chosen-groups.ts';
import { fitText } from '../../core/reads/fit-texts.ts';
import type { Searches } from '../../core/reads/searches.ts';
import { causeOf, failedStates } from '../../core/reads/failure-cause.ts';
import { type Evidence, evidenceOf } from './release-evidence.ts';
import { toRelease } from './series.ts';
import { partAt, partsOfRange, type TimeRange, timeRange } from './time-range.ts';
import type { SearchClock } from '../../core/reads/paging.ts';
import { openOnes } from '../../core/reads/repairs/open-ones.ts';
import { enclosingRunOf } from '../../core/reads/enclosing-run.ts';
import { partSchedules } from '../../features/schedules/lists/part-schedules.ts';
import { pageOf, pageSize } from '../../../../shared/grpc/pages.ts';

export interface FailureDeps {
  store: RepairStore & WithStatus<'listInstances' | 'findJobs' | 'findInstance'> & { statistics: StatisticsStore };
  searches: Searches;
  clock: SearchClock;
}

const pageRows = 1_000;
/** Maximum number of failed runs that one call counts. */
const maxRuns = 30_000;
/** Time after which a call ends its search for further open failures. */
const openSearchMs = 5_000;
const [maxTypes, maxMessage, maxReleases] = [10, 2_000, 1_000];
/** Number of characters by which the errors of a run and its part are the same. */
const comparedLength = 100;
/** Number of causes, the first ones, that are checked against releases. */
const maxCausesWithEvidence = 50;

/** Runs that failed for one cause. */
interface Cause {
  newest: InstanceRow;
  count: number;
  newestOpen?: InstanceRow;
  /** Number of the runs whose work a later run has done. */
  repaired: number;
  /** Number of the runs in each state of a failure. */
  states: Record<FailureState, number>;
  /** Groups and types of which whole runs failed, not only parts. */
  ofWholeRuns: Set<string>;
  firstAt: number;
  /** Number of runs by their group and type. */
  types: Map<string, number>;
  /** Number of runs of schedules by their group and task. */
  schedules: Map<string, number>;
  counts: number[];
}

/** Lists the causes of failed runs in a time range. The runs are read again each time, so the reply misses none. */
export async function listFailures(
  deps: FailureDeps,
  request: ListFailuresRequest__Output,
  now: number,
): Promise<ListFailuresResponse> {
  const { store } = deps;
  const range = timeRange(request.time_from, request.time_before, now, 24 * hourMs);
  const limit = pageSize(request.page_size, 50, 500);
  const nodeGroup = chosenGroups(request.node_group, request.node_groups);
  const { tally, isCut, searchedAfter, mayLackOpen } = await readFailures(deps, request, range);
  const releases = await store.statistics.listReleases(nodeGroup, range.until, maxReleases);
  const sorted = [...tally.causes()].toSorted(([, a], [, b]) => compareCauses(request, a, b));
  // Failures that were not read may have been of any cause.
  const knownFrom = !isCut && request.task_tracker === '' ? range.from : Infinity;
  const evidence = async (cause: Cause): Promise<Evidence | undefined> => {
    // A release of workers cannot cause a missed time.
    if (cause.newest.state === 'MISSED') return undefined;
    const [[group, type] = ['', '']] = mostFrequent(cause.types);
    const ofParts = !cause.ofWholeRuns.has(`${group}\n${type}`);
    return evidenceOf(store, { nodeGroup: group, type, ofParts, firstAt: cause.firstAt, knownFrom }, releases, now);
  };
  const { page: shown, more, nextToken } = pageOf(sorted, request.page_token, limit);
  const known = await Promise.all(shown.slice(0, maxCausesWithEvidence).map(([, cause]) => evidence(cause)));
  const causes = shown.map(([id, cause], i) => toCause(id, cause, known[i]));
  const open = sorted.reduce((sum, [, { states }]) => sum + states.OPEN, 0);
  return {
    causes,
    more,
    open,
    next_page_token: nextToken,
    searched_after: isCut ? searchedAfter : 0,
    ...(mayLackOpen && { more_open: true }),
  };
}

/** Counts the newest failed runs, and with `open_first` also the open ones among those before them. */
async function readFailures(
  { store, searches, clock }: FailureDeps,
  request: ListFailuresRequest__Output,
  range: TimeRange,
): Promise<{ tally: CauseTally; isCut: boolean; searchedAfter: number; mayLackOpen: boolean }> {
  const max = pageSize(request.max_runs, maxRuns, maxRuns, 'max_runs');
  const filter = {
    nodeGroup: chosenGroups(request.node_group, request.node_groups),
    taskId: '',
    type: request.type,
    worker: request.task_tracker,
    states: failedStates,
    ...range,
  };
  const failures = new FailureStates(store);
  const tally = new CauseTally(range, failures);
  const scheduleOf = partSchedules(store);
  const openOf = openOnes(store, failures);
  const stopAt = clock.monotonic() + openSearchMs;
  let before: number | undefined;
  let [searchedAfter, foundOpen, readRows] = [0, 0, 0];
  /** Reads the next page, and counts all its runs or only the open ones. */
  const read = async (countsAll: boolean): Promise<void> => {
    // As long as all runs are open, none is read beyond the wanted number.
    const rows = Math.min(countsAll ? max : foundOpen === readRows ? max - foundOpen : Infinity, pageRows);
    const page = await searches.run(() => store.status.listInstances({ ...filter, before, limit: rows }));
    await failures.add(page.rows);
    const open = request.open_first ? await openOf(page.rows) : [];
    foundOpen += open.length;
    readRows += page.rows.length;
    for (const row of countsAll ? page.rows : open) {
      const parent = await enclosingRunOf(store, row);
      tally.add({
        ...row,
        parent,
        schedule: parent === undefined && row.scheduledAt > 0 ? row.taskId : await scheduleOf(row),
      });
    }
    before = page.nextBefore;
    if (countsAll) searchedAfter = page.rows.at(-1)?.createdAt ?? searchedAfter;
  };
  const hasMore = (): boolean => before !== undefined;
  // Some pages may be empty.
  for (let pages = 0; pages === 0 || (hasMore() && pages * pageRows < max); pages++) await read(true);
  const isCut = hasMore();
  const wantsOpen = (): boolean => request.open_first && foundOpen < max && clock.monotonic() < stopAt;
  while (hasMore() && wantsOpen()) await read(false);
  return { tally, isCut, searchedAfter, mayLackOpen: hasMore() };
}

function compareCauses(
  { open_first: openFirst, by_count: byCount }: ListFailuresRequest__Output,
  a: Cause,
  b: Cause,
): number {
  const rank = ({ states }: Cause): number => Number(openFirst && states.OPEN === 0);
  return rank(a) - rank(b) || (byCount ? b.count - a.count : 0) || b.newest.endedAt - a.newest.endedAt;
}

/** A failed run or part with the task of its schedule, if it has one. */
type FailedRow = InstanceRow & { schedule: string };

/** A failed run with the id of its cause, which follows from its message before that is cut. */
type CausedRow = FailedRow & { cause: string };

/** Sorts failed runs by their causes. A part that has failed its run counts only with that run. */
class CauseTally {
  readonly #causes = new Map<string, Cause>();
  /** The parts are counted last, because they arrive after their runs and so are read before them. */
  readonly #parts: CausedRow[] = [];
  /** The runs that have failed by their parts, by id, each with the common text of its error. */
  readonly #errors = new Map<string, string>();
  readonly #range: TimeRange;
  readonly #failures: FailureStates;

  constructor(range: TimeRange, failures: FailureStates) {
    this.#failures = failures;
    this.#range = range;
  }

  add(row: FailedRow): void {
    if (isFailureOfParts(row.message)) this.#errors.set(row.id, commonText(row.message));
    if (row.parent === undefined)
      add(this.#causes, { ...row, cause: causeOf(row) }, this.#range, this.#failures.of(row.id));
    else this.#parts.push({ ...row, cause: causeOf(row), message: fitText(row.message, maxMessage) });
  }

  causes(): Map<string, Cause> {
    const parents = new Map(this.#parts.map(({ id, parent }) => [id, parent]));
    // A part has the state of the outermost failed run around it. The run of a handled failure has succeeded.
    const verdictOn = ({ id, dismissal }: InstanceRow): Verdict => {
      const chain = new Set([id]);
      for (const each of chain) chain.add(parents.get(each) ?? each);
      const verdicts = [...chain].flatMap((each) => this.#failures.of(each) ?? []);
      const verdict = verdicts.find(({ state }) => state !== 'OPEN');
      return verdict ?? { state: dismissal ? 'DISMISSED' : 'OPEN', isRedone: false };
    };
    for (const part of this.#parts.splice(0)) {
      const error = this.#errors.get(part.parent ?? '');
      // The run has only the beginning of the part's error.
      if (error === undefined || !commonText(part.message).startsWith(error.slice(0, comparedLength)))
        add(this.#causes, part, this.#range, verdictOn(part));
    }
    return this.#causes;
  }
}

function add(causes: Map<string, Cause>, row: CausedRow, range: TimeRange, verdict: Verdict | undefined): void {
  const id = row.cause;
  const known = causes.get(id);
  const counts = known?.counts ?? Array.from({ length: partsOfRange }, () => 0);
  const cause: Cause = known ?? {
    newest: row,
    count: 0,
    repaired: 0,
    states: { OPEN: 0, RETRYING: 0, REPAIRED: 0, DISMISSED: 0 },
    ofWholeRuns: new Set<string>(),
    firstAt: row.endedAt,
    types: new Map<string, number>(),
    schedules: new Map<string, number>(),
    counts,
  };
  causes.set(id, cause);
  cause.count++;
  if (verdict?.isRedone) cause.repaired++;
  if (verdict?.state) cause.states[verdict.state]++;
  if (verdict?.state === 'OPEN' && row.endedAt > (cause.newestOpen?.endedAt ?? 0)) cause.newestOpen = row;
  if (row.endedAt > cause.newest.endedAt) cause.newest = row;
  cause.firstAt = Math.min(cause.firstAt, row.endedAt);
  const type = `${row.nodeGroup}\n${row.type}`;
  if (row.parent === undefined) cause.ofWholeRuns.add(type);
  cause.types.set(type, (cause.types.get(type) ?? 0) + 1);
  const schedule = `${row.nodeGroup}\n${row.schedule}`;
  if (row.schedule !== '') cause.schedules.set(schedule, (cause.schedules.get(schedule) ?? 0) + 1);
  const part = partAt(range, row.endedAt);
  counts[part] = (counts[part] ?? 0) + 1;
}

/** Returns the most frequent entries of counts by group and name. */
function mostFrequent(counts: ReadonlyMap<string, number>): [group: string, name: string, count: number][] {
  return [...counts]
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, maxTypes)
    .map(([key, count]) => [...(key.split('\n') as [string, string]), count]);
}

function toCause(id: string, cause: Cause, evidence: Evidence | undefined): FailureCause {
  const { newest, newestOpen, count, firstAt, counts, states } = cause;
  return {
    cause: id,
    message: fitText(newest.message, maxMessage),
    state: newest.state,
    count,
    repaired: cause.repaired,
    open: states.OPEN,
    retrying: states.RETRYING,
    dismissed: states.DISMISSED,
    succeeded_later: states.REPAIRED - cause.repaired,
    ...(newestOpen && { open_instance_id: newestOpen.id }),
    task_id: (newestOpen ?? newest).taskId,
    first_at: firstAt,
    last_at: newest.endedAt,
    instance_id: newest.id,
    parent: cause.ofWholeRuns.size === 0 ? (newest.parent ?? '') : '',
    types: mostFrequent(cause.types).map(([group, type, runs]) => ({ node_group: group, type, count: runs })),
    schedules: mostFrequent(cause.schedules).map(([group, task, runs]) => ({
      node_group: group,
      task_id: task,
      count: runs,
    })),
    counts,
    succeeded_since: evidence?.succeededSince ?? 0,
    ...(evidence?.release === undefined ? {} : { release: toRelease(evidence.release) }),
  };
}
