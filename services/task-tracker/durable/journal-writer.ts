import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { RunMessage } from '../../../shared/grpc/generated/lts/v1/RunMessage.ts';
import { refuseStoredWaits } from '../parts/refused-runs.ts';
import type { JobContext } from '../run/job-context.ts';
import { JournalLog } from './journal-log.ts';
import type { JournalFields } from '../../../shared/workflow/durable/journal-records.ts';
import {
  failedAtOf,
  isUnfollowedFailure,
  resumeJournal,
  stepKeyOf,
} from '../../../shared/workflow/durable/resume-journal.ts';
import type { Journal, JournalEntry } from '../../../shared/workflow/journal.ts';
import { recordsOfRead, unreadEnding } from '../../../shared/workflow/unread-parts.ts';
import type { DecodedJob } from '../run/decoded-job.ts';
import { DoNotRetry } from '../run/outcome.ts';

/** Keeps the journal of a durable run. */
export class JournalWriter {
  readonly #log: JournalLog;
  readonly #journal: JournalFields;
  /** The unreached steps of earlier attempts that may be compensations. */
  readonly #required: Set<string>;
  /** The ended entries that the runner has not got, oldest first. */
  readonly #undelivered: Set<JournalEntry>;
  /** Number of the first entries that the runner has not got. 0 once it does anything new. */
  #leftToReplay: number;
  /** The save that must be durable before a step begins. Undefined while this run has saved nothing. */
  #ready: Promise<void> | undefined;

  constructor(context: JobContext, stored: Journal | undefined) {
    if (stored) refuseStoredWaits(stored);
    const run = context.instanceId;
    const isOwn = stored?.run === run;
    const fromSteps = (context.job as DecodedJob).fields.rerun?.from_steps ?? [];
    const resumed = resumeJournal(stored, { run, fromSteps, retryTimes: context.retryTimes });
    if ('refusal' in resumed) throw new DoNotRetry(resumed.refusal);
    this.#log = new JournalLog(context, stored?.entries ?? []);
    for (const change of resumed.changes) this.#log.append(change);
    this.#journal = resumed.fields;
    this.#required = resumed.required;
    if (isOwn) this.#ready = Promise.resolve();
    const { entries } = this;
    this.#undelivered = new Set(entries.filter(({ until }) => until === undefined));
    this.#leftToReplay = isOwn ? entries.length : 0;
  }

  /** A possible compensation that the runner has not reached. */
  get skipped(): string | undefined {
    return this.#required.values().next().value;
  }

  /** Whether an earlier attempt has come further than the runner is now. */
  get isReplaying(): boolean {
    return this.#leftToReplay > 0;
  }

  get entries(): readonly JournalEntry[] {
    return [...this.#log.entries.values()];
  }

  find(name: string): JournalEntry | undefined {
    return this.#log.entries.get(name);
  }

  /** Returns the oldest of these results that the runner has not got. */
  nextResult(isAsked: (name: string) => boolean): JournalEntry | undefined {
    for (const entry of this.#undelivered) if (isAsked(entry.name)) return entry;
    return undefined;
  }

  delivered(entry: JournalEntry): void {
    this.#undelivered.delete(entry);
    this.#required.delete(entry.name);
    this.#leftToReplay--;
  }

  /** Notes for the next save that a call builds on these failures. Returns whether it is the first for any. */
  follow(seen: readonly JournalEntry[], name: string): boolean {
    const failures = seen.filter(isUnfollowedFailure);
    for (const failure of failures) this.#log.append({ name: failure.name, change: { followedBy: name } });
    return failures.length > 0;
  }

  /** Stores what a retry must know even if the step crashes the worker, and returns its idempotency key. */
  async beforeStep(name: string, seen: readonly JournalEntry[]): Promise<string> {
    if (this.follow(seen, name) || this.#ready === undefined) this.#ready = this.#save({}, `step ${name} cannot begin`);
    await this.#ready;
    return stepKeyOf(this.#journal, name);
  }

  /** @param message the message that the entry consumes */
  record(entry: JournalEntry, message?: RunMessage): Promise<void> {
    this.#leftToReplay = 0;
    this.#log.append(entry, message);
    if (entry.until === undefined) this.#undelivered.add(entry);
    return this.#save({}, `step ${entry.name} has run, but cannot be saved`);
  }

  /** Notes for the next save that the code has read the failed parts of a batch. */
  read(batch: string): void {
    for (const record of recordsOfRead(this.entries, [batch])) this.#log.append(record);
  }

  /** Fails a run that returns with unread failed parts, and prepares its retry. */
  async requireRead(): Promise<void> {
    const ending = unreadEnding(this.entries);
    if (ending === undefined) return;
    for (const record of ending.records) this.#log.append(record);
    await this.#save({}, ending.error);
    throw new DoNotRetry(ending.error);
  }

  /** Names the failure that ends the run, if the tracker needs that to refuse a retry. That would run failed parts again. */
  async failAt(step: string | undefined): Promise<void> {
    const name = failedAtOf(this.entries, step);
    if (name !== undefined) await this.#save({ failedAt: name }, `step ${name} failed`);
  }

  /** Ends the run for good if the save cannot begin, since each retry would repeat the step and fail again. */
  #save(change: Partial<JournalFields>, problem: string): Promise<void> {
    try {
      return this.#log.save(Object.assign(this.#journal, change));
    } catch (error) {
      throw new DoNotRetry(`${problem}: ${messageOf(error)}`);
    }
  }
}
