import type { GetRetriesRequest__Output } from '../../../../shared/grpc/generated/lts/v1/GetRetriesRequest.ts';
import { withListedPeriods } from '../../core/reads/repairs/listed-periods.ts';
import type { GetRetriesResponse } from '../../../../shared/grpc/generated/lts/v1/GetRetriesResponse.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import { endedFilter } from '../../core/reads/ended-filter.ts';
import type { InstanceState } from '../../store/instance-state.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { chosenGroups } from '../../core/reads/chosen-groups.ts';
import { toInstance } from '../../core/reads/instance-views.ts';
import { toState } from '../status/list-instances.ts';
import type { Searches } from '../../core/reads/searches.ts';
import { causeOf } from '../../core/reads/failure-cause.ts';
import { pageSize } from '../../../../shared/grpc/pages.ts';

export interface RerunsDeps {
  store: WithStatus<'findJobs' | 'listInstances' | 'findStates' | 'findInstance'>;
  searches: Searches;
  groups: OwnedGroups;
}

const pageRows = 1_000;
/** Maximum number of pages of ended runs that one call reads. Some may be empty. */
const maxPages = 200;

/**
 * Returns the reruns of ended runs. The id of a rerun is derived from the ended run, so this needs no record of who
 * rerun it, and all callers get the same reply.
 */
export async function getReruns(
  { store, searches, groups }: RerunsDeps,
  request: GetRetriesRequest__Output,
): Promise<GetRetriesResponse> {
  const limit = pageSize(request.page_size, 50, 200);
  const wanted = new Set<InstanceState>(request.listed_states.map(toState));
  const nodeGroup = chosenGroups(request.node_group, request.node_groups);
  const filter = { ...endedFilter(request), nodeGroup, limit: pageRows };
  const counts = new Map<InstanceState, number>();
  const listed: string[] = [];
  let before: number | undefined;
  let searchedAfter = 0;
  for (let pages = 1; ; pages++) {
    const page = await searches.run(() => store.status.listInstances({ ...filter, before }));
    const ended = page.rows.filter((row) => isOf(row, request.cause));
    for (const { id, state, createdAt } of await store.status.findStates(ended.map(rerunIdOf))) {
      if (createdAt < request.retried_from) continue;
      counts.set(state, (counts.get(state) ?? 0) + 1);
      if (listed.length < limit && (wanted.size === 0 || wanted.has(state))) listed.push(id);
    }
    before = page.nextBefore;
    if (before === undefined) break;
    searchedAfter = page.rows.at(-1)?.createdAt ?? searchedAfter;
    if (pages === maxPages) break;
  }
  const rows = await Promise.all(listed.map((id) => store.status.findInstance({ id })));
  return {
    counts: [...counts].map(([state, count]) => ({ state: `INSTANCE_STATE_${state}` as const, count })),
    instances: (
      await withListedPeriods(
        store,
        rows.flatMap((row) => row ?? []),
      )
    ).map((row) => toInstance({ ...row, job: undefined }, groups)),
    searched_after: before === undefined ? 0 : searchedAfter,
  };
}

/** A part runs again with its run. */
function isOf(row: InstanceRow, cause: string): boolean {
  return row.parent === undefined && (cause === '' || causeOf(row) === cause);
}
