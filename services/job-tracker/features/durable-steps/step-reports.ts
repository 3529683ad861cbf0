import { messageOf } from '../../../../shared/errors/lts-error.ts';
import type { AttemptEnding } from '../../../../shared/grpc/generated/lts/v1/AttemptEnding.ts';
import type { DurableStep } from '../../../../shared/grpc/generated/lts/v1/DurableStep.ts';
import type { StepFailure__Output } from '../../../../shared/grpc/generated/lts/v1/StepFailure.ts';
import type { StepResult__Output } from '../../../../shared/grpc/generated/lts/v1/StepResult.ts';
import type { StepWait__Output } from '../../../../shared/grpc/generated/lts/v1/StepWait.ts';
import { retryLawOf } from '../../../../shared/job/ends/retry-delay.ts';
import { maxSleepMs } from '../../../../shared/job/run-state.ts';
import { capText } from '../../../../shared/text/cap-text.ts';
import { failedAtOf, skippedStepText, stepKeyOf } from '../../../../shared/workflow/durable/resume-journal.ts';
import { type Quota, resultBytes, tooManySteps } from '../../../../shared/workflow/durable/run-limits.ts';
import {
  entryAfterFailure,
  type FailedTry,
  spanOf,
  valueOfWait,
  type WaitOrder,
} from '../../../../shared/workflow/durable/step-ends.ts';
import { isInBackoff, type JournalEntry, sleepMessage } from '../../../../shared/workflow/journal.ts';
import type { Execution } from '../../core/queue/owned-groups.ts';
import { arrivalsOf } from './arrivals.ts';
import type { CheckedItem } from './check-items.ts';
import type { KeptJournal, KeptJournalDeps } from './kept-journal.ts';
import { storedResult, toDurableStep } from './step-views.ts';

const wishes: Partial<Record<StepFailure__Output['outcome'], FailedTry['wish']>> = {
  ATTEMPT_OUTCOME_FAILED: 'none',
  ATTEMPT_OUTCOME_LATER: 'later',
  ATTEMPT_OUTCOME_SLEEPS: 'postponed',
};

const minOverdueSleepMs = 1_000;

/** Applies the reports of one call to a journal, and finds out whether the attempt must end. */
export class StepReports {
  ending: AttemptEnding | undefined;
  readonly #deps: KeptJournalDeps;
  readonly #journal: KeptJournal;
  readonly #execution: Execution;

  constructor(deps: KeptJournalDeps, journal: KeptJournal, execution: Execution) {
    this.#deps = deps;
    this.#journal = journal;
    this.#execution = execution;
  }

