import { invalidField } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { CancelJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/CancelJobsRequest.ts';
import { groupForm } from '../../../../shared/job/job-names.ts';
import { refuseSeconds } from '../../../../shared/job/field-checks.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { isHoldPart } from '../../../../shared/workflow/changed-steps.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import type { Cancellation } from '../../core/complete/cancellation.ts';
import type { RepairStore } from '../../core/reads/repairs/failure-states.ts';
import { checkRowFilter, RowMatcher } from '../../core/reads/row-filter.ts';
import type { InstanceState } from '../../store/instance-state.ts';
import { partsTask } from '../../store/task-key.ts';
import { pageSize, pageToken } from '../../../../shared/grpc/pages.ts';

/** Maximum number of tasks that one call reads. It equals the number that one commit ends. */
const maxTasks = 1_000;
/** Form of a page token, which is the key of a task or a sequence number. */
const tokenForm = /^[^\0]{0,2000}$/;

export interface CancelManyDeps {
  ownership: Ownership;
  store: RepairStore & WithStatus<'listLive'>;
  cancellation: Cancellation;
  clock: Clock;
}

/** A page of cancelled jobs, in their new state. */
export interface CancelledPage {
  rows: InstanceRow[];
  nextToken: string;
}

/**
 * Runs one step of a cancel by filter. Only the token holds the position, so the next owner of the group can continue,
 * and a repeated step finds nothing more to cancel.
 */
export async function cancelMany(deps: CancelManyDeps, request: CancelJobsRequest__Output): Promise<CancelledPage> {
  const { node_group: nodeGroup, page_token: token } = request;
  if (!groupForm.test(nodeGroup))
    throw invalidField('node_group', `node_group is ${quoted(nodeGroup)}; name the group of the jobs`);
  const size = pageSize(request.page_size, maxTasks, maxTasks);
  if (!tokenForm.test(token))
    throw invalidField('page_token', 'page_token is not from an earlier answer; start without one');
  checkRowFilter(request);
  const fits = filterOf(request);
  const partition = deps.ownership.require(nodeGroup);
  const page = await readLive(deps, request, size);
  // A hold ends with its run. Cancelling it alone would release that run.
  const fitting = page.rows.filter((row) => fits(row) && !(row.parent !== undefined && isHoldPart(row.taskId)));
  const found = await new RowMatcher(deps.store, request).all(fitting, deps.clock.now());
  const rows = request.dry_run ? found : await cancelAll(deps, partition, found, request.skip_handlers);
  return { rows, nextToken: page.nextToken };
}

/** Reads a page of live rows, in which the runs of a task are in the order of their arrival. */
async function readLive(
  { store }: CancelManyDeps,
  { node_group: nodeGroup, task_id: task, parent, page_token: token }: CancelJobsRequest__Output,
  limit: number,
): Promise<CancelledPage> {
  if (task === '' && parent === '') {
    const { rows, nextAfter = '' } = await store.status.listLive(nodeGroup, token, limit);
    return { rows, nextToken: nextAfter };
  }
  // The newest page comes first, so that no run starts in the place of a cancelled one.
  const taskId = parent === '' ? task : partsTask(parent);
  const filter = { nodeGroup, taskId, states: cancellableStates, before: pageToken(token), limit };
  const { rows, nextBefore = '' } = await store.status.listInstances(filter);
  return { rows: rows.toReversed(), nextToken: String(nextBefore) };
}

/** Cancels rows. A job that waits behind another of its task goes first, so that it cannot start in between. */
async function cancelAll(
  { cancellation, clock }: CancelManyDeps,
  partition: number,
  rows: readonly InstanceRow[],
  skipsHandlers: boolean,
): Promise<InstanceRow[]> {
  const at = clock.now();
  const cancel = { kind: 'cancel', partition, at, ...(skipsHandlers && { skipsHandlers }) } as const;
  const done = await Promise.all(
    rows.toReversed().map(async (row): Promise<InstanceRow[]> => {
      const { id, nodeGroup } = row;
      const { cancelled, cancelling } = await cancellation.apply({ ...cancel, nodeGroup, id });
      if (cancelled.length > 0) return [{ ...row, state: 'CANCELLED', endedAt: at }];
      // Jobs that ended after they were read are left out.
      return cancelling.length > 0 ? [{ ...row, state: 'CANCELLING' }] : [];
    }),
  );
  return done.toReversed().flat();
}

const cancellableStates: readonly InstanceState[] = ['WAITING', 'READY', 'EXECUTING'];

function filterOf({
  type,
  task_tracker: worker,
  states,
  due_from: from,
  due_before: before,
  created_before: createdBefore,
}: CancelJobsRequest__Output): (row: InstanceRow) => boolean {
  const named = states.map((state) => String(state).replace('INSTANCE_STATE_', ''));
  const wrong = named.find((state) => !cancellableStates.includes(state as InstanceState));
  if (wrong !== undefined)
    throw invalidField('states', `states has ${quoted(wrong)}; use ${cancellableStates.join(', ')}`);
  refuseSeconds('due_from', from);
  refuseSeconds('due_before', before);
  refuseSeconds('created_before', createdBefore);
  const wanted = new Set(named.length === 0 ? cancellableStates : named);
  return (row) => {
    if (createdBefore !== 0 && row.createdAt >= createdBefore) return false;
    return (
      wanted.has(row.state) &&
      (type === '' || row.type === type) &&
      (worker === '' || row.worker === worker) &&
      row.dueAt >= from &&
      // As in a list, a run that waits for something other than a time is not due.
      (before === 0 || (row.dueAt < before && row.waitsFor === undefined))
    );
  };
}
