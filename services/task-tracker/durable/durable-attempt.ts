import { AsyncLocalStorage } from 'node:async_hooks';
import type { Call, Order, StepOrder } from './call.ts';
import { skippedStepText } from '../../../shared/workflow/durable/resume-journal.ts';
import { resultBytes, RunLimits, tooManySteps } from '../../../shared/workflow/durable/run-limits.ts';
import { spanOf } from '../../../shared/workflow/durable/step-ends.ts';
import { type WaitCall, Waits } from './waits.ts';
import { setMaxListeners } from 'node:events';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { maxSleepMs } from '../../../shared/job/run-state.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import {
  hasFailedParts,
  isFailure,
  isInBackoff,
  type Journal,
  type JournalEntry,
  jsonOfEntry,
  sleepMessage,
} from '../../../shared/workflow/journal.ts';
import { mayBeIgnored } from '../feed/run-feed.ts';
import { TryFeed } from '../feed/try-feed.ts';
import { UnreadFailures } from '../parts/unread-failures.ts';
import type { JobContext } from '../run/job-context.ts';
import { noteCause } from '../run/noted-cause.ts';
import { DoNotRetry, Outcome } from '../run/outcome.ts';
import { endingOf } from '../run/settle.ts';
import { JournalWriter } from './journal-writer.ts';
import { restoredResult } from './step-values.ts';
import { tryStep } from './try-step.ts';
import { type StepContext, StepFailed } from './types.ts';
import { PromiseUse } from './promise-use.ts';

type End = { value: unknown } | { error: unknown };

/** Time for other work of a runner whose open calls are given up or not awaited. After it, it must be awaiting one of them. */
const otherWorkTimeoutMs = 60_000;

/** Interval at which a run looks for awaited messages while a step runs. */
const messagePollMs = 1_000;

/** The step whose function is running. */
const runningStep = new AsyncLocalStorage<Call>();

/**
 * One attempt of a durable run. The runner begins from the top, and each turn does one of these, in this order:
 *
 * 1. It gives the runner the oldest stored result that it has asked for. So races end as they did the first time.
 * 2. It ends the waits that are over, or else begins the steps that are due: a withdrawal comes before a charge. Their
 *    results are stored before step 1 sees them.
 * 3. If nothing is running or being saved, it ends the attempt: with the runner's end, or with a sleep.
 *
 * A runner that awaits none of its open calls is doing other work, such as I/O. Results and sleeps wait for its next call.
 *
 * A sleep, an abort and a failed save leave the runner's promises unsettled, so that no `catch` takes them for a failure.
 */