  async apply(item: CheckedItem): Promise<DurableStep> {
    const { name, result } = item;
    this.#journal.read(item.read_batches);
    if (item.end) return this.#end(item);
    if (this.#execution.cancelling)
      this.#endWith({ outcome: 'ATTEMPT_OUTCOME_CANCELLED', message: 'cancelled between two steps' });
    const stored = this.#journal.find(name);
    if (stored && stored.until === undefined)
      return result ? toDurableStep(withoutValue(stored)) : toDurableStep(await this.#journal.whole(stored));
    // A sleep holds up no parallel branch. After any other ending, only work that is done is still stored.
    const isStopped = this.ending !== undefined && this.ending.outcome !== 'ATTEMPT_OUTCOME_SLEEPS';
    if (isStopped && !result && !item.error?.has_run) return { name };
    const entry = await this.#advance(item, stored);
    if (entry === 'mayRun') return { name, state: 'DURABLE_STEP_STATE_MAY_RUN', key: stepKeyOf(this.#journal, name) };
    if (entry?.until !== undefined) this.#sleepAt(entry);
    return entry ? toDurableStep(result ? withoutValue(entry) : entry) : { name };
  }

  /** Returns the entry after the report. Undefined if the run must fail. */
  async #advance(item: CheckedItem, pending: JournalEntry | undefined): Promise<JournalEntry | 'mayRun' | undefined> {
    const { name, invalid, unreached, result, error, wait } = item;
    if (unreached !== '' && !result && !error) return this.#fail(skippedStepText(unreached));
    let quota: Quota;
    try {
      quota = this.#journal.quotaOf(name);
    } catch (full) {
      return this.#fail(messageOf(full));
    }
    // A wait that has begun keeps its time, whatever a replay computes for it.
    if (invalid !== undefined && !(wait && pending?.signals))
      return this.#record(item, { name, error: { code: 'INVALID_ARGUMENT', message: invalid } });
    if (quota === 'beyond')
      return this.#record(item, { name, error: tooManySteps, ...(result && { isUnsaved: true }) });
    if (result) return this.#record(item, this.#entryOfResult(item, result, pending, quota));
    if (wait) return this.#wait(item, wait, pending, quota);
    // The try of this attempt has failed already, so this report is a repetition.
    if (pending?.failedIn === this.#execution.attempt) return pending;
    if (error) return this.#record(item, this.#entryOfFailure(name, error, pending));
    if (pending && pending.signals === undefined)
      return Number(pending.until) > this.#deps.clock.now() ? pending : 'mayRun';
    // The step may be a compensation, which a retry must know of even if the step crashes its worker.
    this.#journal.follow(name);
    return 'mayRun';
  }

  #entryOfResult(
    { name, undoes, unread_batch: unreadBatch }: CheckedItem,
    result: StepResult__Output,
    pending: JournalEntry | undefined,
    quota: Quota,
  ): JournalEntry {
    const tries = pending?.tries ?? 0;
    const overLimit = this.#journal.limits.book(result.oversized_bytes || Buffer.byteLength(result.json), quota);
    if (overLimit) return { name, error: overLimit, tries: tries + 1, isUnsaved: true };
    return {
      name,
      ...storedResult(result.json),
      ...(tries > 0 && { tries }),
      ...(undoes && { undoes }),
      ...(unreadBatch && { unreadBatch }),
    };
  }

  #entryOfFailure(name: string, failure: StepFailure__Output, pending: JournalEntry | undefined): JournalEntry {
    const { message = '', code = '', type = '', stack = '' } = failure.error ?? {};
    const wish = failure.has_run ? 'none' : (wishes[failure.outcome] ?? 'retry');
    const failed: FailedTry = {
      name,
      tries: pending?.tries ?? 0,
      key: stepKeyOf(this.#journal, name),
      retries: failure.max_retry_times,
      law: failure.retry_policy ? retryLawOf(failure.retry_policy) : undefined,
      error: {
        message,
        ...(code && { code: capText(code, 200).text }),
        cause: { name: type || 'Error', message, stack },
      },
      wish,
      delayMs: (wish !== 'retry' && failure.delay) || undefined,
    };
    const entry = entryAfterFailure(failed, this.#journal.job, this.#deps.clock.now());
    return {
      ...entry,
      ...(entry.until !== undefined && { failedIn: this.#execution.attempt }),
      ...(failure.has_run && { isUnsaved: true }),
    };
  }

  async #wait(
    item: CheckedItem,
    { signals, messages, duration, until }: StepWait__Output,
    pending: JournalEntry | undefined,
    quota: Quota,
  ): Promise<JournalEntry | undefined> {
    const [{ name }, journal] = [item, this.#journal];
    // Whatever has arrived up to this time is read below.
    const now = this.#deps.clock.now();
    const awaited = messages.length > 0 ? { signals: messages, receives: true as const } : { signals };
    const deadline = pending?.signals ? Number(pending.until) : duration === undefined ? until : now + duration;
    const order: WaitOrder = { ...awaited, until: deadline };
    const refusal = journal.takers.refusalOf(name, order);
    if (refusal) return this.#fail(refusal);
    const arrivals = await arrivalsOf(this.#deps, this.#execution, order, journal.unsavedReceipts);
    const value = valueOfWait(order, deadline, arrivals);
    const entry = { name, ...awaited };
    if (value === undefined && deadline !== 0 && deadline <= now) return this.#record(item, entry);
    if (value === undefined) return pending?.signals ? pending : this.#record(item, { ...entry, until: deadline });
    if (value.id === undefined) {
      await arrivals.see(value.name);
      return this.#record(item, { ...entry, value });
    }
    const error = journal.limits.book(resultBytes([{ value }]), quota);
    if (error) return this.#record(item, { ...entry, error });
    // A retry that waited again in place of an earlier timeout might never reach this message.
    journal.follow(name, (failed) => failed.signals !== undefined);
    return this.#record(item, { ...entry, value }, { name: value.name, message_id: value.id });
  }

  #end({ name, end, unreached }: CheckedItem): DurableStep {
    const failedAt = end?.failed ? failedAtOf(this.#journal.entries, name || undefined) : undefined;
    if (failedAt !== undefined) this.#journal.failAt(failedAt);
    if (end?.failed) return {};
    const error = unreached === '' ? this.#journal.endWithUnread() : skippedStepText(unreached);
    if (error !== undefined) this.#fail(error);
    return {};
  }

  #record(
    { duration }: CheckedItem,
    entry: JournalEntry,
    message?: { name: string; message_id: string },
  ): JournalEntry {
    const now = this.#deps.clock.now();
    const beganAt = now - Math.min(Math.max(duration, 0), maxSleepMs);
    const timed = { ...entry, span: spanOf(this.#journal.find(entry.name), beganAt, now) };
    this.#journal.record(timed, message);
    return timed;
  }

  #sleepAt(entry: JournalEntry): void {
    this.#endWith({
      outcome: 'ATTEMPT_OUTCOME_SLEEPS',
      message: sleepMessage([entry.name], entry),
      retry_at: Math.min(entry.until || Infinity, this.#nextTryAt(), this.#deps.clock.now() + maxSleepMs),
      end_cause: isInBackoff(entry) ? 'END_CAUSE_STEP_BACKOFF' : 'END_CAUSE_ORDINARY',
    });
  }

  #fail(message: string): undefined {
    this.#endWith({ outcome: 'ATTEMPT_OUTCOME_FAILED', message });
  }

  /**
   * Returns when the run must wake for the next try of any step, since this attempt may end before it reaches that branch.
   * An overdue step may have been removed from the code, so the time between its wakes doubles.
   */
  #nextTryAt(): number {
    const now = this.#deps.clock.now();
    let earliest = Infinity;
    for (const entry of this.#journal.backoffs) {
      const dueAt = Number(entry.until);
      earliest = Math.min(earliest, dueAt > now ? dueAt : now + Math.max(now - dueAt, minOverdueSleepMs));
    }
    return earliest;
  }

  /** Any other ending goes before a sleep, and an earlier sleep before a later one. */
  #endWith(ending: AttemptEnding): void {
    const current = this.ending;
    if (current !== undefined && current.outcome !== 'ATTEMPT_OUTCOME_SLEEPS') return;
    const isLaterSleep = ending.outcome === current?.outcome && Number(ending.retry_at) >= Number(current?.retry_at);
    if (!isLaterSleep) this.ending = ending;
  }
}

/** The worker has the result that it has just sent. */
function withoutValue({ value: _value, isJsonText: _isJsonText, ...entry }: JournalEntry): JournalEntry {
  return entry;
}
