/*
 * The journal of a durable run. The worker writes it; tracker, command and console read it. In format 1 it is the run's
 * checkpoint. `journal-chunks.ts` has format 2.
 */

/** The error of a step. */
export interface StepError {
  message: string;
  code?: string | number;
  /** The error that the function has thrown, if this was its last try. Node.js adds its own simple fields. */
  cause?: { name: string; message: string; stack: string; [field: string]: unknown };
}

/** What a part of a result was before it became JSON: a kind such as `Date`, the kinds of its members, or both with details. */
export type Kinds = string | MemberKinds | [kind: string, members: MemberKinds, ...details: string[]];

/** The kinds of those members that have any, by name or index. */
export interface MemberKinds {
  [name: string]: Kinds;
}

/** A step, sleep or wait. It has ended unless it has `until`. */
export interface JournalEntry {
  name: string;
  /** The result of a step, or the signal of a wait. */
  value?: unknown;
  /** The kinds in a result of Node.js. In the records of a chunk, long ones are replaced by their index in its results. */
  kinds?: Kinds | number;
  /** Whether `value` is the JSON text of the result. Parsing would change that, such as by rounding a number of 64 bits. */
  isJsonText?: true;
  /** The error of the last try of a step. */
  error?: StepError;
  /** Whether the step has run, and has failed only because its result was too large. */
  isUnsaved?: true;
  /** Time at which the first try or the wait began, and the milliseconds from then to this state. */
  span?: [from: number, ms: number];
  /** Number of the chunk with the result, if that was read without it. `value` is then the beginning of its JSON. */
  chunk?: number;
  /** Number of the failed tries of a step. */
  tries?: number;
  /** The attempt in which the last try has failed, if the tracker keeps the journal. By it, it knows a repeated report. */
  failedIn?: number;
  /** Whether the step has asked for its next try. */
  isLater?: true;
  /** Time of the next try or the deadline, in milliseconds since 1970 UTC. 0 means none. */
  until?: number;
  /** The signals that end a wait. A sleep has an empty list, and a step none. */
  signals?: readonly string[];
  /** Whether `signals` has the names of messages. */
  receives?: true;
  /** The first step that began after the runner had seen this failure or timeout. */
  followedBy?: string;
  /** Whether the code has declared that the step takes back earlier work. */
  undoes?: true;
  /** The batch of a wait whose failed parts the code has not read. Empty once it has. */
  unreadBatch?: string;
  /** Whether the function of the step has waited for parts, of which some had failed. */
  sawFailedParts?: true;
  /** Set by a worker of 0.25.0 if the run had called `waitForParts` by the end of this step. */
  phase?: number;
  /** Whether the runner need not reach it again, because it came after a reopened failure. */
  isOptional?: true;
}

export interface Journal {
  /** Version of the format. It comes first, since the stores know a journal by its start. */
  'lts.durable': 1 | 2;
  /** Id of the first run, from which the idempotency keys of all its retries are made. */
  key: string;
  /** Id of the run that has written it. */
  run: string;
  /** Those that have ended are in the order of their ends. */
  entries: JournalEntry[];
  /** Number of the saves so far, if the tracker keeps the journal. The next owner of the group goes on counting. */
  saves?: number;
  /** Format 2: whether one of all entries has no error. */
  hasSaved?: boolean;
  /** The step whose error has ended the run. */
  failedAt?: string | undefined;
  /** The step that has ended the run with a result that cannot be stored. */
  unsaved?: string;
  /** Set by a worker of 0.25.0: the steps that may have used incomplete results of `waitForParts`. */
  unconfirmed?: [step: string, phase: number][];
}

export const journalPrefix = '{"lts.durable":';

/** Whether a checkpoint is a journal of format 2. */
export function hasChunks(checkpoint: string | undefined): boolean {
  return checkpoint?.startsWith(`${journalPrefix}2,`) ?? false;
}

