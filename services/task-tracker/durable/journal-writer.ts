import { messageOf } from '../../../shared/errors/lts-error.js';
import { derivedId, timeOfId } from '../../../shared/ids.js';
import { maxStateBytes } from '../../../shared/job/run-state.js';
import {
  hasFailedParts,
  isFailure,
  type Journal,
  type JournalEntry,
  obstacleAt,
  partsWaitPrefix,
  readJournal,
  stateOfEntry,
} from '../../../shared/workflow/journal.js';
import type { DecodedJob } from '../run/decoded-job.js';
import { DoNotRetry } from '../run/outcome.js';
import type { RunnerContext } from '../run/runner.js';

const isUnfollowedFailure = (entry: JournalEntry): boolean => entry.followedBy === undefined && isFailure(entry);

/** Room that the journal keeps for the name of the step that ends the run. */
const reservedBytes = 600;

/** A retry begins anew what has not ended, the failures on which no step has built, and those that it names. */
function entriesForRetry(journal: Journal, reopened: readonly string[]): JournalEntry[] {
  const first = journal.entries.findIndex(({ name }) => reopened.includes(name));
  return journal.entries
    .map((each): JournalEntry => ({ ...each, failedParts: undefined }))
    .map((each, at): JournalEntry => (first >= 0 && at > first ? { ...each, isOptional: true } : each))
    .filter(
      (each) =>
        !(each.until !== undefined && each.error) && !isUnfollowedFailure(each) && !reopened.includes(each.name),
    );
}

/** The retry of a run with unconfirmed steps is forced, so it begins without their marks. */
function replayFieldsOf(journal: Journal, isOwn: boolean, reopened: readonly string[]): Partial<Journal> {
  const { unconfirmed = [], mayChangeParts = [] } = journal;
  const steps = isOwn ? mayChangeParts : unconfirmed.map(([step]) => step).filter((step) => reopened.includes(step));
  return {
    ...(isOwn && unconfirmed.length > 0 && { unconfirmed }),
    ...(steps.length > 0 && { mayChangeParts: steps }),
  };
}

/** Keeps the journal of a durable run in its checkpoint. */
export class JournalWriter {
  readonly #context: RunnerContext;
  #journal: Journal;
  /** The steps of earlier attempts that may be compensations: all after a failure of the run, else those after an error. */
  readonly #required: string[];
  /** Names of the entries with which the attempt began. */
  readonly #firstNames: ReadonlySet<string>;
  /** The save that must be durable before a step begins. Undefined while this run has saved nothing. */
  #ready: Promise<void> | undefined;

  constructor(context: RunnerContext) {
    const { checkpoint, instanceId: run } = context;
    const stored = readJournal(JSON.stringify(checkpoint));
    if (checkpoint !== undefined && stored === undefined)
      throw new DoNotRetry('the checkpoint of the run is not that of durable steps; finish it with its former runner');
    const isOwn = stored?.run === run;
    const reopened = isOwn ? [] : ((context.job as DecodedJob).fields.rerun?.from_steps ?? []);
    if (stored?.unsaved !== undefined && !reopened.includes(stored.unsaved))
      throw new DoNotRetry(
        `${obstacleAt(stored, stored.unsaved)}; to do so, retry this run with --only-failed --force`,
      );
    const entries = stored && (isOwn ? stored.entries : entriesForRetry(stored, reopened));
    this.#context = context;
    this.#journal = { 'lts.durable': 1, key: stored?.key ?? run, run, entries: entries ?? [] };
    if (stored) Object.assign(this.#journal, replayFieldsOf(stored, isOwn, reopened));
    if (isOwn) this.#ready = Promise.resolve();
    this.#firstNames = new Set(this.entries.map(({ name }) => name));
    const handlers = new Set(this.entries.map((each) => stateOfEntry(each) === 'FAILED' && each.followedBy));
    this.#required = this.entries
      .filter((each) => each.signals === undefined && stateOfEntry(each) === 'SUCCEEDED' && !each.isOptional)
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

  /** Returns the phase that a step must confirm, or 0. */
  unconfirmedPhaseOf(step: string): number {
    return this.#journal.unconfirmed?.find(([name]) => name === step)?.[1] ?? 0;
  }

  /** Stores that phase. 0 removes it. */
  markReplay(step: string, phase: number): Promise<void> {
    const others = this.#journal.unconfirmed?.filter(([name]) => name !== step) ?? [];
    return this.#save({ unconfirmed: phase > 0 ? [...others, [step, phase]] : others }, `step ${step} cannot go on`);
  }

  mayChangeParts(step: string): boolean {
    return this.#journal.mayChangeParts?.includes(step) ?? false;
  }

  /** Stores what a retry must know even if the step crashes the worker, and returns its idempotency key. */
  async beforeStep(name: string, seen: readonly JournalEntry[]): Promise<string> {
    const failures = seen.filter(isUnfollowedFailure);
    for (const failure of failures) failure.followedBy = name;
    if (failures.length > 0 || this.#ready === undefined) this.#ready = this.#save({}, `step ${name} cannot begin`);
    await this.#ready;
    return derivedId(`${this.#journal.key}/${name}`, timeOfId(this.#journal.key));
  }

  record(entry: JournalEntry): Promise<void> {
    const problem = `step ${entry.name} has run, but cannot be saved`;
    try {
      const stored = JSON.parse(JSON.stringify(entry)) as JournalEntry;
      return this.#save({ entries: [...this.entries.filter(({ name }) => name !== entry.name), stored] }, problem);
    } catch (error) {
      return this.#save({ unsaved: entry.name }, problem).then(() => Promise.reject(error as Error));
    }
  }

  /** Lets the former code of the run pass over the steps that this attempt has added, unless they may be compensations. */
  async allowRollback(): Promise<void> {
    if (this.entries.some(isFailure)) return;
    const isOld = ({ name }: JournalEntry): boolean => this.#firstNames.has(name) || name.startsWith(partsWaitPrefix);
    const entries = this.entries.map((each): JournalEntry => (isOld(each) ? each : { ...each, isOptional: true }));
    await this.#save({ entries }, 'the run cannot go on');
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
    const isTooLarge = (): boolean =>
      Buffer.byteLength(JSON.stringify(journal)) >
      maxStateBytes - ((change.entries ?? change.unconfirmed) ? reservedBytes : 0);
    if (isTooLarge()) journal.entries = journal.entries.map(withShortError);
    if (isTooLarge())
      throw new DoNotRetry(
        `${problem}: the steps of a run have at most 64 KiB together; return ids in place of data, and run long loops as parts`,
      );
    const saved = orFail(problem, () => this.#context.save(journal));
    this.#journal = journal;
    return saved;
  }
}

/** The runner never sees the error of a step that is tried again, and the log has all of it. */
function withShortError(entry: JournalEntry): JournalEntry {
  return entry.error && entry.until !== undefined ? { ...entry, error: { message: 'see the log' } } : entry;
}

/** Ends the run for good if the work throws, since each retry would repeat the step and fail again. */
function orFail<T>(problem: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new DoNotRetry(`${problem}: ${messageOf(error)}`);
  }
}
