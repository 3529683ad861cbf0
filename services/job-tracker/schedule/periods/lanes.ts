/** A concurrency limit for similar reads, so that thousands of them leave room for those of other callers. */
export class Lanes {
  readonly #lanes: Promise<unknown>[];

  constructor(count: number) {
    this.#lanes = Array.from({ length: count }, () => Promise.resolve());
  }

  run<T>(read: () => Promise<T>): Promise<T> {
    const done = (this.#lanes.shift() as Promise<unknown>).then(read);
    this.#lanes.push(done.catch(() => undefined));
    return done;
  }
}