/** Parses a checkpoint. Undefined if it is no journal. One of format 2 has all its entries only after `wholeJournal`. */
export function readJournal(checkpoint: string | undefined): Journal | undefined {
  if (!checkpoint || !(checkpoint.startsWith(`${journalPrefix}1,`) || hasChunks(checkpoint))) return undefined;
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

/** Start of the names under which workers of 0.25.0 store a `waitForParts`, with the numbers `parts`, `failed` and `phase` as value. */
export const partsWaitPrefix = 'waitForParts #';
/** The same for the wait of a batch, whose value has only `failed`. */
export const batchWaitPrefix = 'runParts #';

export function hasFailedParts({ name, value }: JournalEntry): boolean {
  const isWait = name.startsWith(partsWaitPrefix) || name.startsWith(batchWaitPrefix);
  return isWait && Number((value as { failed?: number } | undefined)?.failed) > 0;
}

export function stateOfEntry(entry: JournalEntry): EntryState {
  const { until, signals, error, value } = entry;
  if (until !== undefined) return signals === undefined ? 'RETRYING' : signals.length > 0 ? 'WAITING' : 'SLEEPING';
  if (error !== undefined || hasFailedParts(entry)) return 'FAILED';
  return signals?.length && value === undefined ? 'TIMED_OUT' : 'SUCCEEDED';
}

/** Whether a step has failed, and waits for its next try. A step that has only postponed itself has used no try. */
export function isInBackoff(entry: JournalEntry): boolean {
  return stateOfEntry(entry) === 'RETRYING' && Number(entry.tries) > 0;
}

/** Returns the message of an attempt that ends with a sleep. `next` is the entry that is due first. */
export function sleepMessage(waits: readonly string[], next: JournalEntry | undefined): string {
  const failure = next && isInBackoff(next) ? `; try ${next.tries} failed: ${next.error?.message ?? ''}` : '';
  return `waits at ${waits.join(', ')}${failure}`;
}

export function isFailure(entry: JournalEntry): boolean {
  return ['FAILED', 'TIMED_OUT'].includes(stateOfEntry(entry));
}

/** Returns the result of an entry as JSON. Empty if it has none. */
export function jsonOfEntry({ value, isJsonText }: Pick<JournalEntry, 'value' | 'isJsonText'>): string {
  return isJsonText ? String(value) : (JSON.stringify(value) ?? '');
}

/** Returns the result of an entry, its error, or the signals that it waits for. */
export function detailOfEntry(entry: JournalEntry): string {
  const { signals, error, value, chunk } = entry;
  if (chunk !== undefined) return `${value as string}…`;
  return value === undefined ? (error?.message ?? signals?.join(', ') ?? '') : jsonOfEntry(entry);
}

/** Returns the step whose result is lost, and that a retry would run again. */
export function unsavedStepOf({ unsaved, entries }: Journal): string | undefined {
  return unsaved ?? entries.find(({ isUnsaved, followedBy }) => isUnsaved && followedBy === undefined)?.name;
}

/** Returns the step at which a retry would go on only by force, if there is one. */
export function blockedStepOf(journal: Journal): string | undefined {
  return unsavedStepOf(journal) ?? journal.failedAt;
}

/** Returns why it may be wrong to try a step again. */
export function obstacleAt(journal: Journal, name: string | undefined): string | undefined {
  if (name !== undefined && name === unsavedStepOf(journal))
    return `step ${name} has run, and would run again since its result could not be saved`;
  const followedBy = journal.entries.find((entry) => entry.name === name)?.followedBy;
  return followedBy && `step ${followedBy} has run after the failure of step ${name}, and may have undone earlier work`;
}

/** Returns a text if the runner has gone on from failed parts. Unlike a failed step, those run again in every retry. */
export function partsObstacle({ entries }: Journal): string | undefined {
  for (const entry of entries.filter((each) => hasFailedParts(each) || each.sawFailedParts)) {
    const step = entry.followedBy ?? (stateOfEntry(entry) === 'SUCCEEDED' ? entry.name : undefined);
    if (step !== undefined) return `its failed parts would run again, although step ${step} may have done their work`;
  }
  return undefined;
}

/** Whether a checkpoint shows work that is done. A journal does only if one of its entries has no error. */
export function hasSavedSteps(checkpoint: string | undefined): boolean {
  const journal = readJournal(checkpoint);
  return journal?.hasSaved ?? journal?.entries.some(({ error }) => !error) ?? Boolean(checkpoint);
}
