import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import { proxiedStep, taskOfStep } from '../../../shared/workflow/step-elsewhere.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import { mayHaveCutHook } from './cut-hooks.js';
import { hasParts, partPages } from './part-pages.js';

export type ObstacleStore = WithStatus<'findInstance' | 'listByIds' | 'findJobs' | 'listAttempts'>;

/** Number of parts from which reading them all in pages is cheaper. */
const maxSingleReads = 200;

/** Whether a run without success has lost work of unknown outcome, or work that `only_failed` would keep, at any depth. */
export async function mayHaveDoneWork(store: ObstacleStore, id: string): Promise<boolean> {
  const row = await store.status.findInstance({ id });
  if (!row?.attempts) return false;
  const job = decodeJob(row.job ?? Buffer.alloc(0));
  if (row.state === 'SUCCEEDED' || row.state === 'LOST') return !job.wait;
  if (await mayHaveCutHook(store, row, job)) return true;
  if (!job.workflow)
    return (
      Boolean(row.runState?.checkpoint) ||
      (await hasParts(store, row, ['SUCCEEDED', 'LOST'])) ||
      hasFailedCheckpoint(store, row)
    );
  const there = await runElsewhere(store, row);
  if (there) return mayHaveDoneWork(store, there.id);
  for await (const parts of partPages(store, row))
    for (const part of parts) if (await mayHaveDoneWork(store, part.id)) return true;
  return false;
}

/** Returns the run in another group for which a step stands. */
export async function runElsewhere(store: ObstacleStore, proxy: InstanceRow): Promise<InstanceRow | undefined> {
  const { name = '', job } = proxiedStep(decodeJob(proxy.job ?? Buffer.alloc(0))) ?? {};
  if (!job) return undefined;
  return store.status.findInstance({ nodeGroup: job.node_group ?? '', taskId: taskOfStep(proxy.parent ?? '', name) });
}

/** Whether a failed part may have a checkpoint. This spares most runs the reading of all their parts. */
export async function hasFailedCheckpoint(store: ObstacleStore, run: InstanceRow): Promise<boolean> {
  let reads = 0;
  for await (const rows of partPages(store, run, ['FAILED', 'LOST', 'CANCELLED']))
    for (const { id } of rows.filter(({ attempts }) => attempts > 0))
      if (++reads > maxSingleReads || (await store.status.findInstance({ id }))?.runState?.checkpoint) return true;
  return false;
}
