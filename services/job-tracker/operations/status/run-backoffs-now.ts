import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import { invalidField } from '../../../../shared/errors/lts-error.ts';
import type { RunBackoffsNowRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RunBackoffsNowRequest.ts';
import type { RunBackoffsNowResponse } from '../../../../shared/grpc/generated/lts/v1/RunBackoffsNowResponse.ts';
import { pageToken } from '../../../../shared/grpc/pages.ts';
import { shortText } from '../../../../shared/job/field-checks.ts';
import { groupCheck, taskIdCheck } from '../../../../shared/job/job-names.ts';
import { withDueEntry } from '../../../../shared/workflow/early-wake.ts';
import { isInBackoff, readJournal } from '../../../../shared/workflow/journal.ts';
import { journalOf } from '../../core/queue/stored-journal.ts';
import { toInstance } from '../../core/reads/instance-views.ts';
import type { Hurry } from '../../store/key-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { requireRun } from '../../core/reads/require-run.ts';
import { requireStartAround } from '../../core/reads/require-start-around.ts';
import { hurry, type RunNowDeps } from './run-now.ts';
import { jobOf } from '../../features/waiting/run-state.ts';

export type BackoffDeps = RunNowDeps & { store: WithStatus<'listInstances'> };

/** Maximum number of runs in one call. Their jobs are in memory together. */
const runsPerCall = 100;

/** Runs one step of RunBackoffsNow. The token only moves to older runs, so a run that fails again is not moved twice. */
export async function runBackoffsNow(
  deps: BackoffDeps,
  request: RunBackoffsNowRequest__Output,
  checkStart: StartCheck | undefined,
): Promise<RunBackoffsNowResponse> {
  groupCheck(request.node_group, 'node_group');
  deps.ownership.require(request.node_group);
  const page = await selectedRuns(deps, request);
  // All rights are checked before the first run moves.
  const moves = await Promise.all(page.rows.map((row) => planMove(deps, row.id, checkStart)));
  // A run whose time has come meanwhile may already have run, and have gone to sleep.
  const stillWaiting = moves.flatMap((move) => (move && move.row.dueAt > deps.clock.now() ? [move] : []));
  const moved = await Promise.all(
    stillWaiting.map(async ({ row, checkpoint }) =>
      request.dry_run || (await hurry(deps, row, checkpoint)) ? [row] : [],
    ),
  );
  return {
    instances: moved.flat().map((row) => toInstance({ ...row, job: undefined }, deps.groups)),
    next_page_token: String(page.nextBefore ?? ''),
  };
}

async function selectedRuns(
  deps: BackoffDeps,
  request: RunBackoffsNowRequest__Output,
): Promise<{ rows: InstanceRow[]; nextBefore?: number | undefined }> {
  const { node_group: nodeGroup, instance_id: id, task_id: taskId, type } = request;
  if (id !== '' && taskId + type !== '')
    throw invalidField('instance_id', 'instance_id selects one run; leave out the filters');
  if (id !== '') return { rows: [await requireRun(deps, nodeGroup, id)] };
  if (taskId !== '') taskIdCheck(taskId, 'task_id');
  shortText(type, 'type');
  const place = { before: pageToken(request.page_token), limit: runsPerCall };
  return deps.store.status.listInstances({ nodeGroup, taskId, type, states: [], inBackoff: true, ...place });
}

/** Returns a run with the change that ends the backoffs of its durable steps. Undefined if it is in no backoff. */
async function planMove(
  { store, clock }: BackoffDeps,
  id: string,
  checkStart: StartCheck | undefined,
): Promise<{ row: InstanceRow; checkpoint: Hurry['checkpoint'] } | undefined> {
  const row = await store.status.findInstance({ id });
  if (!row?.inBackoff) return undefined;
  checkStart?.(jobOf(row));
  await requireStartAround({ store, checkStart }, row);
  if (!row.isAsleep) return { row, checkpoint: undefined };
  const from = row.runState?.checkpoint ?? '';
  const stored = readJournal(from);
  const steps = (await journalOf(store, row))?.entries.filter(isInBackoff) ?? [];
  if (stored === undefined || steps.length === 0) return undefined;
  const woken = steps.reduce((journal, step) => withDueEntry(journal, step, clock.now()), stored);
  return { row, checkpoint: { from, to: JSON.stringify(woken) } };
}
