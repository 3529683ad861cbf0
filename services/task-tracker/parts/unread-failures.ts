import { inspect } from 'node:util';
import { unreadPartsText } from '../../../shared/workflow/unread-parts.ts';
import type { EndedParts } from '../run/runner.ts';

/** Printing it, or storing it as JSON, reads nothing. It is no plain object, because the worker reads those in a result. */
class Summary implements EndedParts {
  declare readonly failed: number;
  readonly results: EndedParts['results'];
  readonly #failed: number;

  constructor({ failed, results }: EndedParts, onRead: () => void) {
    this.#failed = failed;
    this.results = () => (onRead(), results());
    // As a member of its own, it survives a spread.
    Object.defineProperty(this, 'failed', { enumerable: true, get: () => (onRead(), failed) });
  }

  toJSON(): { failed: number } {
    return { failed: this.#failed };
  }

  [inspect.custom](): unknown {
    return this.toJSON();
  }
}

/** Counts the failed parts that the code has got in a summary, and those that it has read. */
export class UnreadFailures {
  readonly #batches = new Map<string, { failed: number; read: number }>();
  readonly #onRead: ((batch: string) => void) | undefined;

  /** @param onRead called when the code has read all failures of a batch */
  constructor(onRead?: (batch: string) => void) {
    this.#onRead = onRead;
  }

  /** Returns the summary for the code. */
  watch(batch: string, { failed, results }: EndedParts): EndedParts {
    const counts = this.#batches.get(batch) ?? { failed, read: 0 };
    counts.failed = Math.max(counts.failed, failed);
    if (failed > 0) this.#batches.set(batch, counts);
    const read = (): void => {
      if (counts.read >= failed) return;
      counts.read = failed;
      if (!this.has(batch)) this.#onRead?.(batch);
    };
    return new Summary({ failed, results }, read);
  }

  /** Whether no batch has had a failed part. */
  get isEmpty(): boolean {
    return this.#batches.size === 0;
  }

  has(batch: string): boolean {
    const { failed = 0, read = 0 } = this.#batches.get(batch) ?? {};
    return failed > read;
  }

  /** The error for the first batch with unread failures. */
  get error(): string | undefined {
    for (const [batch, { failed }] of this.#batches) if (this.has(batch)) return unreadPartsText(batch, failed);
    return undefined;
  }
}
