import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { batchOf } from '../../../../shared/workflow/batches.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { isCut } from '../../core/history/cut-hooks.ts';
import { type ObstacleStore, runElsewhere, succeededAlone, wasCutInWork } from '../../core/history/done-work.ts';
import { hasParts, partPages } from '../../core/queue/part-pages.ts';
import { numberForm } from '../../../../shared/workflow/part-id.ts';
import { type PlanRow, remark } from '../../../../shared/rerun/plan.ts';
import { isAtMostOnce } from '../../store/common/open-rules.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

const maxReadParts = 50;

/** Returns a warning if the rerun of the failed work of an at-most-once run calls code again that has not failed itself. */
export async function repeatedCode(
  store: WithStatus<'listAttempts' | 'listByIds'>,
  row: InstanceRow,
  job: Job__Output,
  isDurable: boolean,
): Promise<PlanRow[]> {
  if (!isAtMostOnce(job, row) || job.workflow) return [];
  if (isDurable) {
    const last = (await store.status.listAttempts(row.id)).at(-1);
    return remark(
      'UNCERTAIN',
      last && isCut(last) && 'a durable step that was interrupted runs again, with the same idempotency key',
    );
  }
  if (await wasCutInWork(store, row))
    return remark('UNCERTAIN', 'its runner was interrupted and may have done its work, but is called again');
  const calledAgain = (code: string): PlanRow[] =>
    remark('RUNS', `its ${code} is called again, and repeats its work outside of parts`, { subject: 'code', count: 1 });
  if (!job.sharding) return (await hasParts(store, row)) ? calledAgain('runner') : [];
  for await (const parts of row.hookMark?.hasBegun ? partPages(store, row) : [])
    if (parts.some(({ taskId }) => !numberForm.test(taskId))) return calledAgain('after hook');
  return [];
}

/** Returns a warning if a step, shard or part at any depth is at-most-once, and was cut off. */
export async function cutPart(store: ObstacleStore, run: InstanceRow): Promise<string | undefined> {
  let reads = 0;
  for await (const rows of partPages(store, run, ['FAILED', 'LOST', 'CANCELLED']))
    for (const { id } of rows.filter((each) => each.attempts > 0 && !batchOf(each))) {
      if (++reads > maxReadParts) return undefined;
      const row = await store.status.findInstance({ id });
      const part = row && ((await runElsewhere(store, row)) ?? row);
      if (part && (await wasCutInWork(store, part)))
        return `${row.taskId} (${id}) is at-most-once and may have done its work before it was interrupted, but runs again${isAdded(row) ? ' if the runner adds it; otherwise the run continues without it, so check its work' : ''}`;
      const inner = part && (await cutPart(store, part));
      if (inner) return inner;
    }
  return undefined;
}

/** Returns a text if an at-most-once part of a batch was cut off. Unlike with `addParts`, the runner cannot leave it out. */
export async function cutBatchPart(store: ObstacleStore, run: InstanceRow): Promise<string | undefined> {
  for await (const rows of partPages(store, run, ['FAILED', 'LOST', 'CANCELLED']))
    for (const { id } of rows.filter((each) => batchOf(each) && mayBeCutOff(each))) {
      const part = await store.status.findInstance({ id });
      const work = part && ((await runElsewhere(store, part)) ?? part);
      if (part && work && (await wasCutInWork(store, work)) && !(await succeededAlone(store, part)))
        return `part ${part.taskId} (${id}) is at-most-once, was interrupted and may have done its work, but would run again even if the runner leaves it out; check each such part, and for those that are done, make the runner pass a job type that does nothing`;
    }
  return undefined;
}

/** The row of a proxy does not show how its job has ended. */
function mayBeCutOff(part: InstanceRow): boolean {
  return isCutOff(part) || (part.type === builtInTypes.workflow && part.attempts > 0);
}

/** Whether a run was stopped in its work. */
export function isCutOff({
  state,
  attempts,
  type,
  endCause,
}: Pick<InstanceRow, 'state' | 'attempts' | 'type' | 'endCause'>): boolean {
  if (attempts === 0 || type === builtInTypes.wait) return false;
  return state === 'LOST' || state === 'CANCELLED' || (state === 'FAILED' && endCause === 'END_CAUSE_TIMED_OUT');
}

/** Whether a runner decides about a part, unlike about a step or shard. */
function isAdded(part: InstanceRow): boolean {
  const { shard, parent } = decodeJob(part.job ?? Buffer.alloc(0));
  return !shard && !parent?.step;
}
