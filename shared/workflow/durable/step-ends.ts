/* The rules by which a try of a step fails, and by which a wait ends. */
import type { Job__Output } from '../../grpc/generated/lts/v1/Job.ts';
import type { RunMessage__Output } from '../../grpc/generated/lts/v1/RunMessage.ts';
import { retryDelay, type RetryLaw } from '../../job/ends/retry-delay.ts';
import { capText } from '../../text/cap-text.ts';
import type { JournalEntry, StepError } from '../journal.ts';

const maxErrorBytes = 1_000;

/** A try of a step that has failed, with the settings of the step. */
export interface FailedTry {
  name: string;
  /** Number of the earlier tries that have failed. */
  tries: number;
  /** The idempotency key, from which the jitter follows. */
  key: string;
  retries?: number | undefined;
  law?: RetryLaw | undefined;
  error: StepError;
  /** The next try that the step asks for: a `retry` by its settings, `none`, a `later` one, or one that is `postponed` and uses no try. */
  wish: 'retry' | 'none' | 'later' | 'postponed';
  /** The delay that the step asks for, if it does. */
  delayMs?: number | undefined;
}

/** Returns the entry of a step after a failed try. It has `until` if the step is tried again. */
export function entryAfterFailure(
  failed: FailedTry,
  job: Pick<Job__Output, 'on_worker_loss' | 'max_retry_times'>,
  now: number,
): JournalEntry {
  const { name, wish, error: given } = failed;
  // A job that runs at most once tries a step again only if the step says so.
  const retries = failed.retries ?? (job.on_worker_loss === 'ON_WORKER_LOSS_FAIL' && !job.max_retry_times ? 0 : 3);
  const error = { message: cut(given.message, maxErrorBytes), ...(given.code !== undefined && { code: given.code }) };
  const tries = failed.tries + (wish === 'postponed' ? 0 : 1);
  if (wish !== 'none' && tries > retries && failed.retries === undefined)
    error.message += ` (try ${tries} was the last; for more, set max_retry_times in the options of step or durable)`;
  if (wish === 'none' || tries > retries) return { name, error: { ...error, ...cutCause(given) }, tries };
  const afterMs = failed.delayMs ?? retryDelay(failed.law, Math.max(tries, 1), failed.key);
  return { name, error, tries, until: now + afterMs, ...(wish === 'later' && { isLater: true }) };
}

function cut(text: string, bytes: number): string {
  return capText(text, bytes).text;
}

function cutCause({ cause }: StepError): Pick<StepError, 'cause'> {
  if (cause === undefined) return {};
  const { name, message, stack } = cause;
  return {
    cause: {
      ...cause,
      name: cut(name, 200),
      message: cut(message, maxErrorBytes),
      stack: cut(stack, 2 * maxErrorBytes),
    },
  };
}

/** A sleep, or a wait for signals or messages. Its `until` counts only the first time. */
export type WaitOrder = Required<Pick<JournalEntry, 'signals' | 'until'>> & Pick<JournalEntry, 'receives'>;

/** The value of a wait that has got a signal, or a message, which has an id. */
export interface WaitValue {
  name: string;
  value: string;
  id?: string;
}

/** The signals and the message that have arrived for a wait. */
export interface Arrivals {
  signalOf(name: string): { value: string; at: number } | undefined;
  /** The oldest unread message with one of its names. */
  message: Pick<RunMessage__Output, 'name' | 'value' | 'message_id' | 'at'> | undefined;
}

/**
 * Returns what ends a wait: the first listed signal, or the oldest message, that came before its deadline.
 *
 * @param deadline 0 means none
 */
export function valueOfWait(
  { signals, receives }: WaitOrder,
  deadline: number,
  arrivals: Arrivals,
): WaitValue | undefined {
  const isInTime = ({ at }: { at: number }): boolean => deadline === 0 || at <= deadline;
  const { message } = arrivals;
  if (receives)
    return message && isInTime(message)
      ? { name: message.name, value: message.value, id: message.message_id }
      : undefined;
  for (const name of signals) {
    const signal = arrivals.signalOf(name);
    if (signal && isInTime(signal)) return { name, value: signal.value };
  }
  return undefined;
}

/** The waits that have taken the signals of a run. */
export class SignalTakers {
  readonly #takers = new Map<string, string>();

  /** Notes an entry that has ended. */
  see({ name, signals, receives, value }: JournalEntry): void {
    if (signals && value && !receives) this.#takers.set((value as WaitValue).name, name);
  }

  /** Returns the error of a wait for a signal that another wait has taken. */
  refusalOf(name: string, { signals, receives }: WaitOrder): string | undefined {
    const taken = receives ? undefined : signals.find((each) => this.#takers.has(each));
    return (
      taken &&
      `${name} waits for the signal ${taken}, which ${this.#takers.get(taken)} has taken; for many of one name, use receive`
    );
  }
}

/** Returns the span of an entry that replaces an earlier one, or else has begun at a time. */
export function spanOf(earlier: JournalEntry | undefined, beganAt: number, now: number): [number, number] {
  const from = earlier?.span?.[0] ?? beganAt;
  return [from, Math.max(now - from, 0)];
}
