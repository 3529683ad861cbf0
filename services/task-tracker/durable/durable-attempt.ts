import { AsyncLocalStorage, type AsyncResource } from 'node:async_hooks';
import { setMaxListeners } from 'node:events';
import { messageOf } from '../../../shared/errors/lts-error.js';
import { maxSleepMs } from '../../../shared/job/run-state.js';
import type { Clock, Timer } from '../../../shared/time/clock.js';
import type { JournalEntry } from '../../../shared/workflow/journal.js';
import { DoNotRetry, Outcome } from '../run/outcome.js';
import type { RunnerContext } from '../run/runner.js';
import { JournalWriter } from './journal-writer.js';
import { tryStep, watched, type WatchedSignal } from './try-step.js';
import { type ReceivedSignal, type StepContext, StepFailed } from './types.js';

interface StepOrder {
  work: (step: StepContext) => unknown;
  retries: number;
  delayMs: number;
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
  settle: (entry: JournalEntry) => void;
}

type End = { value: unknown } | { error: unknown };

/** The step whose function is running. */
const runningStep = new AsyncLocalStorage<Call>();

/**
 * One attempt of a durable run. The runner begins from the top, and each turn does one of these, in this order:
 *
 * 1. It gives the runner the oldest stored result that it has asked for. So races end as they did the first time.
 * 2. It begins the steps that are due, and ends the waits that are over. Their results are stored before step 1 sees them.
 * 3. If nothing is running or being saved, it ends the attempt: with the runner's end, or with a sleep.
 *
 * A sleep, an abort and a failed save leave the runner's promises unsettled, so that no `catch` takes them for a failure.
 */
export class DurableAttempt {
  readonly abort: WatchedSignal;
  readonly #context: RunnerContext;
  readonly #clock: Clock;
  readonly #journal: JournalWriter;
  readonly #beganAt: number;
  readonly #open = new Map<string, Call>();
  readonly #seen: JournalEntry[] = [];
  /** Errors of steps that no code of the runner has waited for. */
  readonly #unhandled = new Map<string, StepFailed>();
  #end: End | undefined;
  /** An error that ends the attempt without reaching the runner. */
  #stop: End | undefined;
  #finish: ((end: End) => void) | undefined;
  #isScheduled = false;
  #timer: Timer | undefined;

