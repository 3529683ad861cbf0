import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { AttemptEnding } from '../../../../shared/grpc/generated/lts/v1/AttemptEnding.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { isForDeletedRun } from '../../../../shared/job/ends/end-cause.ts';
import { earlierRunGone } from '../../../../shared/job/repeats.ts';
import { type JournalFields, JournalRecords } from '../../../../shared/workflow/durable/journal-records.ts';
import {
  foreignCheckpointText,
  isUnfollowedFailure,
  missingStepsText,
  type ResumedJournal,
  resumeJournal,
} from '../../../../shared/workflow/durable/resume-journal.ts';
import { maxSteps, type Quota, resultBytes, RunLimits } from '../../../../shared/workflow/durable/run-limits.ts';
import { SignalTakers } from '../../../../shared/workflow/durable/step-ends.ts';
import { isInBackoff, type Journal, type JournalEntry, readJournal } from '../../../../shared/workflow/journal.ts';
import { type JournalChunk, type JournalRecord, recordsOf } from '../../../../shared/workflow/journal-chunks.ts';
import { recordsOfRead, unreadEnding } from '../../../../shared/workflow/unread-parts.ts';
import type { Execution } from '../../core/queue/owned-groups.ts';
import { chunkBytesOf, journalOf } from '../../core/queue/stored-journal.ts';
import { withRepeated } from '../../store/find-runs.ts';
import type { JournalChange } from '../../store/journal-store.ts';
import { page } from '../../store/page.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { markRun } from './journals.ts';
import { type RunStateDeps, saveCheckpoint } from '../waiting/run-state.ts';
import { jobWithRules } from '../../store/common/open-rules.ts';

export type KeptJournalDeps = RunStateDeps & { store: WithStatus<'listChunks' | 'listMessages'> };

/** The sequences of the tracker's saves lie above any that the worker has used for checkpoints of its own. */
const firstSequence = 2 ** 40;
/** Number of steps from which each must ask before it runs. The rest is room for steps that run in parallel. */
const nearlyFull = maxSteps - 1_000;
const entriesPerPage = 2_000;

const failure = (message: string): AttemptEnding => ({ outcome: 'ATTEMPT_OUTCOME_FAILED', message });

/** Reads the journal of an attempt without its long results. Returns how the attempt must end if it cannot go on. */
export async function loadJournal(deps: KeptJournalDeps, execution: Execution): Promise<KeptJournal | AttemptEnding> {
  const { store, pipeline } = deps;
  // The outcome of an earlier save may have been unknown.
  await pipeline.barrier();
  const row = await store.status.findInstance({ id: execution.id });
  if (row === undefined) throw new LtsError('ATTEMPT_OVER', `run ${execution.id} is not stored any more`);
  const job = jobWithRules(row);
  const checkpoint = readJournal(row.runState?.checkpoint);
  if (row.runState?.checkpoint && checkpoint === undefined) return failure(foreignCheckpointText);
  if (checkpoint === undefined && job.repeats !== '' && (await lacksEarlierRun(store, row)))
    return { ...failure(earlierRunGone), end_cause: 'END_CAUSE_EARLIER_RUN_DELETED' };
  const stored = await journalOf(store, row);
  if (checkpoint && stored === undefined) return failure(missingStepsText);
  const resumed = resumeJournal(stored, {
    run: row.id,
    fromSteps: job.rerun?.from_steps ?? [],
    retryTimes: row.retryTimes,
  });
  if ('refusal' in resumed) return failure(resumed.refusal);
  const journal = new KeptJournal(deps, execution, { row, job, checkpoint, entries: stored?.entries ?? [] }, resumed);
  await journal.readTakenSignals();
  return journal;
}

/** Whether the retention has deleted a run that a retry repeats, so that nobody knows which steps are done. */
async function lacksEarlierRun(store: KeptJournalDeps['store'], row: InstanceRow): Promise<boolean> {
  const [, ...earlier] = await withRepeated(store, row);
  return !earlier.some(
    ({ job, state, endCause }) =>
      state === 'SUCCEEDED' || isForDeletedRun(endCause) || decodeJob(job ?? Buffer.alloc(0)).repeats === '',
  );
}

