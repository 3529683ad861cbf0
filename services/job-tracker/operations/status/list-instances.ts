import { invalidField } from '../../../../shared/errors/lts-error.ts';
import { withListedPeriods } from '../../core/reads/repairs/listed-periods.ts';
import { FailureStates, type RepairStore } from '../../core/reads/repairs/failure-states.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { Instance } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { ListInstancesRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import type { ListInstancesResponse } from '../../../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import { refuseSeconds } from '../../../../shared/job/field-checks.ts';
import { runStates } from '../../../../shared/job/run-states.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import { type InstanceState } from '../../store/instance-state.ts';
import { isChosen } from '../../store/group-choice.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import { partsTask } from '../../store/task-key.ts';
import type { InstanceFilter, InstanceRow, StatusStore, WithStatus } from '../../store/status-store.ts';
import { page } from '../../store/page.ts';
import { failedStates } from '../../core/reads/failure-cause.ts';
import { toInstance } from '../../core/reads/instance-views.ts';
import { chosenGroups } from '../../core/reads/chosen-groups.ts';
import { isPartsToken, listParts, type TokenPage } from './list-parts.ts';
import { type SearchClock, searchReads } from '../../core/reads/paging.ts';
import { stepCountsOf } from '../../core/reads/step-counts.ts';
import { checkRowFilter, hasRowFilter, RowMatcher } from '../../core/reads/row-filter.ts';
import { runsWithTexts } from '../../core/reads/titles.ts';
import { listed, withJobs } from '../../core/reads/with-jobs.ts';
import { pageSize, pageToken } from '../../../../shared/grpc/pages.ts';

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
  const matcher = new RowMatcher(store, request);
  let { before } = filter;
  for (const limit of searchReads(filter.limit, clock)) {
    const read = await store.status.listInstances({ ...filter, before, limit });
    const { found, stoppedAt } = await matcher.first(read.rows, clock.now());
    runs.push(...found);
    const taken = page(runs, filter.limit, ({ message }) => message);
    if (taken.full) return { rows: taken.rows, nextBefore: taken.rows.at(-1)?.seq };
    before = stoppedAt?.seq ?? read.nextBefore;
    if (before === undefined) break;
  }
  return { rows: runs, nextBefore: before };
}

function instanceFilter(request: ListInstancesRequest__Output): Omit<InstanceFilter, 'limit' | 'before'> {
  const { time_from: from, time_before: until } = request;
  checkRowFilter(request);
  refuseSeconds('time_from', from);
  refuseSeconds('time_before', until);
  if (from < 0 || until < 0 || (until > 0 && until <= from))
    throw invalidField(
      'time_from',
      `time_from is ${from} and time_before ${until}; use milliseconds since 1970, the later one in time_before, or 0`,
    );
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
