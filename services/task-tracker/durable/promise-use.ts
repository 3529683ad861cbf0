type Combinator = 'all' | 'race' | 'any';

/** The calls of combinators that have ended, each known by its function `reject`, or for `any` by `resolve`. */
const ended = new WeakSet<object>();

/** What the runner has done with the promise of a call, and with the promises that are chained to it. */
export class PromiseUse {
  /** Whether it was awaited, or has a handler. */
  isAwaited = false;
  /** Whether `Promise.race` or `Promise.any` has got it. */
  isRaced = false;
  readonly #combinators: { name: Combinator; resolve: object; reject: object }[] = [];
  /** Number of the `await` expressions and combinators that have got it. */
  #consumers = 0;
  /** Chained promises without a consumer. Their callbacks may settle another promise, as in `return` of an async function. */
  readonly #chainEnds = new Set<object>();
  readonly #onUse: () => void;

  constructor(onUse: () => void) {
    this.#onUse = onUse;
  }

  /** Whether the runner may be waiting for it: it has a callback, or a consumer that has not ended. */
  get isPending(): boolean {
    const left = this.#combinators.filter(({ resolve, reject }) => ended.has(resolve) || ended.has(reject)).length;
    return left < this.#consumers || this.#chainEnds.size > 0;
  }

  get isCombined(): boolean {
    return this.#combinators.length > 0;
  }

  /** The combinator that was its only consumer, and has ended. */
  get leftBy(): Combinator | undefined {
    const last = this.#combinators.at(-1);
    return last && this.#consumers === 1 && ended.has(last.reject) ? last.name : undefined;
  }

  watch<T>(promise: Promise<T>): Promise<T> {
    const chain = promise.then.bind(promise);
    const watchedChain: typeof chain = (onValue, onError) => {
      const consumers = this.#consumers;
      const name = onValue && onError && combinatorThatCalls(watchedChain);
      if (name && onValue && onError) {
        const end = (): unknown => ended.add(onError);
        this.#combinators.push({ name, resolve: onValue, reject: onError });
        this.isRaced ||= name !== 'all';
        void chain({ race: end, any: (): unknown => ended.add(onValue), all: undefined }[name], end);
      }
      const next = chain(onValue, onError);
      this.#consumers = consumers;
      if (!name) this.#chainEnds.add(next);
      return this.watch(next);
    };
    // `await`, combinators and `then` each read the constructor once.
    const get = (): PromiseConstructor => {
      this.isAwaited = true;
      this.#consumers++;
      this.#chainEnds.delete(promise);
      this.#onUse();
      return Promise;
    };
    void Object.defineProperty(promise, 'constructor', { get });
    // oxlint-disable-next-line unicorn/no-thenable -- it is a promise.
    return Object.defineProperty(promise, 'then', { value: watchedChain });
  }
}

/** Only the stack tells combinators apart, and from an async function that returns the promise. */
function combinatorThatCalls(callee: (...args: never[]) => unknown): Combinator | undefined {
  // oxlint-disable-next-line typescript/unbound-method -- it is only put back.
  const { prepareStackTrace, stackTraceLimit } = Error;
  const trace: { stack?: unknown } = {};
  Error.stackTraceLimit = 1;
  Error.prepareStackTrace = (_, [frame]) => frame?.isAsync() === false && frame.getFunctionName();
  Error.captureStackTrace(trace, callee);
  const name = (['all', 'race', 'any'] as const).find((each) => each === trace.stack);
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return name;
}
