import { isTruncated, truncationOf } from '../../../shared/text/truncated.js';
import type { PartResult } from '../run/runner.js';

/** Notices a runner that uses the truncated result of a part as if it were whole. */
export class TruncatedReads {
  #read: PartResult | undefined;
  #isAware = false;

  /** Returns an error if the runner has read such a result, unless it has checked `truncated` or passes the mark on. */
  errorOf(ownResult: string): string | undefined {
    if (this.#read === undefined || this.#isAware || isTruncated(ownResult)) return undefined;
    const { name, result } = this.#read;
    return `the result of part ${name} ${truncationOf(result)}; store large data elsewhere, or check its member truncated`;
  }

  watched(part: PartResult): PartResult {
    if (!part.truncated || !part.succeeded) return part;
    return Object.defineProperties(
      { ...part },
      {
        result: { get: (): string => (this.#read = part).result },
        truncated: { get: (): boolean => (this.#isAware = true) },
      },
    );
  }
}
