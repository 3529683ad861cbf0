import type { ObstacleStore } from '../../../core/history/done-work.ts';
import { closesPeriod, type LastRun } from '../../../core/reads/run-periods.ts';
import { SlotSet } from './slot-set.ts';
import type { StoredLedger } from './stored-ledger.ts';

/** Whether a run is known to have left its period open, by its row or by its kept end. */
export async function hasLeftOpen(store: ObstacleStore, kept: readonly LastRun[], id: string): Promise<boolean> {
  const run =
    kept.find((each) => each.id === id && each.closesPeriod !== undefined) ?? (await store.status.findInstance({ id }));
  return run !== undefined && !(await closesPeriod(store, run));
}

/**
 * Whether a failed run may show that its slot is open, although the retention may have deleted others: the slot was not
 * repeated, and all its entered runs have left it open.
 */
export async function mayBeOpen(
  store: ObstacleStore,
  { repeated, runs = [] }: Pick<StoredLedger, 'runs' | 'repeated'>,
  kept: readonly LastRun[],
  slot: number,
): Promise<boolean> {
  if (new SlotSet(repeated).has(slot)) return false;
  for (const [each, id] of runs) if (each === slot && !(await hasLeftOpen(store, kept, id))) return false;
  return true;
}
