import { LtsError, invalidField } from '../../../../shared/errors/lts-error.ts';
import type { DismissFailuresRequest__Output as Request } from '../../../../shared/grpc/generated/lts/v1/DismissFailuresRequest.ts';
import type { DismissFailuresResponse } from '../../../../shared/grpc/generated/lts/v1/DismissFailuresResponse.ts';
import { pageToken } from '../../../../shared/grpc/pages.ts';
import { refuseSeconds, shortText } from '../../../../shared/job/field-checks.ts';
import { groupCheck, instanceIdCheck, taskIdCheck } from '../../../../shared/job/job-names.ts';
import { outermostRunOf } from '../../core/reads/enclosing-run.ts';
import { endedFilter } from '../../core/reads/ended-filter.ts';
import { causeOf, failedStates, hasFailed } from '../../core/reads/failure-cause.ts';
import { toInstance } from '../../core/reads/instance-views.ts';
import { FailureStates } from '../../core/reads/repairs/failure-states.ts';
import type { Searches } from '../../core/reads/searches.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { type DismissDeps, dismissalOf, dismissPeriodsOfRuns, reopenPeriods } from './period-requests.ts';

export type DismissFailuresDeps = DismissDeps & { searches: Searches };

type Page = { rows: InstanceRow[]; nextBefore?: number | undefined };

const runsPerCall = 1_000;

/** Runs one step of DismissFailures. Only the token holds the position, and a repeated step finds nothing open. */
export async function dismissFailures(
  deps: DismissFailuresDeps,
  request: Request,
  caller: string,
): Promise<DismissFailuresResponse> {
  const { store, groups, ownership, clock } = deps;
  const { node_group: nodeGroup, dry_run: isDryRun } = request;
  check(request);
  const dismissal = request.undo ? undefined : dismissalOf(caller, request.note, clock);
  ownership.require(nodeGroup);
  const { rows, nextBefore } = await (request.instance_id === ''
    ? matchingRuns(deps, request)
    : namedRun(deps, request));
  if (!isDryRun && rows.length > 0) {
    // The periods go first: if the call is cut off, its repetition still finds the runs.
    await (dismissal ? dismissPeriodsOfRuns(deps, nodeGroup, rows, dismissal) : reopenPeriods(deps, nodeGroup, rows));
    await store.dismiss(
      rows.map(({ id }) => id),
      dismissal,
    );
  }
  const change = isDryRun
    ? {}
    : dismissal
      ? ({ failure_state: 'FAILURE_STATE_DISMISSED', dismissal } as const)
      : ({ failure_state: 'FAILURE_STATE_OPEN' } as const);
  return {
    instances: rows.map((row) => ({ ...toInstance({ ...row, job: undefined }, groups), ...change })),
    next_page_token: String(nextBefore ?? ''),
  };
}

async function namedRun({ store }: DismissDeps, { instance_id: id, node_group: group, undo }: Request): Promise<Page> {
  const row = await store.status.findInstance({ id });
  if (row?.nodeGroup !== group) throw new LtsError('INSTANCE_NOT_FOUND', `group ${group} has no instance ${id}`);
  if (undo) return { rows: await dismissedAmong(store, [row]) };
  if (!hasFailed(row))
    throw new LtsError('NOT_CHANGEABLE', `run ${id} is ${row.state}; only a run that has failed can be dismissed`);
  const run = await outermostRunOf(store, row);
  if (row.parent !== undefined && run !== row && hasFailed(run))
    throw invalidField('instance_id', `${id} is a part or step of a run that has failed; dismiss that run, ${run.id}`);
  const failures = await new FailureStates(store).add([row]);
  if (row.parent === undefined && failures.stateOf(row) === undefined)
    throw new LtsError(
      'NOT_CHANGEABLE',
      `run ${id} was retried, and the retry has failed too; dismiss that one, which "lts job get ${id}" names`,
    );
  return { rows: await openAmong(store, [row]) };
}

async function matchingRuns({ store, searches }: DismissFailuresDeps, request: Request): Promise<Page> {
  const filter = {
    ...endedFilter({ ...request, states: [] }),
    states: failedStates,
    nodeGroup: request.node_group,
    before: pageToken(request.page_token),
    limit: runsPerCall,
  };
  const { rows, nextBefore } = await searches.run(() => store.status.listInstances(filter));
  const matching = rows.filter((row) => request.cause === '' || causeOf(row) === request.cause);
  return { rows: await (request.undo ? dismissedAmong : openAmong)(store, matching), nextBefore };
}

/** Returns the runs and parts whose dismissal still counts, which it does not after a repair. */
async function dismissedAmong(store: DismissDeps['store'], rows: readonly InstanceRow[]): Promise<InstanceRow[]> {
  const dismissed = rows.filter(({ dismissal }) => dismissal !== undefined);
  const failures = await new FailureStates(store).add(dismissed);
  return dismissed.filter((row) => failures.stateOf(row) === 'DISMISSED');
}

/** Returns the failed runs and parts whose failure is open, except the parts that fail with a run among them. */
async function openAmong(store: DismissDeps['store'], rows: readonly InstanceRow[]): Promise<InstanceRow[]> {
  const failures = await new FailureStates(store).add(rows);
  const runsOfParts = new Map<string, InstanceRow>();
  for (const part of rows)
    if (part.parent !== undefined && !runsOfParts.has(part.parent))
      runsOfParts.set(part.parent, await outermostRunOf(store, part));
  await failures.add([...runsOfParts.values()]);
  const listed = new Set(rows.map(({ id }) => id));
  return rows.filter((row) => {
    const run = runsOfParts.get(row.parent ?? '');
    if (run === undefined) return failures.stateOf(row) === 'OPEN';
    const ofRun = failures.of(run.id);
    return !row.dismissal && (ofRun === undefined || (ofRun.state === 'OPEN' && !listed.has(run.id)));
  });
}

function check(request: Request): void {
  const { instance_id: id, task_id: taskId, ended_from: from, ended_before: before } = request;
  groupCheck(request.node_group, 'node_group');
  if (id !== '') instanceIdCheck(id, 'instance_id');
  if (taskId !== '') taskIdCheck(taskId, 'task_id');
  for (const field of ['type', 'task_tracker', 'cause'] as const) shortText(request[field], field);
  refuseSeconds('ended_from', from);
  refuseSeconds('ended_before', before);
  // An omitted id must not select all failures.
  if (Boolean(id) === Boolean(taskId || request.type || request.task_tracker || request.cause || from || before))
    throw invalidField(
      'instance_id',
      'give either instance_id or a filter: task_id, type, task_tracker, cause or a time',
    );
}
