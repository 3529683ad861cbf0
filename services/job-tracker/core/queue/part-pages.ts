import { liveStates } from '../../../../shared/job/run-states.ts';
import type { InstanceState } from '../../store/instance-state.ts';
import { partIds } from '../../../../shared/workflow/part-id.ts';
import type { IdPage, InstanceRow, PartOutline, WithStatus } from '../../store/status-store.ts';
import { partsTask } from '../../store/task-key.ts';
import type { GroupQueue } from './owned-groups.ts';

/** Reads the parts of a run that are in these states, or all. A page without rows may have a next one. */
export async function* partPages(
  store: WithStatus<'listByIds'>,
  { id, nodeGroup }: Pick<InstanceRow, 'id' | 'nodeGroup'>,
  states: readonly InstanceState[] = [],
  limit = 1_000,
): AsyncIterable<InstanceRow[]> {
  const filter = { nodeGroup, taskId: partsTask(id), states, limit };
  const { from, before } = partIds(id);
  for (let end: string | undefined = before; end !== undefined;) {
    const { rows, nextBefore }: IdPage = await store.status.listByIds(filter, { from, before: end });
    yield rows;
    end = nextBefore;
  }
}

/** Resolves when the owner knows which parts of a run have a place in their batch. */
export function loadPlaces(store: WithStatus<'listByIds'>, { name, places }: GroupQueue, runId: string): Promise<void> {
  return places.load(runId, (id) => partPages(store, { id, nodeGroup: name }, liveStates));
}

/** Reads the outlines of all parts of a run, page by page. */
export async function* partOutlines(
  store: WithStatus<'listPartOutlines'>,
  runId: string,
): AsyncIterable<PartOutline[]> {
  for (let before: string | undefined; ;) {
    const parts: PartOutline[] = await store.status.listPartOutlines(runId, before);
    if (parts.length === 0) return;
    yield parts.filter(({ parent }) => parent === runId);
    before = parts.at(-1)?.id;
  }
}

/** Whether a run has a part in one of these states, or any. */
export async function hasParts(
  store: WithStatus<'listByIds'>,
  run: Pick<InstanceRow, 'id' | 'nodeGroup'>,
  states: readonly InstanceState[] = [],
): Promise<boolean> {
  for await (const rows of partPages(store, run, states, 1)) if (rows.length > 0) return true;
  return false;
}

export async function someHasParts(store: WithStatus<'listByIds'>, runs: readonly InstanceRow[]): Promise<boolean> {
  for (const run of runs) if (await hasParts(store, run)) return true;
  return false;
}

/** Reads all parts of a run with the bytes of their jobs. */
export async function* partsWithJobs(
  store: WithStatus<'listByIds' | 'findJobs'>,
  run: Pick<InstanceRow, 'id' | 'nodeGroup'>,
): AsyncIterable<{ row: InstanceRow; job: Buffer }> {
  for await (const rows of partPages(store, run)) yield* withJobs(store, rows);
}

/** Reads the jobs of rows. That of a run which does not exist is empty. */
export async function* withJobs<Row extends { id: string }>(
  store: WithStatus<'findJobs'>,
  rows: readonly Row[],
): AsyncIterable<{ row: Row; job: Buffer }> {
  for (let at = 0; at < rows.length;)
    for (const job of await store.status.findJobs(rows.slice(at).map(({ id }) => id)))
      yield { row: rows[at++] as Row, job };
}
