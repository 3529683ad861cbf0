import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import type { EraseJobsRequest__Output as Request } from '../../../../shared/grpc/generated/lts/v1/EraseJobsRequest.ts';
import type { EraseJobsResponse } from '../../../../shared/grpc/generated/lts/v1/EraseJobsResponse.ts';
import { pageSize } from '../../../../shared/grpc/pages.ts';
import { matching, refuseSeconds, shortText } from '../../../../shared/job/field-checks.ts';
import { groupCheck, instanceIdCheck, taskIdCheck } from '../../../../shared/job/job-names.ts';
import { finalStates } from '../../../../shared/job/run-states.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import { endedFilter } from '../../core/reads/ended-filter.ts';
import { toInstance } from '../../core/reads/instance-views.ts';
import type { Searches } from '../../core/reads/searches.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { type EraseDeps, eraseDuplicates, eraseRuns, runsPerCall } from './erase-runs.ts';

export interface EraseRequestDeps extends EraseDeps {
  groups: OwnedGroups;
  searches: Searches;
}

type Page = { rows: InstanceRow[]; nextBefore?: number | undefined };

/** Time by which a duplicate may have come after the end of its run, because an end gets its time before its commit. */
const commitLagMs = 5_000;
const tokenCheck = matching(/^\d{1,15}$/, 'use next_page_token of the answer before', true);

/** Runs one step of EraseJobs. Only the token holds the position. */
export async function eraseJobs(
  deps: EraseRequestDeps,
  request: Request,
  checkStart?: StartCheck,
): Promise<EraseJobsResponse> {
  const { node_group: nodeGroup, instance_id: id, dry_run: isDryRun } = request;
  check(request);
  deps.ownership.require(nodeGroup);
  const { rows, nextBefore } = await (id === '' ? matchingRuns(deps, request) : namedRun(deps, request));
  const reaches = (group: string): boolean => {
    checkStart?.({ workflow: { steps: [{ job: { node_group: group } }] } });
    return true;
  };
  const verdicts = await eraseRuns(deps, rows, { nodeGroup, reaches, withCopies: true, isDryRun });
  if (id !== '' && verdicts[0]?.kind === 'spared')
    throw new LtsError('NOT_ENDED', `run ${id} cannot be erased yet: ${verdicts[0].reason}`);
  const copies = verdicts.flatMap((verdict) => (verdict.kind === 'erased' ? verdict.copies : []));
  const all = new Map([...rows, ...copies.filter((copy) => !copy.erased)].map((row) => [row.id, row]));
  const erased = [...all.values()].filter((_row, i) => !isDryRun && verdicts[i]?.kind !== 'spared');
  const ids = new Set(erased.map((row) => row.id));
  let [reached, until] = [0, 0];
  for (const { seq, endedAt } of erased.toSorted((a, b) => a.seq - b.seq)) {
    // One search serves the runs that ended at about the same time.
    if (endedAt + commitLagMs <= until) continue;
    until = endedAt + 2 * commitLagMs;
    reached = await eraseDuplicates(deps, nodeGroup, Math.max(seq, reached), until, ids);
  }
  const jobs = [...all.values()].map((row, i) => ({
    instance: toInstance(
      { ...row, job: undefined, message: '', ...(ids.has(row.id) && { erased: true }) },
      deps.groups,
    ),
    spared: verdicts[i]?.kind === 'spared' ? verdicts[i].reason : '',
  }));
  return { jobs, next_page_token: String(nextBefore ?? '') };
}

async function namedRun({ store }: EraseDeps, { instance_id: id, node_group: group }: Request): Promise<Page> {
  const row = await store.status.findInstance({ id });
  if (row?.nodeGroup !== group) throw new LtsError('INSTANCE_NOT_FOUND', `group ${group} has no instance ${id}`);
  if (row.endedAt === 0)
    throw new LtsError(
      'NOT_ENDED',
      `run ${id} is ${row.state}; only ended runs can be erased, so cancel it first or let it end`,
    );
  if (row.parent !== undefined && (await store.status.findInstance({ id: row.parent })))
    throw invalidField('instance_id', `${id} is a part or step, and is erased with its run; erase ${row.parent}`);
  return { rows: [row] };
}

async function matchingRuns({ store, searches }: EraseRequestDeps, request: Request): Promise<Page> {
  const filter = {
    ...endedFilter({ ...request, task_tracker: '' }),
    ...(request.states.length === 0 && { states: finalStates }),
    nodeGroup: request.node_group,
    before: request.page_token === '' ? undefined : Number(request.page_token),
    limit: pageSize(request.page_size, runsPerCall, runsPerCall),
  };
  const { rows, nextBefore } = await searches.run(() => store.status.listInstances(filter));
  return { rows: rows.filter(({ parent, erased }) => parent === undefined && !erased), nextBefore };
}

function check(request: Request): void {
  const { instance_id: id, task_id: taskId, type, states, ended_from: from, ended_before: before } = request;
  groupCheck(request.node_group, 'node_group');
  if (id !== '') instanceIdCheck(id, 'instance_id');
  if (taskId !== '') taskIdCheck(taskId, 'task_id');
  shortText(type, 'type');
  tokenCheck(request.page_token, 'page_token');
  refuseSeconds('ended_from', from);
  refuseSeconds('ended_before', before);
  // An omitted id must not select all runs.
  if (Boolean(id) === Boolean(taskId || type || states.length || from || before))
    throw invalidField('instance_id', 'give either instance_id or a filter: task_id, type, states or a time');
}
