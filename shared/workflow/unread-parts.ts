/* Failed parts that the code of their run has never read fail that run, like an unhandled rejection. */
import { counted } from '../text/counted.ts';
import { hasFailedParts, type JournalEntry } from './journal.ts';
import type { JournalRecord } from './journal-chunks.ts';

/** Returns the error of such a run. The batch of the shards has the empty name. */
export function unreadPartsText(batch: string, failed: number): string {
  const subject =
    batch === '' ? `${failed} of the shards and their parts` : `${counted(failed, 'part')} of batch ${batch}`;
  return `${subject} did not succeed; to accept that, read the number of failures or the results`;
}

/** Returns the records which store that a durable run has read these batches. A replay skips a read inside a step. */
export function recordsOfRead(entries: readonly JournalEntry[], batches: readonly string[]): JournalRecord[] {
  return entries.flatMap(({ name, unreadBatch }) =>
    unreadBatch && batches.includes(unreadBatch) ? { name, change: { unreadBatch: '' } } : [],
  );
}

/**
 * Returns the error of a durable run that returns with unread failures, and the records that prepare its retry. No step
 * can have made up for a failure that the code never saw, so the retry waits anew, and keeps the later steps.
 */
export function unreadEnding(
  entries: readonly JournalEntry[],
): { error: string; records: JournalRecord[] } | undefined {
  const unread = entries.filter((each) => each.unreadBatch && hasFailedParts(each));
  const [first] = unread;
  if (first === undefined) return undefined;
  const { unreadBatch = '', value } = unread.findLast((each) => each.unreadBatch === first.unreadBatch) ?? first;
  const later = entries.slice(entries.indexOf(first)).filter((each) => !each.unreadBatch && !each.isOptional);
  return {
    error: unreadPartsText(unreadBatch, (value as { failed: number }).failed),
    records: [
      ...later.map(({ name }): JournalRecord => ({ name, change: { isOptional: true } })),
      ...unread.map(({ followedBy: _followedBy, ...entry }) => entry),
    ],
  };
}
