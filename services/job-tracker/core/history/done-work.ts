import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { isForDeletedRun } from '../../../../shared/job/ends/end-cause.ts';
import { elsewhereId } from '../../../../shared/workflow/elsewhere-id.ts';
import { hasSavedSteps } from '../../../../shared/workflow/journal.ts';
import { proxiedStep, taskOfStep } from '../../../../shared/workflow/step-elsewhere.ts';
import { withRepeated, withReruns } from '../../store/find-runs.ts';
import { isFinal } from '../../store/instance-state.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { isCut, mayHaveCutHook } from './cut-hooks.ts';
import { hasParts, partPages } from '../queue/part-pages.ts';
import { jobWithRules } from '../../store/common/open-rules.ts';

export type ObstacleStore = WithStatus<
  'findInstance' | 'listByIds' | 'findJobs' | 'listAttempts' | 'findStates' | 'listPartOutlines' | 'listChunks'
>;

/** Number of parts from which reading them all in pages is cheaper. */
const maxSingleReads = 200;
const failedStates = ['FAILED', 'LOST', 'CANCELLED'] as const;

/** Whether a run without success has lost work of unknown outcome, or work that `only_failed` would keep, at any depth. */
export async function mayHaveDoneWork(store: ObstacleStore, id: string): Promise<boolean> {
  const row = await store.status.findInstance({ id });
  if (!row?.attempts) return false;
  const job = jobWithRules(row);
  if (row.state === 'SUCCEEDED' || row.state === 'LOST') return !job.wait;
  if (isForDeletedRun(row.endCause) || row.endCause === 'END_CAUSE_COMPLETED_DESPITE_CANCEL') return true;
  if (row.endCause === 'END_CAUSE_RESULT_TOO_LARGE' || (await mayHaveCutHook(store, row, job))) return true;
  for await (const parts of partPages(store, row, failedStates)) if (await areRerunAlone(store, parts)) return true;
  // A runner may go on after its timeout.
  const hasOwnWork = async (run: InstanceRow): Promise<boolean> =>
    Boolean(run.runState?.checkpoint) ||
    (run.endCause === 'END_CAUSE_TIMED_OUT' && !job.wait) ||
    wasCutInWork(store, run);
  // Any part shows that the code which adds it has run, such as the hook `before`.
  const doneStates = job.on_worker_loss === 'ON_WORKER_LOSS_FAIL' ? [] : (['SUCCEEDED', 'LOST'] as const);
  const hasWork = (part: InstanceRow): Promise<boolean> =>
    part.step ? mayHaveDoneWork(store, part.id) : hasOwnWork(part);
  if (!job.workflow)
    return (await hasOwnWork(row)) || (await hasParts(store, row, doneStates)) || someFailedPart(store, row, hasWork);
  const there = await runElsewhere(store, row);
  if (there) return (await mayHaveDoneWork(store, there.id)) || areRerunAlone(store, [there]);
  for await (const parts of partPages(store, row))
    for (const part of parts) if (await mayHaveDoneWork(store, part.id)) return true;
  return false;
}

/** Whether `only_failed` would keep work of a run, or of the runs that it repeats. */
export async function hasSavedWork(store: ObstacleStore, id: string): Promise<boolean> {
  const row = await store.status.findInstance({ id });
  if (row === undefined || decodeJob(row.job ?? Buffer.alloc(0)).wait) return false;
  if (row.state === 'SUCCEEDED' || (await succeededAlone(store, row))) return true;
  for (const run of await withRepeated(store, (await runElsewhere(store, row)) ?? row)) {
    if (hasSavedSteps(run.runState?.checkpoint)) return true;
    if ((await hasParts(store, run)) && (await mayHaveDoneWork(store, run.id))) return true;
  }
  return false;
}

/** Returns the rerun by which a failed step, or its job in another group, has succeeded outside of its workflow. */
export async function succeededAlone(store: ObstacleStore, step: InstanceRow): Promise<InstanceRow | undefined> {
  const there = await runElsewhere(store, step);
  const runs = await withReruns(store, there ? [step, there] : [step]);
  return runs.find((run) => run !== step && run !== there && run.state === 'SUCCEEDED');
}

/** Whether a rerun of one of these steps, shards or parts is live, or may have done work. */
export async function areRerunAlone(store: ObstacleStore, parts: readonly InstanceRow[]): Promise<boolean> {
  for (const { id, state } of parts.length > 0 ? await store.status.findStates(parts.map(rerunIdOf)) : []) {
    if (!isFinal(state) || (await mayHaveDoneWork(store, id))) return true;
    const rerun = await store.status.findInstance({ id });
    if (rerun && (await areRerunAlone(store, [rerun]))) return true;
  }
  return false;
}

/** Whether the runner of an at-most-once run, read with its job, was stopped by a cancel, a timeout or a loss. */
export async function wasCutInWork(store: WithStatus<'listAttempts'>, row: InstanceRow): Promise<boolean> {
  const job = jobWithRules(row);
  if (job.on_worker_loss !== 'ON_WORKER_LOSS_FAIL' || job.sharding || job.workflow || job.wait) return false;
  const last = (await store.status.listAttempts(row.id)).at(-1);
  return last !== undefined && (isCut(last) || last.endCause === 'END_CAUSE_TIMED_OUT');
}

/** Returns the run in another group for which a step stands. If it has submitted none, that of the step it repeats. */
export async function runElsewhere(store: ObstacleStore, proxy: InstanceRow): Promise<InstanceRow | undefined> {
  const own = decodeJob(proxy.job ?? Buffer.alloc(0));
  const { name = '', job } = proxiedStep(own) ?? {};
  if (!job) return undefined;
  const { status } = store;
  // The newest run of the task may be a rerun by its own id, so the id comes first.
  const found =
    (await status.findInstance({ id: elsewhereId(name, proxy.id, proxy.createdAt) })) ??
    (await status.findInstance({ nodeGroup: job.node_group ?? '', taskId: taskOfStep(proxy.parent ?? '', name) }));
  const earlier = found || own.repeats === '' ? undefined : await status.findInstance({ id: own.repeats });
  return earlier && earlier.seq < proxy.seq ? runElsewhere(store, earlier) : found;
}

/** Whether a failed part that has begun passes a test. True if there are too many to read. */
async function someFailedPart(
  store: ObstacleStore,
  run: InstanceRow,
  test: (part: InstanceRow) => Promise<boolean>,
): Promise<boolean> {
  let reads = 0;
  for await (const rows of partPages(store, run, failedStates))
    for (const { id } of rows.filter(({ attempts }) => attempts > 0)) {
      const part = await store.status.findInstance({ id });
      if (++reads > maxSingleReads || (part && (await test(part)))) return true;
    }
  return false;
}
