/*
 * A rerun of a whole run starts without the saved work of that run. If it was a mistake, and has ended before it did any
 * work, the first run can still be finished: `only_failed` of the first run then makes the rerun of the second.
 */
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { timeOfId } from '../../../../shared/ids.ts';
import { mayHaveDoneWork, type ObstacleStore } from './done-work.ts';
import { haveSameData } from './same-data.ts';
import { runPages } from '../../store/find-runs.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/** Whether a rerun has dropped the saved work of a run, and has ended without any of its own. Both have their jobs. */
export async function hasDroppedWork(store: ObstacleStore, run: InstanceRow, rerun: InstanceRow): Promise<boolean> {
  return (await hasStartedOver(store, run, rerun)) && !(await mayHaveDoneWork(store, rerun.id));
}

async function hasStartedOver(store: ObstacleStore, run: InstanceRow, rerun: InstanceRow): Promise<boolean> {
  if (rerun.endedAt === 0 || run.state === 'SUCCEEDED' || run.parent !== undefined) return false;
  if (decodeJob(rerun.job ?? Buffer.alloc(0)).repeats !== '' || !haveSameData(run.job, rerun.job)) return false;
  return mayHaveDoneWork(store, run.id);
}

/** Returns a text if a run has started a half-done one over, and was cancelled. One that has failed was meant to repeat all. */
export async function withdrawnRerun(
  store: ObstacleStore & WithStatus<'listInstances'>,
  row: InstanceRow,
): Promise<string | undefined> {
  if (row.state !== 'CANCELLED' || row.parent !== undefined) return undefined;
  const { id, nodeGroup, taskId, seq } = row;
  // The id of a rerun has the time at which its run ended.
  const ended = { from: timeOfId(id), until: timeOfId(id) + 1 };
  for await (const rows of runPages(store, {
    nodeGroup,
    taskId,
    states: ['FAILED', 'LOST', 'CANCELLED'],
    ...ended,
    before: seq,
  })) {
    const found = rows.find((each) => rerunIdOf(each) === id);
    const run = found && (await store.status.findInstance({ id: found.id }));
    if (!run || !(await hasStartedOver(store, run, row))) continue;
    const advice = (await mayHaveDoneWork(store, id)) ? '' : `; finish that one with "lts job retry ${run.id}"`;
    return `run ${id} has started over, so it would repeat work that run ${run.id} has done${advice}`;
  }
  return undefined;
}
