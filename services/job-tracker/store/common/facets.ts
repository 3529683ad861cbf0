/** Builds the facets of a store (`status`, `audit`, …) from the code that does their work, without a list of methods. */

type Method = (...args: never[]) => unknown;

/** The methods of `T`, each returning a promise of its result. */
export type Async<T> = {
  [K in keyof T as T[K] extends Method ? K : never]: T[K] extends (...args: infer A) => infer R
    ? (...args: A) => Promise<Awaited<R>>
    : never;
};

/** The functions of `T` without their first parameter. */
export type Bound<T> = {
  [K in keyof T]: T[K] extends (first: never, ...args: infer A) => infer R ? (...args: A) => R : never;
};

/** Returns the public methods of a class instance, bound to it, so that they can be spread into another object. */
export function methodsOf<T extends object>(instance: T): { [K in keyof T]: T[K] } {
  const names = Object.getOwnPropertyNames(Object.getPrototypeOf(instance)).filter((name) => name !== 'constructor');
  return Object.fromEntries(names.map((name) => [name, (Reflect.get(instance, name) as Method).bind(instance)])) as T;
}

/** Binds the first parameter of each function, such as the connection. */
export function bindAll<F, T extends Record<string, (first: F, ...args: never[]) => unknown>>(
  first: F,
  functions: T,
): Bound<T> {
  const bound = Object.entries(functions).map(([name, run]) => [name, run.bind(undefined, first)]);
  return Object.fromEntries(bound) as Bound<T>;
}

/**
 * Returns an object that passes each method call to `send`, such as to another thread. `T` is the type of the side that
 * serves the calls, so the compiler reports a method that nobody serves. The methods of `own` take precedence.
 */
export function forward<T, Own extends object = object>(
  send: (name: string, args: unknown[]) => Promise<unknown>,
  own?: Own,
): Omit<Async<T>, keyof Own> & Own {
  const methods: Record<string | symbol, unknown> = { ...own };
  return new Proxy(methods, {
    // With a `then`, `await` would take the object for a promise.
    get: (_, name): unknown =>
      typeof name === 'symbol' || name === 'then'
        ? undefined
        : (methods[name] ??= (...args: unknown[]) => send(name, args)),
  }) as Omit<Async<T>, keyof Own> & Own;
}

/** Returns some methods of an object. */
export function pick<T, K extends keyof T>(from: T, ...names: K[]): Pick<T, K> {
  return Object.fromEntries(names.map((name) => [name, from[name]])) as Pick<T, K>;
}
