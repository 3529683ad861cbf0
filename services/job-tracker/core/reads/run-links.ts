/** The runs that a run follows from or leads to. Their ids are derived from each other, so no link is stored. */
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Instance } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import { timeOfId } from '../../../../shared/ids.ts';
import { newestRuns } from '../../store/find-runs.ts';
import { handlerIdOf } from './handler-id.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

type Store = WithStatus<'findInstance' | 'findStates' | 'listInstances'>;

/** Maximum number of runs of one task that are compared, among those that have ended in the same millisecond. */
const maxCompared = 1_000;

/** Returns the links of a run that was read with its job. */
export async function linksOf(store: Store, row: InstanceRow): Promise<Pick<Instance, 'retry_of' | 'handled_by'>> {
  const [handler] = row.endedAt > 0 ? await store.status.findStates([handlerIdOf(row)]) : [];
  const source = row.parent === undefined ? await sourceOf(store, row) : undefined;
  return { ...(handler && { handled_by: handler.id }), ...(source && { retry_of: source.id }) };
}

/** Finds the run that a rerun repeats. The job names it only if its work is kept, but the id has the time of its end. */
async function sourceOf(
  store: Store,
  { id, job, nodeGroup, taskId, seq }: InstanceRow,
): Promise<InstanceRow | undefined> {
  const { repeats } = decodeJob(job ?? Buffer.alloc(0));
  const named = repeats === '' ? undefined : await store.status.findInstance({ id: repeats });
  if (named && rerunIdOf(named) === id) return named;
  const from = timeOfId(id);
  const filter = { nodeGroup, taskId, states: [], from, until: from + 1, before: seq };
  return (await newestRuns(store, filter, maxCompared, 1)).find((run) => rerunIdOf(run) === id);
}
