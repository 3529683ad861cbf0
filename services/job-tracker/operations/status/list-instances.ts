import { invalidField } from '../../../../shared/errors/lts-error.ts';
import { withListedPeriods } from '../../core/reads/repairs/listed-periods.ts';
import { FailureStates, type RepairStore } from '../../core/reads/repairs/failure-states.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { Instance } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { ListInstancesRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import type { ListInstancesResponse } from '../../../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import { withoutOutput } from '../../../../shared/job/failure-output.ts';
import { isId } from '../../../../shared/ids.ts';
import { refuseSeconds } from '../../../../shared/job/field-checks.ts';
import { runStates } from '../../../../shared/job/run-states.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import { type InstanceState } from '../../store/instance-state.ts';
import { isChosen } from '../../store/group-choice.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import { mainKeyOf, storedKeyOf } from '../../store/key-store.ts';
import { partsTask } from '../../store/task-key.ts';
import type { InstanceFilter, InstanceRow, StatusStore, WithStatus } from '../../store/status-store.ts';
import { page, pageBytes } from '../../store/page.ts';
import { causeOf, failedStates } from '../../core/reads/failure-cause.ts';
import { toInstance } from '../../core/reads/instance-views.ts';
import { chosenGroups } from '../../core/reads/chosen-groups.ts';
import { isPartsToken, listParts, type TokenPage } from './list-parts.ts';
import { type SearchClock, searchReads } from '../../core/reads/paging.ts';
import { stepCountsOf } from '../../core/reads/step-counts.ts';
import { TextSearch } from '../../core/reads/text-search.ts';
import { type JobTexts, runsWithTexts } from '../../core/reads/titles.ts';
import { listed, withJobs } from '../../core/reads/with-jobs.ts';
import { pageSize, pageToken } from '../../../../shared/grpc/pages.ts';
import { asKey } from '../../../../shared/job/names/hashed-names.ts';
import { searchText } from '../../../../shared/job/names/name-rule.ts';

export interface ListDeps {
  store: RepairStore & WithStatus<'listInstances' | 'listByIds' | 'listLive' | 'findJobs'>;
  ownership: Pick<Ownership, 'requireAccepting'>;
  groups: OwnedGroups;
  clock: SearchClock & Pick<Clock, 'now'>;
}

type InstancePage = Awaited<ReturnType<StatusStore['listInstances']>>;

/** Returns a page of the matching instances, newest first, and how far back the search went. */
export async function listInstances(
  deps: ListDeps,
  request: ListInstancesRequest__Output,
): Promise<ListInstancesResponse> {
  const { store, ownership, groups } = deps;
  ownership.requireAccepting();
  const limit = pageSize(request.page_size, 50, 1_000);
  const filter = { ...instanceFilter(request), limit };
  const found = await (request.parent === '' ? search(deps, request, filter) : partsOf(deps, request, filter));
  const rows = request.with_jobs
    ? await withJobs(found.rows, ({ id }) => store.status.findInstance({ id }))
    : await runsWithTexts(store, found.rows);
  const last = rows.at(-1);
  const isCut = rows.length < found.rows.length && last !== undefined;
  const next = isCut ? found.tokenOf(last) : found.next;
  const isSearch = /^\d+$/.test(next);
  const failures = await new FailureStates(store).add(rows);
  const instances: Instance[] = [];
  for (const row of await withListedPeriods(store, rows))
    instances.push({
      ...listed(toInstance(row, groups), row),
      ...failures.fieldsOf(row),
      ...(request.with_steps && (await stepCountsOf(store, row))),
    });
  return {
    instances,
    next_page_token: next,
    filtered: request.text !== '',
    ...(hasRowFilter(request) && { all_filters_applied: true }),
    searched_after: isCut || rows.length === limit || !isSearch ? 0 : await arrivalAt(store, Number(next)),
  };
}

/** Whether the request has a filter that no index covers. */
function needsScan(request: ListInstancesRequest__Output): boolean {
  return request.cause + request.text !== '' || hasRowFilter(request);
}

function hasRowFilter(request: ListInstancesRequest__Output): boolean {
  const { limit_key: key, failure_state: state, in_backoff: inBackoff, min_duration: minMs } = request;
  return Boolean(key || inBackoff || minMs || (state && state !== 'FAILURE_STATE_UNSPECIFIED'));
}

/** Searches among all instances. */
async function search(
  deps: ListDeps,
  request: ListInstancesRequest__Output,
  filter: Omit<InstanceFilter, 'before'>,
): Promise<TokenPage> {
  const placed = { ...filter, before: pageToken(request.page_token) };
  const wantsAll = (request.parent !== '' || request.with_parts) && !needsScan(request);
  const { rows, nextBefore } = await (wantsAll
    ? deps.store.status.listInstances(placed)
    : listWanted(deps, placed, request));
  return { rows, next: nextBefore === undefined ? '' : String(nextBefore), tokenOf: ({ seq }) => String(seq) };
}

async function partsOf(
  deps: ListDeps,
  request: ListInstancesRequest__Output,
  filter: Omit<InstanceFilter, 'before'>,
): Promise<TokenPage> {
  const { parent, page_token: token } = request;
  const nodeGroup = (await deps.store.status.findInstance({ id: parent }))?.nodeGroup;
  if (nodeGroup === undefined || !isChosen(nodeGroup, filter.nodeGroup))
    return { rows: [], next: '', tokenOf: () => '' };
  const found =
    !needsScan(request) && !request.by_arrival && isPartsToken(token)
      ? await listParts(deps.store, parent, { ...filter, nodeGroup }, token)
      : undefined;
  return found ?? search(deps, request, { ...filter, nodeGroup });
}

