import { messageOf } from '../../../shared/errors/lts-error.js';
import { maxStateBytes } from '../../../shared/job/run-state.js';
import { plainJson } from '../../../shared/text/plain-json.js';
import {
  hasFailedParts,
  type Journal,
  type JournalEntry,
  readJournal,
  stateOfEntry,
} from '../../../shared/workflow/journal.js';
import { DoNotRetry } from '../run/outcome.js';
import type { RunnerContext } from '../run/runner.js';

const isUnfollowedFailure = (entry: JournalEntry): boolean =>
  entry.followedBy === undefined && ['FAILED', 'TIMED_OUT'].includes(stateOfEntry(entry));

/** Keeps the journal of a durable run in its checkpoint. */
export class JournalWriter {
  readonly #context: RunnerContext;
  #journal: Journal;
  /** The steps of earlier attempts that may be compensations: all after a failure of the run, else those after an error. */
  readonly #required: string[];
  /** The save that must be durable before a step begins. Undefined while this run has saved nothing. */
  #ready: Promise<void> | undefined;

  constructor(context: RunnerContext) {
    const { checkpoint, instanceId: run } = context;
    const stored = readJournal(JSON.stringify(checkpoint));
    if (checkpoint !== undefined && stored === undefined)
      throw new DoNotRetry('the checkpoint of the run is not that of durable steps; finish it with its former runner');
    const isOwn = stored?.run === run;
    // A retry begins anew what has not ended, and the failures on which no step has built.
    const entries = stored?.entries.filter(
      (each) => isOwn || (!(each.until !== undefined && each.error) && !isUnfollowedFailure(each)),
    );
    this.#context = context;
    this.#journal = { 'lts.durable': 1, key: stored?.key ?? run, run, entries: entries ?? [] };
    if (isOwn) this.#ready = Promise.resolve();
    const handlers = new Set(this.entries.map((each) => stateOfEntry(each) === 'FAILED' && each.followedBy));
    this.#required = this.entries
      .filter((each) => each.signals === undefined && stateOfEntry(each) === 'SUCCEEDED')
      .flatMap(({ name }) => (!isOwn || context.retryTimes > 0 || handlers.has(name) ? name : []));
  }

  /** Returns a possible compensation that the runner has not reached. */
  skipped(seen: readonly JournalEntry[]): string | undefined {
    const names = new Set(seen.map(({ name }) => name));
    return this.#required.find((name) => !names.has(name));
  }

  get entries(): readonly JournalEntry[] {
    return this.#journal.entries;
  }

  find(name: string): JournalEntry | undefined {
    return this.entries.find((entry) => entry.name === name);
  }

  /** Stores what a retry must know even if the step crashes the worker, and returns its idempotency key. */
  async beforeStep(name: string, seen: readonly JournalEntry[]): Promise<string> {
    const failures = seen.filter(isUnfollowedFailure);
    for (const failure of failures) failure.followedBy = name;
    if (failures.length > 0 || this.#ready === undefined) this.#ready = this.#save({}, `step ${name} cannot begin`);
    await this.#ready;
    return `${this.#journal.key}/${name}`;
  }

  async record(entry: JournalEntry): Promise<void> {
    const problem = `step ${entry.name} has run, but cannot be saved`;
    const stored = JSON.parse(orFail(problem, () => plainJson(entry, 'its result'))) as JournalEntry;
    return this.#save({ entries: [...this.entries.filter(({ name }) => name !== entry.name), stored] }, problem);
  }

  /** Names the failure that ends the run, if the tracker needs that to refuse a retry. That would run failed parts again. */
  async failAt(step: string | undefined): Promise<void> {
    const isCause = (each: JournalEntry): boolean =>
      each.name === step || (hasFailedParts(each) && (step === undefined || step === each.followedBy));
    const name = this.entries.find((each) => each.followedBy !== undefined && isCause(each))?.name;
    if (name !== undefined) await this.#save({ failedAt: name }, `step ${name} failed`);
  }

  #save(change: Partial<Journal>, problem: string): Promise<void> {
    const journal = { ...this.#journal, ...change };
    if (Buffer.byteLength(JSON.stringify(journal)) > maxStateBytes)
      throw new DoNotRetry(
        `${problem}: the steps of a run have at most 64 KiB together; return ids in place of data, and run long loops as parts`,
      );
    const saved = orFail(problem, () => this.#context.save(journal));
    this.#journal = journal;
    return saved;
  }
}

/** Ends the run for good if the work throws, since each retry would repeat the step and fail again. */
function orFail<T>(problem: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new DoNotRetry(`${problem}: ${messageOf(error)}`);
  }
}
