import { AsyncLocalStorage, type AsyncResource } from 'node:async_hooks';
import { setMaxListeners } from 'node:events';
import { messageOf } from '../../../shared/errors/lts-error.js';
import { maxSleepMs } from '../../../shared/job/run-state.js';
import type { Clock, Timer } from '../../../shared/time/clock.js';
import { hasFailedParts, type JournalEntry, partsWaitPrefix } from '../../../shared/workflow/journal.js';
import type { JobContext } from '../run/job-context.js';
import { DoNotRetry, Outcome } from '../run/outcome.js';
import type { RunnerContext } from '../run/runner.js';
import { endingOf } from '../run/settle.js';
import { JournalWriter } from './journal-writer.js';
import { type ListedPart, StepPhases, unconfirmedStepError } from '../parts/frozen-wait/step-phases.js';
import { tryStep } from './try-step.js';
import { type ReceivedSignal, type StepContext, StepFailed } from './types.js';
import { PromiseUse } from './promise-use.js';
import { WatchedSignal } from './watched-signal.js';

interface StepOrder {
  work: (step: StepContext) => unknown;
  retries: number;
  delayMs: number;
  signal?: AbortSignal | undefined;
  /** The async context of the call. */
  scope: AsyncResource;
}

/** A step, or a wait whose `until` counts only the first time. */
export type Order = StepOrder | { signals: readonly string[]; until: number };

/** A call of the runner that has not got its result. */
interface Call {
  name: string;
  order: Order;
  /** Number of the entries that the runner had seen when it called. */
  seen: number;
  isBusy: boolean;
  failedParts?: number;
  /** Set once the function of the step has added or awaited parts. */
  phases?: StepPhases;
  use: PromiseUse;
  settle: (entry: JournalEntry) => void;
}

type End = { value: unknown } | { error: unknown };

