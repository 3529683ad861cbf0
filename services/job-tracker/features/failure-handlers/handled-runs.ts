/*
 * Which runs get the announced handlers of their type: outermost runs, and parts that are jobs, also in another group.
 * Shards and plain parts do the work of their run, and a workflow has its own means for the failures of its steps.
 */
import { isJobPart } from '../../../../shared/workflow/batches.ts';
import { findPart } from '../../core/queue/find-part.ts';
import { enclosingRunOf } from '../../core/reads/enclosing-run.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/**
 * Returns the outermost stored run around a run that gets handlers, or that run itself. Undefined if it gets none, also
 * because the cancel of a run around it has skipped them.
 */
export async function outermostIfHandled(
  store: WithStatus<'findJobs' | 'findInstance'>,
  run: InstanceRow,
): Promise<InstanceRow | undefined> {
  let id = await enclosingRunOf(store, run);
  if (id === undefined) return run;
  const part = run.parent === undefined ? await findPart(store, id, run.taskId.slice(id.length + 1)) : run;
  if (!isJobPart(part)) return undefined;
  let outermost = run;
  while (id !== undefined) {
    const outer = await store.status.findInstance({ id });
    // A run is stored before its parts. A part that was retried alone after the run's end stands for itself.
    if (outer === undefined || outer.seq >= outermost.seq || isRetriedAfter(outermost, outer)) break;
    if (outer.skipsHandlers) return undefined;
    outermost = outer;
    id = await enclosingRunOf(store, outer);
  }
  return outermost;
}

function isRetriedAfter(part: InstanceRow, run: InstanceRow): boolean {
  return part.parent === undefined && run.endedAt > 0 && part.createdAt > run.endedAt;
}
