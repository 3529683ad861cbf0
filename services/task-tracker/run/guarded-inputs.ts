import { isTruncatedResult, truncationOf } from '../../../shared/text/truncated.ts';
import { DoNotRetry } from './outcome.ts';

type Inputs = Readonly<Record<string, string>>;

/**
 * Returns inputs that throw when a truncated result is read, since work on a part of a list would succeed. They can still be
 * logged or serialized as a whole.
 *
 * @param isAccepted whether the runner has asked which ones are truncated
 */
export function guardedInputs(inputs: Inputs, isAccepted: () => boolean): Inputs {
  if (!Object.values(inputs).some(isTruncatedResult)) return inputs;
  const get = (_: Inputs, name: string): unknown => {
    const text = inputs[name];
    if (typeof text !== 'string') return name === 'toJSON' ? (): Inputs => inputs : text;
    if (!isTruncatedResult(text) || isAccepted()) return text;
    const advice = 'store large data elsewhere, or read truncatedInputs first to accept that';
    throw new DoNotRetry(`the result of step ${name} ${truncationOf(text)}; ${advice}`);
  };
  return isAccepted() ? inputs : new Proxy(inputs, { get });
}