  constructor(context: RunnerContext, clock: Clock) {
    [this.#context, this.#clock, this.#beganAt] = [context, clock, context.now()];
    this.#journal = new JournalWriter(context);
    // Each running step listens.
    setMaxListeners(0, context.signal);
    this.abort = watched(context.signal);
  }

  async run(body: () => Promise<unknown>): Promise<unknown> {
    const finished = new Promise<End>((resolve) => (this.#finish = resolve));
    void body()
      .then(
        (value) => (this.#end = { value }),
        (error: unknown) => (this.#end = { error }),
      )
      .then(() => this.#schedule());
    const end = await finished;
    this.abort.close();
    if ('value' in end) return end.value;
    const failure = [end.error, (end.error as Error | undefined)?.cause].find((each) => each instanceof StepFailed);
    if (failure !== undefined) await this.#journal.failAt(failure.step);
    throw end.error;
  }

  /** Takes a call of `step`, `sleep` or `waitFor`. A wrong one fails the run. */
  call(name: string, orderOf: () => Order): Promise<unknown> {
    let isAwaited = false;
    const result = new Promise((resolve, reject) => {
      const settle = ({ value, error }: JournalEntry): void => {
        if (error === undefined) return resolve(value === undefined ? value : JSON.parse(JSON.stringify(value)));
        const failure = new StepFailed(name, error);
        if (!isAwaited || this.#end !== undefined) this.#unhandled.set(name, failure);
        // After the runner's end, a rejection would have no handler.
        if (this.#end === undefined) reject(failure);
      };
      try {
        this.#open.set(name, {
          name,
          order: this.#checked(name, orderOf()),
          seen: this.#seen.length,
          isBusy: false,
          settle,
        });
      } catch (error) {
        this.#stop ??= { error: new DoNotRetry(messageOf(error)) };
        // The step around it must end.
        if (this.#stepAround() !== undefined) reject(error as Error);
      }
    });
    result.catch(() => undefined);
    this.#schedule();
    const onUse = (): unknown => {
      isAwaited = true;
      this.#unhandled.delete(name);
      return Promise;
    };
    // Both `await` and `then` read this member.
    return Object.defineProperty(result, 'constructor', { get: onUse });
  }

  #checked(name: string, order: Order): Order {
    if (this.#finish === undefined)
      process.emitWarning(`step ${name} was called after its attempt had ended; await only steps, sleeps and waits`);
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

  #turn(): void {
    this.#isScheduled = false;
    this.#timer?.cancel();
    const { signal, now } = this.#context;
    if (signal.aborted) this.#stop ??= { error: signal.reason };
    const failure = this.#stop ?? (this.#end !== undefined && 'error' in this.#end ? this.#end : undefined);
    if (failure === undefined && this.#deliver()) return this.#schedule();
    // A run that has returned still completes its steps, but not the waits that have lost a race.
    const calls = [...this.#open.values()].filter(({ order }) => !failure && (!this.#end || 'work' in order));
    const due = calls.filter(({ isBusy }) => !isBusy).map((call) => ({ call, at: this.#dueAt(call) }));
    // A signal that comes during an attempt is seen only by the next, and must not lose to a deadline here.
    const awaitsSignal = calls.some(({ order }) => 'signals' in order && order.signals.length > 0);
    const time = now();
    for (const { call, at } of due.sort((a, b) => a.at - b.at || 0)) {
      const isDue = at <= (awaitsSignal && 'signals' in call.order ? this.#beganAt : time);
      if (isDue || this.#journal.find(call.name) === undefined) void this.#advance(call, isDue);
    }
    if ([...this.#open.values()].some(({ isBusy }) => isBusy)) {
      const next = due.find(({ at }) => at > time)?.at ?? Infinity;
      if (next < Infinity) this.#timer = this.#clock.after(next - time, () => this.#schedule(), { exact: true });
      return;
    }
    const end =
      failure ??
      this.#endOf(
        due.map(({ call }) => call.name),
        due[0]?.at,
      );
    if (end === undefined) return;
    this.#finish?.(end);
    this.#finish = undefined;
  }

  /** Returns the end of an attempt in which nothing runs. Undefined while the runner awaits something else. */
  #endOf(waiting: readonly string[], wakeAt: number | undefined): End | undefined {
    if (wakeAt !== undefined) {
      const until = new Date(Math.min(wakeAt, this.#context.now() + maxSleepMs));
      return { value: Outcome.sleep(until, `waits at ${waiting.join(', ')}`) };
    }
    const [error] = this.#unhandled.values();
    return this.#end && (error ? { error } : this.#end);
  }

  #deliver(): boolean {
    const entry = this.#journal.entries.find(
      ({ name, until }) => until === undefined && this.#open.get(name)?.isBusy === false,
    );
    if (entry === undefined) return false;
    this.#seen.push(entry);
    this.#open.get(entry.name)?.settle(entry);
    return this.#open.delete(entry.name);
  }

  #dueAt({ name, order }: Call): number {
    const until = this.#journal.find(name)?.until;
    if ('work' in order) return until ?? 0;
    return this.#signalOf(order.signals) ? 0 : (until ?? order.until) || Infinity;
  }

  #signalOf(names: readonly string[]): ReceivedSignal | undefined {
    const { signals } = this.#context;
    const name = names.find((each) => signals[each] !== undefined);
    return name === undefined ? undefined : { name, value: signals[name] ?? '' };
  }

  async #advance(call: Call, isDue: boolean): Promise<void> {
    const { name, order } = call;
    call.isBusy = true;
    try {
      if ('work' in order) await this.#journal.record(await this.#try(call, order));
      else if (isDue)
        await this.#journal.record({ name, signals: order.signals, value: this.#signalOf(order.signals) });
      else await this.#journal.record({ name, ...order });
    } catch (error) {
      this.#stop ??= { error };
    }
    call.isBusy = false;
    this.#schedule();
  }

  async #try(call: Call, order: StepOrder): Promise<JournalEntry> {
    const { name } = call;
    const key = await this.#journal.beforeStep(name, this.#seen.slice(0, call.seen));
    const work = (signal: AbortSignal): unknown =>
      order.scope.runInAsyncScope(() => runningStep.run(call, order.work, { key, signal }));
    return tryStep(this.#context, this.abort, { ...order, name, work, tries: this.#journal.find(name)?.tries ?? 0 });
  }
}
