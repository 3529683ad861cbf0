import type { LtsError } from '../../shared/errors/lts-error.ts';
import { eventually } from './eventually.ts';

/**
 * Returns the error of a call with a short timeout, or undefined if the call succeeds. A call that times out is
 * repeated, because on a busy machine the timeout can come before the refusal.
 */
export async function refusalOf(call: () => Promise<unknown>): Promise<LtsError | undefined> {
  let refusal: LtsError | undefined;
  const isAnswered = async (): Promise<boolean> => {
    refusal = await call().then(
      () => undefined,
      (error: LtsError) => error,
    );
    return refusal?.reason !== 'DEADLINE_PASSED';
  };
  await eventually(isAnswered, { what: 'a call ends before its timeout' });
  return refusal;
}
