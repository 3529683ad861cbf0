import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import { StoreFailure } from '../store-failure.ts';
import type { CallMessage, ThreadMessage, ThreadPort } from './store-thread.ts';

/** Answers a call with the result of the work, or with its failure. */
export function answer(
  port: ThreadPort,
  call: number,
  work: () => unknown,
  transferOf: (value: unknown) => ArrayBuffer[] = () => [],
): void {
  let message: ThreadMessage<never>;
  let transfer: ArrayBuffer[] = [];
  try {
    const value = work();
    message = { call, value };
    transfer = transferOf(value);
  } catch (error) {
    message = { call, failure: failureOf(error) };
  }
  port.postMessage(message, transfer);
}

/** Converts an error to a message. An error that is no StoreFailure is a bug in LTS, and its outcome is unknown. */
export function failureOf(error: unknown): { reason: StoreFailure['reason']; message: string; rolledBack: boolean } {
  if (error instanceof StoreFailure)
    return { reason: error.reason, message: error.message, rolledBack: error.rolledBack };
  return { reason: 'STORE_FAILED', message: messageOf(error), rolledBack: false };
}

/** Returns the function that a call names. */
export function servedBy(
  served: Record<string, (...args: never[]) => unknown>,
  { name, args }: CallMessage,
): () => unknown {
  const work = served[name];
  if (work === undefined) throw new Error(`the store's thread serves no ${name}`);
  return () => work(...(args as never[]));
}
