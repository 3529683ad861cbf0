import { SignalTakers, spanOf, valueOfWait, type WaitOrder } from '../../../shared/workflow/durable/step-ends.ts';
import type { JournalEntry, StepError } from '../../../shared/workflow/journal.ts';
import type { JobContext } from '../run/job-context.ts';
import { Inbox } from './inbox.ts';
import type { JournalWriter } from './journal-writer.ts';

export interface WaitCall {
  name: string;
  order: WaitOrder;
}

function messageNames(calls: readonly WaitCall[]): string[] {
  return [...new Set(calls.flatMap(({ order }) => (order.receives ? order.signals : [])))];
}

/** Decides when and how the waits of one attempt end. */
export class Waits {
  /** Time up to which the open waits can be decided. A signal that comes during an attempt is seen only by the next. */
  knownUntil = Infinity;
  readonly #beganAt: number;
  /** Whether an awaited signal has come that only the next attempt gets. */
  hasNewSignal = false;
  readonly #context: JobContext;
  readonly #journal: JournalWriter;
  readonly #inbox: Inbox;
  readonly #takers = new SignalTakers();

  constructor(context: JobContext, journal: JournalWriter) {
    [this.#context, this.#journal, this.#inbox, this.#beganAt] = [context, journal, new Inbox(context), context.now()];
  }

  /** Notes an entry that the runner gets. */
  see(entry: JournalEntry): void {
    this.#takers.see(entry);
  }

  check(name: string, order: WaitOrder): void {
    const refusal = this.#takers.refusalOf(name, order);
    if (refusal) throw new Error(refusal);
  }

  /** Reads the messages without which these waits cannot be decided. Undefined if all are known. */
  load(calls: readonly WaitCall[]): Promise<void> | undefined {
    const [names, { readAt }, now] = [messageNames(calls), this.#inbox, this.#context.now()];
    const awaitsSignal = calls.some(({ order }) => !order.receives && order.signals.length > 0);
    this.knownUntil = awaitsSignal ? this.#beganAt : names.length > 0 ? readAt : Infinity;
    if (names.length === 0) {
      this.expire();
      return undefined;
    }
    const hasPassed = calls
      .map(({ name, order }) => this.#deadline(name, order))
      .some((at) => at > readAt && at <= now);
    return hasPassed || !this.#inbox.knows(names) ? this.#inbox.load(names) : undefined;
  }

  /** Lets the next `load` look for new messages. */
  expire(): void {
    this.#inbox.expire();
  }

  /** Asks the tracker whether one of these waits is over. */
  async hasNews(waits: readonly WaitCall[]): Promise<boolean> {
    const names = messageNames(waits);
    const awaited = waits.flatMap(({ order }) => (order.receives ? [] : order.signals));
    if (names.length > 0) await this.#inbox.load(names);
    if (awaited.length > 0) {
      const { calls, signal, instanceId, job } = this.#context;
      const { instance } = await calls.call(signal, 'AdminService/GetInstance', {
        instance_id: instanceId,
        node_group: job.nodeGroup,
      });
      this.hasNewSignal ||= awaited.some((name) => Object.hasOwn(instance?.run_state?.signals ?? {}, name));
    }
    return this.hasNewSignal || this.#inbox.first(names) !== undefined;
  }

  dueAt(name: string, order: WaitOrder): number {
    const arrivals = order.receives
      ? [this.#messageArrival(order)]
      : order.signals.map((each) => this.#signalArrival(each));
    return Math.min(this.#deadline(name, order) || Infinity, ...arrivals);
  }

  begin(name: string, order: WaitOrder): Promise<void> {
    return this.#journal.record({ name, ...order, span: this.#span(name) });
  }

  /**
   * Ends a wait that is due: with the first listed signal, or the oldest message, that came before its deadline.
   *
   * @param failures those that the runner had seen at its call
   * @param book returns an error if the run has no room for a value
   */
  end(
    name: string,
    order: WaitOrder,
    failures: readonly JournalEntry[],
    book: (value: unknown) => StepError | undefined,
  ): Promise<void> {
    const { until: _until, ...entry } = { name, ...order, span: this.#span(name) };
    const message = order.receives && this.#inbox.first(order.signals);
    const value = valueOfWait(order, this.#deadline(name, order), {
      signalOf: (signal) => {
        const text = this.#context.signals[signal];
        return text === undefined ? undefined : { value: text, at: this.#signalArrival(signal) };
      },
      message,
    });
    if (!value || !message) return this.#journal.record({ ...entry, ...(value && { value }) });
    const error = book(value);
    if (error) return this.#journal.record({ ...entry, error });
    this.#inbox.take(message);
    // A retry that waited again in place of an earlier timeout might never reach this message.
    this.#journal.follow(
      failures.filter(({ signals }) => signals),
      name,
    );
    return this.#journal.record({ ...entry, value }, { name: value.name, message_id: message.message_id });
  }

  #span(name: string): [number, number] {
    return spanOf(this.#journal.find(name), this.#context.now(), this.#context.now());
  }

  #deadline(name: string, order: WaitOrder): number {
    return this.#journal.find(name)?.until ?? order.until;
  }

  #signalArrival(signal: string): number {
    if (this.#context.signals[signal] === undefined) return Infinity;
    return Math.min((this.#context as Partial<JobContext>).arrivalOf?.(signal) ?? 0, this.#beganAt);
  }

  #messageArrival({ signals }: WaitOrder): number {
    const message = this.#inbox.first(signals);
    // The fraction keeps the order within a millisecond.
    return message ? Math.min(message.at, this.knownUntil) - 1 + message.position / 1_000 : Infinity;
  }
}
