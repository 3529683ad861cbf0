/* Finds the runs that got their payload from one another: retries, and the jobs of failure handlers. */
import { timeOfId } from '../../../../shared/ids.ts';
import { finalStates } from '../../../../shared/job/run-states.ts';
import { handlerIdOf } from '../../core/reads/handler-id.ts';
import { runPages } from '../../store/find-runs.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

export type End = Pick<InstanceRow, 'id' | 'endedAt' | 'handlers'>;

/** Returns the first run in the chain of retries that leads to this one, as far as they are kept. */
export async function firstOfChain(store: WithStatus<'listInstances'>, run: InstanceRow): Promise<InstanceRow> {
  // The id of a retry has the time at which the run before it ended.
  const [{ nodeGroup, taskId }, from] = [run, timeOfId(run.id)];
  for await (const rows of runPages(store, { nodeGroup, taskId, states: finalStates, from, until: from + 1 })) {
    const before = rows.find((row) => rerunIdOf(row) === run.id);
    if (before !== undefined) return firstOfChain(store, before);
  }
  return run;
}

/** Returns the handlers and the retries of an ended run, and of the parts and steps below it. */
export async function copiesOf(
  store: WithStatus<'findInstances'>,
  run: End,
  below: readonly End[],
): Promise<InstanceRow[]> {
  const ids = [
    ...[run, ...below.filter(({ handlers }) => handlers)].map(handlerIdOf),
    ...[run, ...below].map(rerunIdOf),
  ];
  const copies: InstanceRow[] = [];
  for (let at = 0; at < ids.length;) {
    const found = await store.status.findInstances(ids.slice(at, at + 1_000));
    copies.push(...found.filter((row) => row !== undefined));
    at += found.length;
  }
  return copies;
}
