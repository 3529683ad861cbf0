import { isTruncatedResult, truncationOf } from '../../../shared/text/truncated.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { PartResult } from '../run/runner.ts';

/** Makes a truncated result throw when it is read, since work on a part of a list would succeed. */
export function guardedResult(part: PartResult): PartResult {
  const { name, succeeded, result } = part;
  if (!succeeded || !isTruncatedResult(result)) return part;
  const get = (): never => {
    throw new DoNotRetry(`the result of part ${name} ${truncationOf(result)}; store large data elsewhere`);
  };
  return Object.defineProperty(part, 'result', { get });
}
