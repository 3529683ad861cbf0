/* Finds the runs that have taken the place of a step, shard or part: by a retry of it, or of any run around it. */
import { repeatPart, stepOfPart } from '../../../shared/workflow/changed-steps.js';
import { taskOfStep } from '../../../shared/workflow/step-elsewhere.js';
import { enclosingRunOf } from '../status/enclosing-run.js';
import { partIdOf } from '../store/part-id.js';
import { withRetries } from '../store/find-runs.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import { jobOf } from './run-state.js';

type Store = WithStatus<'findInstance' | 'findJobs'>;

/**
 * Returns a text if the work of a failed step, shard or part has passed to a later run. That holds even if the later one
 * has failed too: further retries of their run look only at that one, and would miss a success of this one.
 */
export async function supersededPart(store: Store, row: InstanceRow): Promise<string | undefined> {
  if (row.state === 'SUCCEEDED') return undefined;
  const later = await withRetries(store, await counterpartsOf(store, row));
  const done = later.find(({ state }) => state === 'SUCCEEDED') ?? later.find(({ endedAt }) => endedAt === 0);
  if (done) return `the later run ${done.id} is ${done.state}, so a retry would repeat its work`;
  const newest = later.at(-1);
  return newest && `the later run ${newest.id} has taken its place, and is ${newest.state}; retry that one`;
}

/**
 * Lists the later parts of the same name. A run stands for the part if it may still add it, as a failed workflow may by
 * its retry, or if it is the proxy of the run that has it.
 */
async function counterpartsOf(store: Store, row: InstanceRow): Promise<InstanceRow[]> {
  const runId = await enclosingRunOf(store, row);
  const run = runId === undefined ? undefined : await store.status.findInstance({ id: runId });
  if (run === undefined) return [];
  const ownName = row.parent === undefined ? row.taskId.slice(taskOfStep(run.id, '').length) : row.taskId;
  const isStep = Boolean(jobOf(run).workflow);
  const name = isStep ? stepOfPart(ownName) : ownName;
  const siblings = isStep ? await partsNamed(store, run, name, true) : [];
  // For a job in another group, these include the retries of its proxy.
  const found = (await withRetries(store, siblings)).filter(({ seq }) => seq > row.seq);
  const laterRuns = await withRetries(store, [run, ...(await counterpartsOf(store, run))]);
  for (const later of laterRuns.slice(1)) {
    // A run names the half-done parts that it has left out. Their numbers may stand for other work there.
    const isOwed = !isStep && later.message.includes(row.id);
    const parts = isOwed ? [] : await partsNamed(store, later, name, isStep);
    const mayAdd = isStep ? later.state !== 'SUCCEEDED' : later.endedAt === 0;
    const isProxy = later.nodeGroup !== run.nodeGroup;
    found.push(...(isProxy || (parts.length === 0 && mayAdd) ? [later] : parts));
  }
  return found;
}

/** Lists the part of a run with this name and, for a step, its repetitions within the run. */
async function partsNamed(store: Store, run: InstanceRow, name: string, isStep: boolean): Promise<InstanceRow[]> {
  const parts: InstanceRow[] = [];
  do {
    const id = partIdOf(run.id, parts.length === 0 ? name : repeatPart(name, parts.length));
    const part = await store.status.findInstance({ id });
    if (part === undefined) break;
    parts.push(part);
  } while (isStep);
  return parts;
}
