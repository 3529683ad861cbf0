import { DoNotRetry, Outcome } from '../run/outcome.js';
import type { RunnerContext } from '../run/runner.js';
import { CallWindow } from './call-window.js';

/*
 * A hook that awaits I/O before and after its runner may be a transaction, whose rollback would undo steps that are stored
 * as done. One that only connects, loads or reports is harmless.
 */

interface Hook {
  name: string;
}

/** The hooks that have awaited I/O before the runner, by the signal of the attempt. */
const beganWithIo = new WeakMap<AbortSignal, Hook[]>();

/** Whether a hook has awaited I/O after the runner, the last time that it did before. */
const endedWithIo = new WeakMap<Hook, boolean>();

/** Watches one call of a hook, from its start. */
export class HookIo {
  readonly #hook: Hook;
  readonly #window = new CallWindow();
  #hasWaited = false;

  constructor(hook: Hook) {
    this.#hook = hook;
    this.#window.open();
  }

  next<T>(context: RunnerContext, work: () => Promise<T>): Promise<T> {
    if (this.#window.isOpen) return work();
    this.#hasWaited = true;
    beganWithIo.set(context.signal, [...(beganWithIo.get(context.signal) ?? []), this.#hook]);
    return work().finally(() => this.#window.open());
  }

  /** To be called if the hook returns. After an error, a harmless one may report it. */
  returned(): void {
    if (this.#hasWaited) endedWithIo.set(this.#hook, !this.#window.isOpen);
  }
}

/** Throws if a hook may be a transaction. Returns the end of an empty attempt if only that can show it. */
export function checkHooks({ signal }: RunnerContext): Outcome | undefined {
  const hooks = beganWithIo.get(signal) ?? [];
  const enclosing = hooks.find((hook) => endedWithIo.get(hook));
  if (enclosing !== undefined)
    throw new DoNotRetry(
      `the hook ${enclosing.name || 'in around'} awaits I/O before and after the runner, like a transaction whose rollback would undo stored steps; leave durable runners out of it, and do that inside each step`,
    );
  return hooks.every((hook) => endedWithIo.has(hook)) ? undefined : Outcome.sleep(0, 'checks its hooks');
}