interface StoredJournal {
  row: InstanceRow;
  job: Job__Output;
  checkpoint: Journal | undefined;
  entries: readonly JournalEntry[];
}

/** The journal of one attempt in the tracker's memory. Of a result that lies in a chunk, it has only the beginning. */
export class KeptJournal {
  readonly required: ReadonlySet<string>;
  readonly limits: RunLimits;
  readonly takers: SignalTakers = new SignalTakers();
  /** The fields of the job that decide about the tries of its steps. */
  readonly job: Pick<Job__Output, 'on_worker_loss' | 'max_retry_times'>;
  readonly #deps: KeptJournalDeps;
  readonly #execution: Execution;
  readonly #records: JournalRecords;
  readonly #fields: JournalFields;
  /** Names of the failures and timeouts after which no step has begun. */
  readonly #unfollowed = new Set<string>();
  readonly #backoffs = new Map<string, JournalEntry>();
  /** The place of each step within the limits, by its name. */
  readonly #quotas = new Map<string, Quota>();
  /** The chunks and received messages for the next commit. Undefined if nothing has changed. */
  #unsaved: Pick<JournalChange, 'chunks' | 'received'> | undefined;

  constructor(deps: KeptJournalDeps, execution: Execution, stored: StoredJournal, resumed: ResumedJournal) {
    const { row, job, checkpoint, entries } = stored;
    this.#deps = deps;
    this.#execution = execution;
    this.required = resumed.required;
    this.job = { on_worker_loss: job.on_worker_loss, max_retry_times: job.max_retry_times ?? 0 };
    this.#fields = { ...resumed.fields, saves: checkpoint?.saves ?? 0 };
    this.#records = new JournalRecords(checkpoint, entries);
    // A retry stores these with its first step. Until then, each of its attempts comes to the same required steps.
    for (const change of resumed.changes) this.#records.append(change);
    this.limits = new RunLimits(chunkBytesOf(row) || resultBytes(entries));
    for (const entry of this.#records.entries.values()) this.#note(entry);
    // The key must be stored before the first step, so that a retry after a crash has the same one.
    if (checkpoint === undefined) this.#changed();
  }

  get key(): string {
    return this.#fields.key;
  }

  get entries(): JournalEntry[] {
    return [...this.#records.entries.values()];
  }

  /** The steps that wait for their next try. */
  get backoffs(): Iterable<JournalEntry> {
    return this.#backoffs.values();
  }

  /** Whether a new step must ask before it runs. */
  get needsBegin(): boolean {
    return this.#unfollowed.size > 0 || this.#quotas.size >= nearlyFull;
  }

  /** The messages that the run has received since the last commit. The store still lists them as unread. */
  get unsavedReceipts(): JournalChange['received'] {
    return this.#unsaved?.received ?? [];
  }

  find(name: string): JournalEntry | undefined {
    return this.#records.entries.get(name);
  }

  /** Counts a step once. Throws if even the reserve of the run is used up. */
  quotaOf(name: string): Quota {
    return this.#quotas.getOrInsertComputed(name, () => this.limits.count());
  }

  /** @param message the message that the entry consumes */
  record(entry: JournalEntry, message?: JournalChange['received'][number]): void {
    this.#append(entry);
    if (message) this.#changed().received.push(message);
    this.takers.see(entry);
    this.#note(entry);
  }

  /** Notes that a call builds on the failures after which nothing has begun, or on those of them that pass a test. */
  follow(name: string, test: (failed: JournalEntry) => boolean = () => true): void {
    for (const failed of this.#unfollowed)
      if (test(this.find(failed) as JournalEntry)) {
        this.#append({ name: failed, change: { followedBy: name } });
        this.#unfollowed.delete(failed);
      }
  }

  /** Notes that the code has read the failed parts of these batches. */
  read(batches: readonly string[]): void {
    if (batches.length > 0) for (const record of recordsOfRead(this.entries, batches)) this.#append(record);
  }

  /** Returns the error of a run that returns with unread failed parts, and prepares its retry. */
  endWithUnread(): string | undefined {
    const ending = unreadEnding(this.entries);
    for (const record of ending?.records ?? []) this.#append(record);
    return ending?.error;
  }

  failAt(name: string): void {
    this.#fields.failedAt = name;
    this.#changed();
  }

  /** Stores the changes since the last commit. Throws ATTEMPT_OVER, and the errors of the store. */
  async commit(): Promise<void> {
    if (this.#unsaved === undefined) return;
    const { id, nodeGroup, fence } = this.#execution;
    const saves = (this.#fields.saves = (this.#fields.saves ?? 0) + 1);
    const value = JSON.stringify(this.#seal());
    const { chunks, received } = this.#unsaved;
    this.#unsaved = undefined;
    const save = {
      instance_id: id,
      node_group: nodeGroup,
      fencing_token: fence,
      sequence: firstSequence + saves,
      value,
    };
    const policy = chunks[0]?.number === 1 ? markRun(this.#deps, nodeGroup, save) : undefined;
    const change = chunks.length + received.length > 0 ? { buildsOn: 0, chunks, received, policy } : undefined;
    await saveCheckpoint(this.#deps, save, change);
    for (const chunk of chunks) this.#forgetResults(chunk);
  }

  /** Returns the entries from a position on, with their whole results, and the position of the next page. */
  async page(from: number): Promise<{ entries: JournalEntry[]; next: number | undefined }> {
    const all = this.entries;
    const read = await this.#withResults(all.slice(from, from + entriesPerPage));
    const { rows } = page(read, entriesPerPage, (entry) => JSON.stringify(entry));
    return { entries: rows, next: from + rows.length < all.length ? from + rows.length : undefined };
  }

  /** Returns an entry with its whole result. */
  async whole(entry: JournalEntry): Promise<JournalEntry> {
    return (await this.#withResults([entry]))[0] ?? entry;
  }

  /** Finds out which signals the stored waits have taken. The name of one may be beyond the beginning of its result. */
  async readTakenSignals(): Promise<void> {
    for (const entry of this.entries)
      if (entry.signals && entry.value && !entry.receives) this.takers.see(await this.whole(entry));
  }

  /** Returns the first of these entries, as far as one read of chunks has their results. */
  async #withResults(entries: readonly JournalEntry[]): Promise<JournalEntry[]> {
    const numbers = entries.flatMap(({ chunk }) => chunk ?? []);
    const [first, last] = [Math.min(...numbers), Math.max(...numbers)];
    const chunks =
      numbers.length === 0 ? [] : await this.#deps.store.status.listChunks(this.#execution.id, first, last, true);
    const records = new Map(chunks.map((chunk) => [chunk.number, recordsOf(chunk) as JournalEntry[]]));
    const whole: JournalEntry[] = [];
    for (const { chunk, ...entry } of entries) {
      const record =
        chunk === undefined
          ? entry
          : records.get(chunk)?.findLast((each) => each.name === entry.name && 'value' in each);
      if (record === undefined && whole.length === 0) throw new LtsError('INTERNAL', missingStepsText);
      if (record === undefined) break;
      whole.push({ ...entry, value: record.value });
    }
    return whole;
  }

  #note(entry: JournalEntry): void {
    if (isInBackoff(entry)) this.#backoffs.set(entry.name, entry);
    else this.#backoffs.delete(entry.name);
    this.quotaOf(entry.name);
    this.limits.see(entry);
    if (isUnfollowedFailure(entry)) this.#unfollowed.add(entry.name);
  }

  #append(record: JournalRecord): void {
    this.#records.append(record);
    // A call may bring several large results, and each needs a chunk of its own.
    this.#seal();
  }

  #seal(): Journal {
    const { checkpoint, chunks } = this.#records.seal(this.#fields, 'short');
    this.#changed().chunks.push(...chunks);
    return checkpoint;
  }

  #changed(): Pick<JournalChange, 'chunks' | 'received'> {
    return (this.#unsaved ??= { chunks: [], received: [] });
  }

  #forgetResults({ records }: JournalChunk): void {
    for (const { name, value, chunk } of recordsOf({ records }) as JournalEntry[])
      if (chunk !== undefined) Object.assign(this.find(name) ?? {}, { value, chunk });
  }
}