/** Time for other work of a runner whose open calls are given up or not awaited. After it, it must be awaiting one of them. */
const otherWorkTimeoutMs = 60_000;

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
  readonly abort: WatchedSignal;
  /** Grows with each wait for parts, also with those in the steps that a replay skips. */
  phase = 0;
  /** Whether two steps have been open at once. A wait for parts counts as one. */
  hasBranches = false;
  readonly #context: RunnerContext;
  readonly #clock: Clock;
  readonly #journal: JournalWriter;
  readonly #beganAt: number;
  readonly #open = new Map<string, Call>();
  readonly #seen: JournalEntry[] = [];
  /** The uses of the calls that `#seen` has ended. */
  readonly #endedUses: (PromiseUse | undefined)[] = [];
  /** Errors of steps. One is unhandled unless the runner awaits it, and has got it before its end. */
  readonly #failures: { error: StepFailed; use: PromiseUse | undefined }[] = [];
  #end: End | undefined;
  /** An error that ends the attempt without reaching the runner. */
  #stop: End | undefined;
  #finish: ((end: End) => void) | undefined;
  #isScheduled = false;
  /** Whether an awaited signal has come that only the next attempt gets. */
  #hasNewSignal = false;
  #reading: Promise<string[]> | undefined;
  #holds = 0;
  #timer: Timer | undefined;

  constructor(context: RunnerContext, clock: Clock) {
    [this.#context, this.#clock, this.#beganAt] = [context, clock, context.now()];
    this.#journal = new JournalWriter(context);
    // Each running step listens.
    setMaxListeners(0, context.signal);
    this.abort = new WatchedSignal(context.signal, () => this.#stepAround()?.name);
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
    this.abort.close();
    const error = 'value' in end ? end === this.#end && endingOf(end.value) : end !== this.#stop && end.error;
    const failure = [error, (error as Error | undefined)?.cause].find((each) => each instanceof StepFailed);
    if (error) await this.#journal.failAt(failure?.step);
    if ('value' in end) return end.value;
    throw end.error;
  }

  get isInStep(): boolean {
    return this.#stepAround() !== undefined;
  }

  get hasRunnerEnded(): boolean {
    return this.#end !== undefined;
  }

  /** Names of the calls whose results the runner has got, and of those that are open. */
  get callNames(): Record<'ended' | 'open', string[]> {
    return { ended: this.#seen.map(({ name }) => name), open: [...this.#open.keys()] };
  }

  get entries(): readonly JournalEntry[] {
    return this.#journal.entries;
  }

  storedEntry(name: string): JournalEntry | undefined {
    return this.#journal.find(name);
  }

  allowRollback(): Promise<void> {
    return this.#journal.allowRollback();
  }

  /** Adds parts outside of steps. Like a step, they may make up for the failed parts that the runner has seen. */
  addParts<T>(add: () => Promise<T>, name = 'addParts'): Promise<T> {
    const failures = this.#seen.filter(hasFailedParts);
    return this.hold(failures.length === 0 ? add() : this.#journal.beforeStep(name, failures).then(add));
  }

  /** Returns the phases of the running step, if there is one. Its entry then keeps the phase of the run. */
  useStepPhases(list: (label: string) => Promise<ListedPart[]>): StepPhases | undefined {
    const call = this.#stepAround();
    return call && (call.phases ??= new StepPhases(call.name, this.#journal, list));
  }

  /** Notes in the entry of the running step if its wait for parts finds failed ones. */
  async waitInStep<T extends { failed: number }>(wait: Promise<T>): Promise<T> {
    const call = this.#stepAround();
    const ended = await wait;
    if (call !== undefined) call.failedParts = ended.failed;
    return ended;
  }

  /** Stops the turns during work that each attempt repeats, so that its duration decides no race. */
  hold<T>(work: Promise<T>): Promise<T> {
    this.#holds++;
    return work.finally(() => {
      this.#holds--;
      this.#schedule();
    });
  }

  /** Takes a call of `step`, `sleep` or `waitFor`. A wrong one fails the run. */
  call(name: string, orderOf: () => Order): Promise<unknown> {
    const use = new PromiseUse(() => this.#schedule());
    const result = new Promise((resolve, reject) => {
      const settle = ({ value, error }: JournalEntry): void => {
        if (error === undefined) return resolve(value === undefined ? value : JSON.parse(JSON.stringify(value)));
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
    this.hasBranches ||= [...this.#open.values()].filter(({ order }) => 'work' in order).length > 1;
    this.#schedule();
    return use.watch(result);
  }

  /** Ends the attempt with an error, once its running steps are stored. */
  fail(error: Error): void {
    this.#stop ??= { error };
    this.#schedule();
  }

  #checked(name: string, order: Order): Order {
    if (this.#finish === undefined && !this.#context.signal.aborted)
      process.emitWarning(
        `step ${name} was called after its attempt had ended; beside a sleep or wait, put all I/O into steps`,
      );
    const around = this.#stepAround();
    if (around !== undefined)
      throw new Error(`${name} is called inside step ${around.name}; call steps, sleeps and waits outside of steps`);
    if (this.#open.has(name) || this.#seen.some((entry) => entry.name === name))
      throw new Error(`two steps are named ${name}; in a loop, add the item to the name`);
    for (const { name: taker, signals, value } of 'signals' in order ? this.#seen : []) {
      const taken = signals && (value as ReceivedSignal | undefined)?.name;
      if (taken && 'signals' in order && order.signals.includes(taken))
        throw new Error(`${name} waits for the signal ${taken}, which ${taker} has taken; use another name each time`);
    }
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
    if (this.#holds > 0) return;
    const { signal, now } = this.#context;
    if (signal.aborted) this.#stop ??= { error: signal.reason };
    const isElsewhere = !isOverdue && !this.#end && ![...this.#open.values()].some(({ use }) => use.isPending);
    const result = this.#stop === undefined ? this.#nextResult() : undefined;
    if (result && isElsewhere) return this.#awaitOtherWork();
    if (result && this.#deliver(result)) return this.#schedule();
    const calls = this.#liveCalls(isElsewhere);
    const due = calls.filter(({ isBusy }) => !isBusy).map((call) => ({ call, at: this.#dueAt(call) }));
    // A signal that comes during an attempt is seen only by the next, and must not lose to a deadline here.
    const awaitsSignal = calls.some(({ order }) => 'signals' in order && order.signals.length > 0);
    const time = now();
    const holdsSteps =
      this.#hasNewSignal ||
      // A refund must not overtake the charge beside the step that has failed.
      [...this.#open.values()].some((call) => call.isBusy && call.use.leftBy === 'all') ||
      calls.some((call) => 'signals' in call.order && (call.isBusy || this.#dueAt(call) <= time));
    for (const { call, at } of due.sort((a, b) => a.at - b.at || 0)) {
      // A step with parts is tried again in a new attempt, which replays its waits.
      if ((holdsSteps || call.phases) && 'work' in call.order) continue;
      const isDue = at <= (awaitsSignal && 'signals' in call.order ? this.#beganAt : time);
      if (isDue || this.#journal.find(call.name) === undefined) void this.#advance(call, isDue);
    }
    const isBusy = [...this.#open.values()].some((call) => call.isBusy);
    const [first] = due;
    if (isBusy) {
      const next = due.find(({ at }) => at > time)?.at ?? Infinity;
      if (next < Infinity) this.#timer = this.#clock.after(next - time, () => this.#schedule(), { exact: true });
      return;
    }
    if (first && isElsewhere) return this.#awaitOtherWork();
    const end = this.#stop ?? (first ? this.#sleep(calls, first.at) : this.#runnerEnd());
    if (end === undefined) return this.#limitGivenUp();
    this.#finish?.(end);
    this.#finish = undefined;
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
      .filter(({ order, use }) => !('work' in order && use.leftBy))
      .filter((call) => end === undefined || ('error' in end && handlesFailure(call)));
    // A wait that extends a stored one is part of the replay.
    const isReplay = ({ name }: Call): boolean => name.startsWith(partsWaitPrefix) && name.includes('.');
    const goesOn = calls.some((call) => ('work' in call.order ? !isReplay(call) : !isElsewhere));
    const skipped = (goesOn || (end && 'value' in end)) && this.#journal.skipped(this.#seen);
    if (skipped) {
      const message = `the runner goes on without step ${skipped}, which has run and may have undone earlier work; let the code reach it first, and retry with --only-failed`;
      this.#stop ??= { error: new DoNotRetry(message) };
    }
    return this.#stop ? [] : calls;
  }

  #wanted(): Call[] {
    return [...this.#open.values()].filter(({ order }) => !('work' in order && order.signal?.aborted));
  }

  #sleep(calls: readonly Call[], wakeAt: number): End {
    const { now } = this.#context;
    const until = new Date(Math.min(wakeAt, now() + maxSleepMs));
    return { value: Outcome.sleep(until, `waits at ${calls.map(({ name }) => name).join(', ')}`) };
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

  #nextResult(): JournalEntry | undefined {
    return this.#journal.entries.find(
      ({ name, until }) => until === undefined && this.#open.get(name)?.isBusy === false,
    );
  }

  #deliver(entry: JournalEntry): boolean {
    // The error may come from missing results, so no `catch` must act on it.
    if (entry.error && this.#journal.unconfirmedPhaseOf(entry.name) > 0) {
      const message = `step ${entry.name} failed before it had added its earlier parts again: ${entry.error.message}`;
      this.#stop = { error: new DoNotRetry(message) };
      return false;
    }
    this.#seen.push(entry);
    this.phase = Math.max(this.phase, entry.phase ?? 0);
    this.#endedUses.push(this.#open.get(entry.name)?.use);
    this.#open.get(entry.name)?.settle(entry);
    return this.#open.delete(entry.name);
  }

  #dueAt({ name, order }: Call): number {
    const until = this.#journal.find(name)?.until;
    if ('work' in order) return until ?? 0;
    return Math.min((until ?? order.until) || Infinity, ...order.signals.map((each) => this.#arrivalOf(each)));
  }

  #arrivalOf(signal: string): number {
    if (this.#context.signals[signal] === undefined) return Infinity;
    return Math.min((this.#context as Partial<JobContext>).arrivalOf?.(signal) ?? 0, this.#beganAt);
  }

  /** Returns the first listed signal that came before the deadline of a wait. */
  #signalOf(wait: string, order: Exclude<Order, StepOrder>): ReceivedSignal | undefined {
    const deadline = (this.#journal.find(wait)?.until ?? order.until) || this.#beganAt;
    const name = order.signals.find((each) => this.#arrivalOf(each) <= deadline);
    return name === undefined ? undefined : { name, value: this.#context.signals[name] ?? '' };
  }

  async #advance(call: Call, isDue: boolean): Promise<void> {
    const { name, order } = call;
    call.isBusy = true;
    try {
      if ('work' in order) await this.#try(call, order);
      else if (isDue) await this.#journal.record({ name, signals: order.signals, value: this.#signalOf(name, order) });
      else await this.#journal.record({ name, ...order });
    } catch (error) {
      this.#stop ??= { error };
    }
    call.isBusy = false;
    this.#schedule();
  }

  async #try(call: Call, order: StepOrder): Promise<void> {
    const { name } = call;
    await this.#lookForSignals();
    if (this.#hasNewSignal) return;
    const key = await this.#journal.beforeStep(name, this.#seen.slice(0, call.seen));
    if (order.signal?.aborted) return;
    const work = (signal: AbortSignal): unknown =>
      order.scope.runInAsyncScope(() => runningStep.run(call, order.work, { key, signal }));
    const tries = this.#journal.find(name)?.tries ?? 0;
    let entry = await tryStep(this.#context, this.abort, { ...order, name, work, tries });
    if (call.phases?.replay.hasRefused || (!entry.error && this.#journal.unconfirmedPhaseOf(name) > 0)) {
      const error = new DoNotRetry(unconfirmedStepError(name));
      this.#stop ??= { error };
      if (this.#journal.unconfirmedPhaseOf(name) === 0) await this.#journal.markReplay(name, 1);
      entry = { name, error: { message: error.message }, tries: tries + 1 };
    }
    if (call.phases && this.phase > 0) entry.phase = this.phase;
    const { failedParts } = call;
    await this.#journal.record(failedParts ? { ...entry, sawFailedParts: true, failedParts } : entry);
  }

  /** Asks the tracker for the signals of open waits. Steps that begin together share one call. */
  async #lookForSignals(): Promise<void> {
    const awaited = this.#wanted().flatMap(({ order }) => ('signals' in order ? order.signals : []));
    if (awaited.length === 0) return;
    const { calls, signal, instanceId, job } = this.#context as JobContext;
    this.#reading ??= calls
      .call(signal, 'AdminService/GetInstance', { instance_id: instanceId, node_group: job.nodeGroup })
      .then(({ instance }) => Object.keys(instance?.run_state?.signals ?? {}))
      .finally(() => (this.#reading = undefined));
    if ((await this.#reading).some((name) => awaited.includes(name))) this.#hasNewSignal = true;
  }
}
