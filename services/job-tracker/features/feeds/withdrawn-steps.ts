/* Finds the values that count no more when a run gets a further attempt, which may emit nothing in their place. */
import { isInBackoff, stateOfEntry } from '../../../../shared/workflow/journal.ts';
import type { Execution } from '../../core/queue/owned-groups.ts';
import { journalOf } from '../../core/queue/stored-journal.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { AttemptEnd } from '../../store/transitions.ts';
import { type Batch, batchOf, lastNumberOf, rowsPerRead } from './feed-pages.ts';

export type WithdrawalStore = WithStatus<'listFeed' | 'findInstance' | 'listChunks'>;

/** Returns a mark for each step that has emitted in an ended attempt and starts over, as the last batch of that attempt. */
export async function withdrawalOf(store: WithdrawalStore, execution: Execution, end: AttemptEnd): Promise<Batch> {
  const { id, attempt, policy } = execution;
  const { steps, last } = await shownSteps(store, execution);
  const onlyWaits = policy.marks?.onlyWaits || end.endCause === 'END_CAUSE_OUTCOME_KEPT';
  if (end.outcome === 'SLEEPS' || onlyWaits) steps.delete('');
  const run = steps.size > 0 ? await store.status.findInstance({ id }) : undefined;
  for (const entry of (run && (await journalOf(store, run)))?.entries ?? []) {
    const startsOver = stateOfEntry(entry) === 'RETRYING' && (isInBackoff(entry) || end.outcome !== 'SLEEPS');
    if (!startsOver) steps.delete(entry.name);
  }
  return { attempt, first: last + 1, values: Array.from(steps, (step) => ({ json: '', step, begins: true })) };
}

/** Returns the steps whose values of this attempt a reader still shows, and the number of the last value. */
async function shownSteps(
  store: WithdrawalStore,
  { id, attempt }: Execution,
): Promise<{ steps: Set<string>; last: number }> {
  const steps = new Set<string>();
  let last = 0;
  for (;;) {
    const { rows, full } = await store.status.listFeed(id, attempt, last, rowsPerRead);
    for (const batch of rows.map(batchOf)) {
      for (const { json, step } of batch.values)
        if (json === '') steps.delete(step);
        else steps.add(step);
      last = lastNumberOf(batch);
    }
    if (!full) return { steps, last };
  }
}
