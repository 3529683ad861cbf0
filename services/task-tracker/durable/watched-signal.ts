import { subscribersOf, watchReads, watchSubscribing } from '../run/watch-abort.js';

/** Name of the step that uses a signal. Undefined for code outside of steps. */
type User = string | undefined;

/** A copy of an attempt's signal that knows which steps may have seen its abort. */
export class WatchedSignal {
  readonly signal: AbortSignal;
  readonly #controller = new AbortController();
  readonly #source: AbortSignal;
  readonly #currentUser: () => User;
  readonly #seenBy = new Set<User>();
  /** The user of each subscriber, except those that the last user has added. */
  #users = new Map<unknown, User>();
  #lastUser: User;

  constructor(source: AbortSignal, currentUser: () => User) {
    [this.signal, this.#source, this.#currentUser] = [this.#controller.signal, source, currentUser];
    source.addEventListener('abort', this.#abort);
    watchSubscribing(this.signal, () => {
      if (currentUser() !== this.#lastUser) this.#changeUser();
    });
  }

  /** Code outside of steps counts for each of them, because it may pass the abort on in a flag or another signal. */
  isSeenBy(step: string): boolean {
    return this.#seenBy.has(step) || this.#seenBy.has(undefined);
  }

  /** Aborts only this copy. */
  cancel(reason: Error): void {
    this.#controller.abort(reason);
  }

  close(): void {
    this.#source.removeEventListener('abort', this.#abort);
  }

  #changeUser(): void {
    const userOf = (each: unknown): User => (this.#users.has(each) ? this.#users.get(each) : this.#lastUser);
    this.#users = new Map(subscribersOf(this.signal).map((each) => [each, userOf(each)]));
    this.#lastUser = this.#currentUser();
  }

  readonly #abort = (): void => {
    this.#changeUser();
    for (const user of this.#users.values()) this.#seenBy.add(user);
    this.#controller.abort(this.#source.reason);
    // One step may read a signal that another has combined from this one.
    const combined = [...this.#users.keys()].map((each) => (each as Partial<WeakRef<object>>).deref?.());
    for (const each of [this.signal, ...combined])
      if (each instanceof AbortSignal) watchReads(each, () => this.#seenBy.add(this.#currentUser()));
  };
}
