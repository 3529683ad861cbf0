/** A promise for a one-time event. Its rejection never counts as unhandled. */
export class OneTimeEvent {
  readonly promise: Promise<void>;
  #resolve: () => void = () => undefined;
  #reject: (error: Error) => void = () => undefined;

  constructor() {
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    this.promise.catch(() => undefined);
  }

  resolve(): void {
    this.#resolve();
  }

  /** Rejects the promise, because the event can no longer happen. No effect if it has happened. */
  reject(error: Error): void {
    this.#reject(error);
  }
}