export class DurableAttempt {
  /** The failures of the batches outside of steps. */
  readonly unread = new UnreadFailures((batch) => this.#journal.read(batch));
  readonly #context: JobContext;
  readonly #clock: Clock;
  readonly #journal: JournalWriter;
  readonly #waits: Waits;
  readonly #limits: RunLimits;
  readonly #names = new Set<string>();
  readonly #open = new Map<string, Call>();
  readonly #seen: JournalEntry[] = [];
  readonly #seenFailures: JournalEntry[] = [];
  /** The uses of the calls that `#seen` has ended. */
  readonly #endedUses: (PromiseUse | undefined)[] = [];
  /** Errors of steps. One is unhandled unless the runner awaits it, and has got it before its end. */
  readonly #failures: { error: StepFailed; use: PromiseUse | undefined }[] = [];
  #end: End | undefined;
  /** An error that ends the attempt without reaching the runner. */
  #stop: End | undefined;
  #finish: ((end: End) => void) | undefined;
  #isScheduled = false;
  #holds = 0;
  #timer: Timer | undefined;
  #messagePoll: Timer | undefined;

  constructor(context: JobContext, clock: Clock, stored: Journal | undefined) {
    [this.#context, this.#clock, this.#journal] = [context, clock, new JournalWriter(context, stored)];
    this.#waits = new Waits(context, this.#journal);
    this.#limits = new RunLimits(resultBytes(this.entries));
    // Each running step listens.
    setMaxListeners(0, context.signal);
    context.signal.addEventListener('abort', () => this.#schedule());
  }

  async run(body: () => Promise<unknown>): Promise<unknown> {
    const finished = new Promise<End>((resolve) => (this.#finish = resolve));
    this.#schedule();
    void body()
      .then(
        (value) => (this.#end = { value }),
        (error: unknown) => (this.#end = { error }),
      )
      .then(() => this.#schedule());
    const end = await finished;
    const error = this.#failureOfRunner(end);
    const failure = [error, (error as Error | undefined)?.cause].find((each) => each instanceof StepFailed);
    if (error) await this.#journal.failAt(failure?.step);
    else if (end === this.#end && 'value' in end && !this.unread.isEmpty) await this.#journal.requireRead();
    if ('value' in end) return end.value;
    throw end.error;
  }

  /** Returns the error or the outcome by which the runner's own code has ended the attempt without a plain result. */
  #failureOfRunner(end: End): unknown {
    if ('value' in end) return end === this.#end ? endingOf(end.value) : undefined;
    return end === this.#stop ? undefined : end.error;
  }

  get isInStep(): boolean {
    return this.#stepAround() !== undefined;
  }

  /** Marks the running step as complete. Returns false outside of steps. */
  markStepDone(): boolean {
    const call = this.#stepAround();
    if (call !== undefined) call.isMarkedDone = true;
    return call !== undefined;
  }

  /** Emits a value for the running step. Outside of steps it fails the run, since each replay would emit it again. */
  emit(value: unknown): Promise<void> {
    // A callback of a step may outlast it.
    const feed = runningStep.getStore()?.feed;
    if (feed?.isOf(this.#context)) return feed.emit(value);
    const error = new DoNotRetry(
      'a durable run emits only inside a step, because other code runs again after each wait',
    );
    this.fail(error);
    return mayBeIgnored(Promise.reject(error));
  }

  /** Whether an earlier attempt has run the present code. */
  get isReplaying(): boolean {
    return this.#journal.isReplaying && !this.isInStep;
  }

  get entries(): readonly JournalEntry[] {
    return this.#journal.entries;
  }

  storedEntry(name: string): JournalEntry | undefined {
    return this.#journal.find(name);
  }

  /** Adds parts outside of steps. Like a step, they may make up for the failed parts that the runner has seen. */
  addParts<T>(add: () => Promise<T>, name = 'addParts'): Promise<T> {
    // A `catch` must not begin work in an attempt that is ending.
    if (this.#stop) return new Promise(() => undefined);
    const failures = this.#seenFailures.filter(hasFailedParts);
    return this.hold(failures.length === 0 ? add() : this.#journal.beforeStep(name, failures).then(add));
  }

  /** The failures of the batches inside the running step, which must read them itself. Undefined outside of steps. */
  get unreadInStep(): UnreadFailures | undefined {
    const call = this.#stepAround();
    return call && (call.batches ??= new UnreadFailures());
  }

  /** Notes in the entry of the running step, which waits for this batch, whether that has unread failures. */
  noteWait(batch: string): void {
    const call = this.#stepAround();
    if (call !== undefined && this.unread.has(batch)) call.unreadBatch = batch;
  }

  /** Stops the turns during work that each attempt repeats, so that its duration decides no race. */
  hold<T>(work: Promise<T>): Promise<T> {
    this.#holds++;
    return work.finally(() => {
      this.#holds--;
      this.#schedule();
    });
  }

  /** Takes a call of `step`, `sleep`, `waitFor` or `receive`. A wrong one fails the run. */
  call(name: string, orderOf: () => Order): Promise<unknown> {
    const use = new PromiseUse(() => this.#schedule());
    const result = new Promise((resolve, reject) => {
      const settle = (entry: JournalEntry): void => {
        const { error } = entry;
        if (error === undefined) return resolve(this.#resultOf(entry));
        const failure = new StepFailed(name, error);
        this.#failures.push({ error: failure, use: this.#end ? undefined : use });
        // After the runner's end, a rejection would have no handler.
        if (this.#end === undefined) reject(failure);
      };
      try {
        this.#open.set(name, {
          name,
          order: this.#checked(name, orderOf()),
          seen: this.#seen.length,
          seenFailures: this.#seenFailures.length,
          quota: this.#limits.count(),
          isBusy: false,
          use,
          settle,
        });
      } catch (error) {
        this.#stop ??= { error: new DoNotRetry(messageOf(error)) };
        // The step around it must end.
        if (this.isInStep) reject(error as Error);
      }
    });
    result.catch(() => undefined);
    this.#schedule();
    return use.watch(result);
  }

  /** Ends the attempt with an error, once its running steps are stored. */
  fail(error: Error): void {
    this.#stop ??= { error };
    this.#schedule();
  }

  #resultOf(entry: JournalEntry): unknown {
    const value: unknown = entry.value === undefined ? undefined : JSON.parse(jsonOfEntry(entry));
    return restoredResult(value, entry.kinds, (description) => {
      // A runner may end with `return step(…)`.
      if (this.#end && 'value' in this.#end) return;
      const advice = 'use it inside the step, and return only the data that you need';
      const error = new DoNotRetry(`step ${entry.name} has returned ${description}, which cannot be stored; ${advice}`);
      this.fail(error);
      throw error;
    });
  }

  #checked(name: string, order: Order): Order {
    if (this.#finish === undefined && !this.#context.signal.aborted)
      process.emitWarning(
        `step ${name} was called after its attempt had ended; beside a sleep or wait, put all I/O into steps`,
      );
    const around = this.#stepAround();
    if (around !== undefined)
      throw new Error(`${name} is called inside step ${around.name}; call steps, sleeps and waits outside of steps`);
    if (this.#names.has(name)) throw new Error(`two steps are named ${name}; in a loop, add the item to the name`);
    this.#names.add(name);
    if ('signals' in order) this.#waits.check(name, order);
    return order;
  }

  /** A shared queue may run this code in the context of a step that has ended, or of another run. */
  #stepAround(): Call | undefined {
    const call = runningStep.getStore();
    return call?.isBusy && this.#open.get(call.name) === call ? call : undefined;
  }

  #schedule(): void {
    if (this.#isScheduled || this.#finish === undefined) return;
    this.#isScheduled = true;
    // By then the runner has acted on its last result.
    this.#clock.soon(() => this.#turn());
  }

  /** @param isOverdue whether the time for the runner's other work is over */
  #turn(isOverdue = false): void {
    this.#isScheduled = false;
    this.#timer?.cancel();
    this.#messagePoll?.cancel();
    if (this.#holds > 0) return;
    const { signal, now } = this.#context;
    if (signal.aborted) this.#stop ??= { error: signal.reason };
    const isElsewhere = !isOverdue && !this.#end && !this.#awaitsCall();
    const result =
      this.#stop === undefined ? this.#journal.nextResult((name) => this.#open.get(name)?.isBusy === false) : undefined;
    if (result && isElsewhere) return this.#awaitOtherWork();
    if (result) return this.#deliver(result);
    const calls = this.#liveCalls(isElsewhere);
    const loading = this.#waits.load(waitsOf(calls));
    if (loading) return void this.hold(loading.catch((error: Error) => this.fail(error)));
    const due = calls.filter(({ isBusy }) => !isBusy).map((call) => ({ call, at: this.#dueAt(call) }));
    const time = now();
    this.#beginDue(
      calls,
      due.sort((a, b) => a.at - b.at || 0),
      time,
    );
    const isBusy = [...this.#open.values()].some((call) => call.isBusy);
    const [first] = due;
    if (isBusy) {
      const next = due.find(({ at }) => at > time)?.at ?? Infinity;
      if (next < Infinity) this.#timer = this.#clock.after(next - time, () => this.#schedule(), { exact: true });
      if (calls.some(({ order }) => 'receives' in order))
        this.#messagePoll = this.#clock.after(messagePollMs, () => (this.#waits.expire(), this.#schedule()));
      return;
    }
    if (first && isElsewhere) return this.#awaitOtherWork();
    const end = this.#stop ?? (first ? this.#sleep(calls, first) : this.#runnerEnd());
    if (end === undefined) return this.#limitGivenUp();
    this.#finish?.(end);
    this.#finish = undefined;
  }

  #awaitsCall(): boolean {
    for (const { use } of this.#open.values()) if (use.isPending) return true;
    return false;
  }

  #beginDue(calls: readonly Call[], due: readonly { call: Call; at: number }[], time: number): void {
    const waits = waitsOf(calls);
    const waitTime = Math.min(this.#waits.knownUntil, time);
    const holdsSteps =
      this.#waits.hasNewSignal ||
      // A refund must not overtake the charge beside the step that has failed.
      [...this.#open.values()].some((call) => call.isBusy && call.use.leftBy === 'all') ||
      calls.some((call) => 'signals' in call.order && (call.isBusy || this.#dueAt(call) <= time));
    let news: Promise<boolean> | undefined;
    for (const { call, at } of due) {
      if (holdsSteps && 'work' in call.order) continue;
      const isDue = at <= ('work' in call.order ? time : waitTime);
      // A message is taken only if it is the runner's next result. Otherwise it could lose a race, and be lost.
      if (isDue && 'receives' in call.order && this.#journal.nextResult((name) => this.#open.has(name))) return;
      if (isDue || this.#journal.find(call.name) === undefined)
        void this.#advance(call, isDue, () => (news ??= this.#waits.hasNews(waits)));
    }
  }

  #awaitOtherWork(): void {
    this.#timer = this.#clock.after(otherWorkTimeoutMs, () => this.#turn(true));
  }

  #limitGivenUp(): void {
    const [name] = this.#open.keys();
    if (name === undefined) return;
    const message = `the runner still waits for step ${name}, which its signal has given up; for a timeout, race it with a sleep`;
    this.#timer = this.#clock.after(otherWorkTimeoutMs, () => this.fail(new DoNotRetry(message)), { exact: true });
  }

  /** Returns the calls that may go on. After an error of the runner, those are the handlers of failed steps. */
  #liveCalls(isElsewhere: boolean): Call[] {
    const end = this.#end;
    const handlesFailure = ({ order, seen }: Call): boolean => 'work' in order && Boolean(this.#seen[seen - 1]?.error);
    const calls = this.#wanted()
      .filter(({ order, use }) => ('receives' in order ? use.isPending : !('work' in order && use.leftBy)))
      .filter((call) => end === undefined || ('error' in end && handlesFailure(call)));
    const goesOn = calls.some(({ order }) => 'work' in order || !isElsewhere);
    const skipped = (goesOn || (end && 'value' in end)) && this.#journal.skipped;
    if (skipped) this.#stop ??= { error: new DoNotRetry(skippedStepText(skipped)) };
    return this.#stop ? [] : calls;
  }

  #wanted(): Call[] {
    return [...this.#open.values()].filter(({ order }) => !('work' in order && order.signal?.aborted));
  }

  /** @param first the call that is due first, with its time */
  #sleep(calls: readonly Call[], first: { call: Call; at: number }): End {
    const { now, signal } = this.#context;
    const until = new Date(Math.min(first.at, now() + maxSleepMs));
    const waits = calls.map(({ name }) => name);
    const next = this.#journal.find(first.call.name);
    if (next && isInBackoff(next)) noteCause(signal, 'END_CAUSE_STEP_BACKOFF');
    return { value: Outcome.sleep(until, sleepMessage(waits, next)) };
  }

  /** Returns the end of an attempt in which nothing runs or waits. Undefined while the runner awaits something else. */
  #runnerEnd(): End | undefined {
    if (this.#end === undefined || 'error' in this.#end) return this.#end;
    const error = this.#failures.find(({ use }) => !use?.isAwaited)?.error;
    const left = this.#wanted().flatMap(({ name, order }) => ('work' in order ? name : []));
    if (error) return { error };
    if (left.length === 0) return this.#forgottenWait() ?? this.#end;
    // Such a step is forgotten work, or has lost a race. To run it and to drop it can both be wrong.
    const advice = 'await it, or give it up with its option signal';
    return { error: new DoNotRetry(`the runner returned before the end of step ${left.join(', ')}; ${advice}`) };
  }

  /** Returns an error for an open wait that cannot have lost a race, as in `forEach(async …)`. */
  #forgottenWait(): End | undefined {
    const open = [...this.#open.values()].map(({ use }) => use);
    const mayHaveLost = ({ seen }: Call): boolean =>
      seen < this.#seen.length && [...open, ...this.#endedUses.slice(seen)].some((use) => use?.isRaced);
    const wait = this.#wanted().find((call) => !call.use.isAwaited || !(call.use.isCombined || mayHaveLost(call)));
    return (
      wait && {
        error: new DoNotRetry(
          `the runner returned before the end of ${wait.name}; await it. If it has lost a race, give Promise.race one of the steps or waits directly, not inside an async function`,
        ),
      }
    );
  }

  #deliver(entry: JournalEntry): void {
    this.#seen.push(entry);
    if (isFailure(entry)) this.#seenFailures.push(entry);
    this.#journal.delivered(entry);
    this.#waits.see(entry);
    this.#limits.see(entry);
    this.#endedUses.push(this.#open.get(entry.name)?.use);
    this.#open.get(entry.name)?.settle(entry);
    this.#open.delete(entry.name);
    this.#schedule();
  }

  #dueAt({ name, order }: Call): number {
    return 'work' in order ? (this.#journal.find(name)?.until ?? 0) : this.#waits.dueAt(name, order);
  }

  /** @param hasNews asks whether a wait is over, which then goes before a step */
  async #advance(call: Call, isDue: boolean, hasNews: () => Promise<boolean>): Promise<void> {
    const { name, order } = call;
    call.isBusy = true;
    try {
      if (call.quota === 'beyond') await this.#journal.record({ name, error: tooManySteps });
      else if ('work' in order) await ((await hasNews()) ? undefined : this.#try(call, order));
      else if (isDue)
        await this.#waits.end(name, order, this.#seenFailures.slice(0, call.seenFailures), (value) =>
          this.#limits.book(resultBytes([{ value }]), call.quota),
        );
      else await this.#waits.begin(name, order);
    } catch (error) {
      this.#stop ??= { error };
    }
    call.isBusy = false;
    this.#schedule();
  }

  async #try(call: Call, order: StepOrder): Promise<void> {
    const { name } = call;
    const key = await this.#journal.beforeStep(name, this.#seenFailures.slice(0, call.seenFailures));
    if (order.signal?.aborted) return;
    const work = (step: StepContext): unknown =>
      order.scope.runInAsyncScope(() => runningStep.run(call, order.work, step));
    const isMarkedDone = (): boolean => call.isMarkedDone === true;
    const [earlier, beganAt] = [this.#journal.find(name), this.#context.now()];
    const tries = earlier?.tries ?? 0;
    [call.batches, call.isMarkedDone] = [undefined, false];
    const feed = (call.feed = new TryFeed(this.#context, name, call.feed));
    const clock = this.#clock;
    let entry = await tryStep(this.#context, { ...order, name, work, isMarkedDone, tries, key, clock, feed });
    entry = withMarks(entry, call, tries);
    const overLimit = this.#limits.book(resultBytes([entry]), call.quota);
    if (overLimit) entry = { name, error: overLimit, tries: tries + 1, isUnsaved: true };
    if (tries > 0) entry.tries ??= tries;
    entry.span = spanOf(earlier, beganAt, this.#context.now());
    await this.#journal.record(hasSeenFailedParts(call) ? { ...entry, sawFailedParts: true } : entry);
  }
}

/** Completes the entry of a try that has succeeded. Failed parts that the try has not read fail its step for good. */
function withMarks(entry: JournalEntry, { name, order, batches, unreadBatch }: Call, tries: number): JournalEntry {
  if (entry.error !== undefined) return entry;
  if (batches?.error !== undefined) return { name, error: { message: batches.error }, tries: tries + 1 };
  return { ...entry, ...('work' in order && order.undoes && { undoes: true }), ...(unreadBatch && { unreadBatch }) };
}

function hasSeenFailedParts({ batches }: Call): boolean {
  return batches?.isEmpty === false;
}

function waitsOf(calls: readonly Call[]): WaitCall[] {
  return calls.filter((call): call is Call & WaitCall => 'signals' in call.order);
}