/**
 * Lists instances, skipping unwanted ones such as parts, of which a run may have a million. A page is short when very
 * many were skipped.
 */
async function listWanted(
  { store, clock }: ListDeps,
  filter: InstanceFilter,
  request: ListInstancesRequest__Output,
): Promise<InstancePage> {
  const runs: InstanceRow[] = [];
  const failures = new FailureStates(store);
  let { before } = filter;
  for (const limit of searchReads(filter.limit, clock)) {
    const read = await store.status.listInstances({ ...filter, before, limit });
    const rows = await inFailureState(failures, longEnough(read.rows, request, clock.now()), request);
    const found = await wantedOf(store, { ...read, rows }, request);
    runs.push(...found.rows);
    const taken = page(runs, filter.limit, ({ message }) => message);
    if (taken.full) return { rows: taken.rows, nextBefore: taken.rows.at(-1)?.seq };
    before = found.nextBefore;
    if (before === undefined) break;
  }
  return { rows: runs, nextBefore: before };
}

/** Returns the runs whose last attempt has taken, or has been running for, the requested time. */
function longEnough(
  rows: InstanceRow[],
  { min_duration: minMs }: ListInstancesRequest__Output,
  now: number,
): InstanceRow[] {
  if (minMs === 0) return rows;
  return rows.filter(({ lastAttempt, endedAt }) => lastAttempt && (endedAt || now) - lastAttempt.assignedAt >= minMs);
}

async function inFailureState(
  failures: FailureStates,
  rows: InstanceRow[],
  { failure_state: wanted }: ListInstancesRequest__Output,
): Promise<InstanceRow[]> {
  if (wanted === 'FAILURE_STATE_UNSPECIFIED') return rows;
  await failures.add(rows);
  return rows.filter((row) => failures.fieldsOf(row).failure_state === wanted);
}

/** Applies the other filters that no index covers. The page ends earlier if its jobs are too large to be read at once. */
async function wantedOf(
  store: ListDeps['store'],
  { rows, nextBefore }: InstancePage,
  request: ListInstancesRequest__Output,
): Promise<InstancePage> {
  const { parent, with_parts: withParts, cause, text, in_payloads: inPayloads } = request;
  // A typed job has a hash in place of a long key.
  const key = storedKeyOf(asKey(request.limit_key));
  const fitting = rows.filter(
    (row) =>
      (request.in_backoff ? row.inBackoff : parent !== '' || withParts || row.parent === undefined) &&
      (cause === '' || causeOf(row) === cause) &&
      (key === '' || mainKeyOf(row.limitKey ?? '') === key),
  );
  if (text === '') return { rows: fitting, nextBefore };
  const wanted = new TextSearch(text);
  const hasText = ({
    id,
    taskId,
    originalTaskId,
    type,
    title,
    description,
    message,
  }: InstanceRow & JobTexts): boolean =>
    id === text ||
    wanted.isIn(
      taskId,
      originalTaskId,
      type,
      title,
      description,
      request.not_in_output ? withoutOutput(message) : message,
    );
  const described = await runsWithTexts(store, fitting, pageBytes);
  const jobs = inPayloads ? await store.status.findJobs(described.map(({ id }) => id)) : undefined;
  const read = described.slice(0, jobs?.length);
  return {
    rows: read.filter((row, i) => hasText(row) || (jobs !== undefined && wanted.isInJob(jobs[i] as Buffer))),
    nextBefore: read.length < fitting.length ? read.at(-1)?.seq : nextBefore,
  };
}

function instanceFilter(request: ListInstancesRequest__Output): Omit<InstanceFilter, 'limit' | 'before'> {
  const { time_from: from, time_before: until } = request;
  searchText(request.text, 'text');
  searchText(request.limit_key, 'limit_key');
  refuseSeconds('time_from', from);
  refuseSeconds('time_before', until);
  if (from < 0 || until < 0 || (until > 0 && until <= from))
    throw invalidField(
      'time_from',
      `time_from is ${from} and time_before ${until}; use milliseconds since 1970, the later one in time_before, or 0`,
    );
  if (request.parent !== '' && (!isId(request.parent) || request.task_id !== ''))
    throw invalidField('parent', `parent is ${quoted(request.parent)}; give the id of a run, and no task_id`);
  if (request.min_duration < 0)
    throw invalidField('min_duration', `min_duration is ${request.min_duration}; use milliseconds, or 0 for any`);
  const isOfFailures = request.cause !== '' || request.failure_state !== 'FAILURE_STATE_UNSPECIFIED';
  return {
    inBackoff: request.in_backoff,
    nodeGroup: chosenGroups(request.node_group, request.node_groups),
    taskId: request.parent === '' ? request.task_id : partsTask(request.parent),
    states:
      isOfFailures && request.states.length === 0 && !request.in_backoff ? failedStates : request.states.map(toState),
    type: request.type,
    worker: request.task_tracker,
    ...(from === 0 ? {} : { from }),
    ...(until === 0 ? {} : { until }),
  };
}

/** Arrival time of the instance at which the search continues. 0 means the search is complete. */
async function arrivalAt(store: WithStatus<'listInstances'>, seq: number | undefined): Promise<number> {
  if (seq === undefined) return 0;
  const { rows } = await store.status.listInstances({ nodeGroup: '', taskId: '', states: [], before: seq, limit: 1 });
  return rows[0]?.createdAt ?? 0;
}

/** A number that the contract does not name arrives as a number, not as a name. */
export function toState(name: unknown): InstanceState {
  const state = String(name).replace('INSTANCE_STATE_', '');
  if (!(runStates as readonly string[]).includes(state))
    throw invalidField('states', `states has ${quoted(String(name))}; use the names of InstanceState`);
  return state as InstanceState;
}
