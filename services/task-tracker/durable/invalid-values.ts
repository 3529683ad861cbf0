/*
 * Names and durations often come from data, so a durable run may meet an invalid one after it has done work. The call then
 * becomes a failed step: the runner's `catch` can compensate, and each replay takes the same way.
 */
import { AsyncResource } from 'node:async_hooks';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { InvalidName } from '../../../shared/job/names/name-rule.ts';
import { durationFields } from '../../../shared/job/new-fields.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { Order } from './call.ts';
import type { DurableAttempt } from './durable-attempt.ts';

/** The error for the end of a sleep, or the timeout of a wait, that is no time and no duration. */
export class InvalidTime extends Error {}

const durationOption = new RegExp(String.raw`\.(?:${durationFields.join('|')})(?:\[\d+\])?$`);

function isInvalidValue(error: unknown): error is Error {
  if (error instanceof InvalidName || error instanceof InvalidTime) return true;
  return error instanceof LtsError && durationOption.test(error.field ?? '');
}

function failingOrder({ message }: Error): Order {
  const work = (): never => {
    throw Object.assign(new DoNotRetry(message), { code: 'INVALID_ARGUMENT' });
  };
  return { work, scope: new AsyncResource('lts.step') };
}

/** Turns the invalid names and durations of one attempt into failed steps. Other errors pass. */
export class InvalidValues {
  readonly #attempt: DurableAttempt;
  #invalidNames = 0;

  constructor(attempt: DurableAttempt) {
    this.#attempt = attempt;
  }

  /** Makes a call under a valid name. */
  call(name: string, orderOf: () => Order): Promise<unknown> {
    return this.#attempt.call(name, () => {
      try {
        return orderOf();
      } catch (error) {
        if (!isInvalidValue(error)) throw error;
        // A wait that has begun goes on, although a replay may compute a duration that is negative by now.
        const { signals, until = 0, receives } = this.#attempt.storedEntry(name) ?? {};
        return signals ? { signals, until, ...(receives && { receives }) } : failingOrder(error);
      }
    });
  }

  /** Takes the error of a step, batch or part that has no valid name, and so none under which it could be stored. */
  readonly reject = (error: unknown): Promise<never> => {
    if (!(error instanceof InvalidName) || this.#attempt.isInStep) throw error;
    return this.#attempt.call(`(invalid name ${++this.#invalidNames})`, () => failingOrder(error)) as Promise<never>;
  };
}
