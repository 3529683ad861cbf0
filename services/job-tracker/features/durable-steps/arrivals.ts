import type { Arrivals, WaitOrder } from '../../../../shared/workflow/durable/step-ends.ts';
import type { Execution } from '../../core/queue/owned-groups.ts';
import { runsAround } from '../../core/queue/runs-around.ts';
import type { JournalChange } from '../../store/journal-store.ts';
import { applySignalChange } from '../waiting/pass-signals.ts';
import type { KeptJournalDeps } from './kept-journal.ts';

export interface StoredArrivals extends Arrivals {
  /** Records that a signal has reached the run. The start of an attempt does so only for those that came before it. */
  see(name: string): Promise<unknown>;
}

/**
 * Reads the signals or the oldest message for a wait. What arrives later wakes the sleep of this attempt.
 *
 * @param taken messages that the run has received, although the store still lists them
 */
export async function arrivalsOf(
  deps: KeptJournalDeps,
  { id, nodeGroup }: Execution,
  { signals: names, receives }: WaitOrder,
  taken: JournalChange['received'],
): Promise<StoredArrivals> {
  const { store, pipeline } = deps;
  // A signal or message gets its time before its commit, and must not lose to the deadline for that.
  if (names.length > 0) await pipeline.barrier();
  const unread = receives ? (await store.status.listMessages(id, names, 0, taken.length + 1)).rows : [];
  // A step also gets the signals of the runs around it.
  const runs = receives || names.length === 0 ? [] : await runsAround(store, id);
  const [own] = runs;
  return {
    message: unread.find(({ name, message_id: messageId }) =>
      taken.every((each) => each.name !== name || each.message_id !== messageId),
    ),
    signalOf: (name) => {
      const signals = runs.find(({ runState }) => Object.hasOwn(runState?.signals ?? {}, name))?.runState?.signals;
      const at = Object.hasOwn(own?.signalTimes ?? {}, name) ? own?.signalTimes?.[name] : 0;
      return signals && { value: signals[name] ?? '', at: at ?? 0 };
    },
    see: async (name) => own?.unseenSignals?.includes(name) && applySignalChange(deps, { id, nodeGroup, seen: [name] }),
  };
}
