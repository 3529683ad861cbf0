/*
 * ORMs find their transaction in the async context. `inCleanContext` drops the stores of AsyncLocalStorage, but
 * cls-hooked, which Sequelize 6 uses, passes its context to every promise and timer that a caller makes. So calls run
 * from a promise that was made before: the first when this module loads, and each further one by its predecessor.
 */
import { inCleanContext } from '../../../shared/clean-context.ts';

const calls: (() => void)[] = [];
let wake: () => void;

function awaitCalls(): void {
  void new Promise<void>((resolve) => (wake = resolve)).then(() => {
    awaitCalls();
    for (const call of calls.splice(0)) inCleanContext(call);
  });
}
inCleanContext(awaitCalls);

/** Calls code of the application outside the async context of the caller, and so outside its transaction. */
export function outsideCaller<Result>(work: () => Result | PromiseLike<Result>): Promise<Result> {
  // A query builder starts only when it is awaited, so that must happen in the clean context too.
  const run = async (): Promise<Result> => await work();
  return new Promise((resolve, reject) => {
    calls.push(() => void run().then(resolve, reject));
    wake();
  });
}
