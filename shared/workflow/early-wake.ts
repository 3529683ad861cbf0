/*
 * What "run now" does to a sleeping durable run. The tracker moves the `until` of one entry into the past, in the stored
 * journal. So whoever decides the waits from that journal needs no further rule, and workers of every release obey it.
 */
import { applyRecord, type ChunkedJournal } from './journal-chunks.ts';
import { type Journal, type JournalEntry, stateOfEntry } from './journal.ts';

/** The sleep or the delay of a step's retry that ends, or the wait for a signal or message that forbids this. */
export type EarlyWake = { ends: JournalEntry } | { refusedBy: JournalEntry };

/**
 * Chooses the entry that "run now" ends. Undefined if the run waits for no time, signal or message.
 *
 * Only one entry ends, because any other may be a deadline. Those that began after the last result go first: an older
 * one has lost a race, or limits the whole run. A sleep beside a wait for a signal may be its timeout, so it is refused.
 */
export function planEarlyWake({ entries }: Journal, now: number): EarlyWake | undefined {
  const wait = entries.findLast((entry) => stateOfEntry(entry) === 'WAITING');
  const sinceLastResult = entries.slice(entries.findLastIndex(({ until }) => until === undefined) + 1);
  const next = firstDue(sinceLastResult, now) ?? firstDue(entries, now);
  if (wait && !(next && stateOfEntry(next) === 'RETRYING')) return { refusedBy: wait };
  return next && { ends: next };
}

function firstDue(entries: readonly JournalEntry[], now: number): JournalEntry | undefined {
  return entries
    .filter((entry) => Number(entry.until) > now && stateOfEntry(entry) !== 'WAITING')
    .toSorted((a, b) => Number(a.until) - Number(b.until))[0];
}

/** Returns a stored journal, of either format, in which this entry is due. */
export function withDueEntry(stored: Journal, { name, span }: JournalEntry, now: number): Journal {
  // The start of the entry is past also by the clock of a worker that is behind the tracker.
  const record = { name, change: { until: Math.min(span?.[0] ?? now, now) } };
  const entries = new Map(stored.entries.map((entry) => [entry.name, { ...entry }]));
  applyRecord(entries, record);
  const tail = stored['lts.durable'] === 2 ? { tail: [...(stored as ChunkedJournal).tail, record] } : {};
  return { ...stored, entries: [...entries.values()], ...tail };
}
