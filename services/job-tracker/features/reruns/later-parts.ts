/* Finds the runs that have taken the place of a step, shard or part: by a rerun of it, or of any run around it. */
import { stepOfPart } from '../../../../shared/workflow/changed-steps.ts';
import { hasSavedSteps } from '../../../../shared/workflow/journal.ts';
import { contentHashOf } from '../../../../shared/workflow/part-content.ts';
import { taskOfStep } from '../../../../shared/workflow/step-elsewhere.ts';
import { PartPositions, placeOf } from '../../core/history/part-positions.ts';
import { enclosingRunOf } from '../../core/reads/enclosing-run.ts';
import { partsNamed } from '../../core/queue/find-part.ts';
import { withReruns } from '../../store/find-runs.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { jobOf } from '../waiting/run-state.ts';

type Store = WithStatus<'findInstance' | 'findJobs' | 'listByIds' | 'findStates'>;

/**
 * Returns a text if the work of a failed step, shard or part has passed to a later run. That holds even if the later one
 * has failed too: further reruns of their run look only at that one, and would miss a success of this one.
 */
export async function supersededPart(store: Store, row: InstanceRow): Promise<string | undefined> {
  if (row.state === 'SUCCEEDED') return undefined;
  const later = await withReruns(store, await counterpartsOf(store, row));
  const done = later.find(({ state }) => state === 'SUCCEEDED') ?? later.find(({ endedAt }) => endedAt === 0);
  if (done) return `the later run ${done.id} is ${done.state}, so a retry would repeat its work`;
  const newest = later.at(-1);
  return newest && `the later run ${newest.id} has replaced this run, and is ${newest.state}; retry that one`;
}

/**
 * Lists the later parts of the same name. A run stands for the part if it may still add it, as a failed workflow may by
 * its rerun, or if it is the proxy of the run that has it.
 */
async function counterpartsOf(store: Store, row: InstanceRow): Promise<InstanceRow[]> {
  const runId = await enclosingRunOf(store, row);
  const run = runId === undefined ? undefined : await store.status.findInstance({ id: runId });
  if (run === undefined) return [];
  const ownName = row.parent === undefined ? row.taskId.slice(taskOfStep(run.id, '').length) : row.taskId;
  const isStep = Boolean(jobOf(run).workflow);
  const name = isStep ? stepOfPart(ownName) : ownName;
  const isElsewhere = row.parent === undefined;
  const siblings = isStep || isElsewhere ? await partsNamed(store, run.id, name, isStep) : [];
  // For a job in another group, these include the reruns of its proxy.
  const found = (await withReruns(store, siblings)).filter(({ seq }) => seq > row.seq);
  const laterRuns = await withReruns(store, [run, ...(await counterpartsOf(store, run))]);
  const positions = new PartPositions(store, run);
  for (const later of laterRuns.slice(1)) {
    const isNamed = isStep || isElsewhere || row.step;
    const parts = await (isNamed ? partsNamed(store, later.id, name, isStep) : sameWork(store, row, positions, later));
    const mayAdd = isStep ? later.state !== 'SUCCEEDED' : later.endedAt === 0;
    const isProxy = later.nodeGroup !== run.nodeGroup;
    found.push(...(isProxy || (parts.length === 0 && mayAdd) ? [later] : parts));
  }
  return found;
}

/** Lists the part that does the work of another in a later run, at whatever position. */
async function sameWork(
  store: Store,
  part: InstanceRow,
  positions: PartPositions,
  later: InstanceRow,
): Promise<InstanceRow[]> {
  const namesakes = await partsNamed(store, later.id, part.taskId, false);
  if (!placeOf(part.taskId) || namesakes.some((each) => contentHashOf(jobOf(each)) === contentHashOf(jobOf(part))))
    return namesakes;
  const name = await new PartPositions(store, later).nameOf(await positions.keyOf(part.taskId));
  if (name !== undefined) return partsNamed(store, later.id, name, false);
  // Without saved work, other content at its position counts as a correction.
  return hasSavedSteps(part.runState?.checkpoint) ? [] : namesakes;
}
