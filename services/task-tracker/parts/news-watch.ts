import type { EndedStep__Output } from '../../../shared/grpc/generated/lts/v1/EndedStep.ts';
import type { OwnerCalls } from './owner-calls.ts';

/** Pauses between polls, in milliseconds. Polling is only the fallback for missed reports. */
const firstPauseMs = 1_000;
const maxPollPauseMs = 60_000;

/** Lets one run sleep until the tracker reports on its steps or parts. */
export class NewsWatch {
  readonly close: () => void;
  readonly #clock: OwnerCalls['clock'];
  readonly #signal: AbortSignal;
  #hasNews = false;
  #wake: () => void = () => undefined;
  #pauseMs = firstPauseMs;

  /** @param onNews called with each report, before the run wakes */
  constructor(
    { news, clock }: Pick<OwnerCalls, 'news' | 'clock'>,
    { instanceId, signal }: { instanceId: string; signal: AbortSignal },
    onNews: (step: EndedStep__Output | undefined) => void = () => undefined,
  ) {
    this.#clock = clock;
    this.#signal = signal;
    this.close = news.listen(instanceId, (step) => {
      onNews(step);
      this.wake();
    });
  }

  /** Ends the current or the next wait, as a report does. */
  wake(): void {
    this.#hasNews = true;
    this.#wake();
  }

  /**
   * Waits for a report that has come since the last call. Resolves with false when it is time to poll instead; these pauses
   * grow. Rejects with the reason of the signal.
   */
  async next(maxPauseMs: number = maxPollPauseMs, minPauseMs = 0): Promise<boolean> {
    const signal = this.#signal;
    if (!this.#hasNews && !signal.aborted)
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          timer.cancel();
          signal.removeEventListener('abort', wake);
          resolve();
        };
        const timer = this.#clock.after(Math.max(Math.min(this.#pauseMs, maxPauseMs), minPauseMs), wake);
        signal.addEventListener('abort', wake);
        this.#wake = wake;
      });
    signal.throwIfAborted();
    const hasNews = this.#hasNews;
    this.#hasNews = false;
    this.#pauseMs = hasNews ? firstPauseMs : Math.min(this.#pauseMs * 2, maxPollPauseMs);
    return hasNews;
  }
}
