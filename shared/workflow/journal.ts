/* The journal of a durable run, which is its checkpoint. The worker writes it; tracker, command and console read it. */

/** A step, sleep or wait. It has ended unless it has `until`. */
export interface JournalEntry {
  name: string;
  /** The result of a step, or the signal of a wait. */
  value?: unknown;
  /** The error of the last try of a step. */
  error?: { message: string; code?: string | number };
  /** Number of the failed tries of a step. */
  tries?: number;
  /** Time of the next try or the deadline, in milliseconds since 1970 UTC. 0 means none. */
  until?: number;
  /** The signals that end a wait. A sleep has an empty list, and a step none. */
  signals?: readonly string[];
  /** The first step that began after the runner had seen this failure or timeout. */
  followedBy?: string;
}

export interface Journal {
  /** Version of the format. It comes first, since the stores know a journal by its start. */
  'lts.durable': 1;
  /** Id of the first run, from which the idempotency keys of all its retries are made. */
  key: string;
  /** Id of the run that has written it. */
  run: string;
  /** Those that have ended are in the order of their ends. */
  entries: JournalEntry[];
  /** The step whose error has ended the run. */
  failedAt?: string | undefined;
}

export const journalPrefix = '{"lts.durable":';

/** Parses a checkpoint. Undefined if it is no journal. */
export function readJournal(checkpoint: string | undefined): Journal | undefined {
  if (!checkpoint?.startsWith(`${journalPrefix}1,`)) return undefined;
  try {
    const journal = JSON.parse(checkpoint) as Journal;
    return journal.entries.every(({ name }) => typeof name === 'string') ? journal : undefined;
  } catch {
    return undefined;
  }
}

/** Whether a checkpoint may have a step that has failed and is tried again. It is not parsed for this. */
export function mayRetryStep(checkpoint: string): boolean {
  return checkpoint.startsWith(journalPrefix) && /"tries":[1-9]\d*,"until":/.test(checkpoint);
}

export type EntryState = 'SUCCEEDED' | 'FAILED' | 'TIMED_OUT' | 'RETRYING' | 'SLEEPING' | 'WAITING';

/** Start of the names under which waits for parts are stored, with the numbers `parts` and `failed` as value. */
export const partsWaitPrefix = 'waitForParts #';

export function hasFailedParts({ name, value }: JournalEntry): boolean {
  return name.startsWith(partsWaitPrefix) && Number((value as { failed?: number } | undefined)?.failed) > 0;
}

export function stateOfEntry(entry: JournalEntry): EntryState {
  const { until, signals, error, value } = entry;
  if (until !== undefined) return signals === undefined ? 'RETRYING' : signals.length > 0 ? 'WAITING' : 'SLEEPING';
  if (error !== undefined || hasFailedParts(entry)) return 'FAILED';
  return signals?.length && value === undefined ? 'TIMED_OUT' : 'SUCCEEDED';
}

/** Returns the result of an entry, its error, or the signals that it waits for. */
export function detailOfEntry({ signals, error, value }: JournalEntry): string {
  return value === undefined ? (error?.message ?? signals?.join(', ') ?? '') : JSON.stringify(value);
}

/** Returns why a retry cannot go on at the failed step. Undefined if it can. */
export function compensationIn(checkpoint: string | undefined): string | undefined {
  const journal = readJournal(checkpoint);
  const { name, followedBy } = journal?.entries.find((entry) => entry.name === journal.failedAt) ?? {};
  return followedBy && `step ${followedBy} has run after the failure of step ${name}, and may have undone earlier work`;
}
