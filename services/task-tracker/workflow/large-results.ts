import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { isLarge, previewOf } from '../../../shared/text/result-size.ts';
import { withWholeResult } from '../parts/find-instance.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';

type Reader = { calls: OwnerCalls; signal: AbortSignal };

/** The results of a workflow's steps of which lists have only a preview. Each is read once. */
export class LargeResults {
  readonly #byRunId = new Map<string, string>();
  readonly #reader: Reader;
  #bytesLeft: number;

  /** @param maxBytes size from which only previews are kept, because no step can get these results together */
  constructor(reader: Reader, maxBytes: number) {
    this.#reader = reader;
    this.#bytesLeft = maxBytes;
  }

  /** Takes the whole message of a step. Returns what is kept of it. */
  keep({ instance_id: id, message }: Pick<Instance__Output, 'instance_id' | 'message'>): string {
    if (!isLarge(message)) return message;
    return this.#byRunId.getOrInsertComputed(id, () => {
      this.#bytesLeft -= Buffer.byteLength(message);
      return this.#bytesLeft < 0 ? previewOf(message) : message;
    });
  }

  /** Returns listed steps with their whole results. */
  async complete(listed: readonly Instance__Output[]): Promise<Instance__Output[]> {
    const { calls, signal } = this.#reader;
    const steps: Instance__Output[] = [];
    for (const step of listed) {
      const known = this.#byRunId.get(step.instance_id);
      const isSettled = known !== undefined || !step.truncated || this.#bytesLeft < 0;
      const message = isSettled ? (known ?? step.message) : this.keep(await withWholeResult(calls, signal, step));
      steps.push({ ...step, message });
    }
    return steps;
  }
}
