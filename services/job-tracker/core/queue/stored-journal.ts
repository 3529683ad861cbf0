import { maxStateBytes } from '../../../../shared/job/run-state.ts';
import { hasChunks, type Journal, readJournal } from '../../../../shared/workflow/journal.ts';
import { type ChunkedJournal, wholeJournal } from '../../../../shared/workflow/journal-chunks.ts';
import type { RunState } from '../../store/run-state-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

type Store = WithStatus<'listChunks'>;
type Run = Pick<InstanceRow, 'id' | 'runState'>;

/** Bounds the memory for one journal, whatever its worker has sent. */
const maxPages = 100;

/** Reads all entries of the journal of a run. Undefined if it has none, or no longer all of it. */
export async function journalOf(
  store: Store,
  { id, runState }: Run,
  withResults = false,
): Promise<Journal | undefined> {
  const journal = readJournal(runState?.checkpoint);
  let pages = withResults ? 1 : maxPages;
  return (
    journal &&
    wholeJournal(journal, async (first, last) =>
      pages-- > 0 ? store.status.listChunks(id, first, last, withResults) : [],
    )
  );
}

/** Returns the approximate size of the chunks of a run. */
export function chunkBytesOf({ runState }: Run): number {
  return hasChunks(runState?.checkpoint)
    ? Number((readJournal(runState?.checkpoint) as ChunkedJournal | undefined)?.bytes) || 0
    : 0;
}

/** Returns the state for clients and failure handlers. A journal that fits into a checkpoint is whole. */
export async function shownState(store: Store, run: Run): Promise<RunState | undefined> {
  const bytes = chunkBytesOf(run);
  const journal = bytes > 0 && bytes < 2 * maxStateBytes && (await journalOf(store, run, true));
  const checkpoint = journal && JSON.stringify(journal);
  const fits = checkpoint && Buffer.byteLength(checkpoint) <= maxStateBytes;
  return fits && run.runState ? { ...run.runState, checkpoint } : run.runState;
}
