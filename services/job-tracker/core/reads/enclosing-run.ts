import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import { runNamedIn } from '../../../../shared/workflow/step-elsewhere.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/** Returns the id of the run to which a step, shard or part belongs, also from another group. Undefined for an outermost run. */
export async function enclosingRunOf(
  store: WithStatus<'findJobs'>,
  { id, parent, taskId }: InstanceRow,
): Promise<string | undefined> {
  const named = runNamedIn(taskId);
  if (parent !== undefined || named === undefined) return parent;
  // A user may choose such a task id too.
  const [job] = await store.status.findJobs([id]);
  return job && readGivenFields(job).root_run ? named : undefined;
}

/** Returns the outermost stored run around a step, shard or part, or else the run itself. */
export async function outermostRunOf(
  store: WithStatus<'findJobs' | 'findInstance'>,
  row: InstanceRow,
): Promise<InstanceRow> {
  const id = await enclosingRunOf(store, row);
  const run = id === undefined ? undefined : await store.status.findInstance({ id });
  // A run is stored before its steps. Ids that a caller has made up could form a cycle.
  return run !== undefined && run.seq < row.seq ? outermostRunOf(store, run) : row;
}
