import { unknownOptions } from '../../../shared/config/unknown-options.ts';
import { LtsError, messageOf } from '../../../shared/errors/lts-error.ts';
import { withDeadline } from '../../../shared/time/deadline.ts';
import { originKey } from '../typed/idle-runners.ts';
import { completed } from './lazy-result.ts';
import { reportingErrors } from './report-errors.ts';
import type { EndedParts, Runner, RunnerContext, Runners, RunnerWithOptions } from './runner.ts';

/**
 * Code around a runner. It calls `next` at most once. What it returns or throws is the outcome; if it returns nothing,
 * that of the runner stays.
 */
export type AroundHook = (context: RunnerContext, next: () => Promise<unknown>) => unknown;

/** A try of a durable step that has failed. */
export interface FailedTry {
  /** Name of the step. */
  readonly step: string;
  /** Number of the try, from 1. */
  readonly tries: number;
  /** Whether no further try follows, so that the step fails. */
  readonly isLast: boolean;
}

/** Sees what a step has thrown. It is not awaited, and cannot change the outcome. */
export type StepErrorHook = (error: unknown, failed: FailedTry, context: RunnerContext) => unknown;

/** The hooks of some runners. */
export interface Hooks {
  /** Code around each attempt, and around `before` and `after` of shards. The first one is outermost. */
  around?: readonly AroundHook[] | undefined;
  /** Called with the error of each attempt that fails or times out, but not for a sleep, a `RetryLater` with a retry left, a cancel or a shutdown. It is not awaited. */
  onError?: ((error: unknown, context: RunnerContext) => unknown) | undefined;
  /** Called for each failed try of a durable step, also for a timeout. `around` sees only the end of an attempt. */
  onStepError?: StepErrorHook | undefined;
  /** Has no effect: durable runners run inside any hook. */
  allowDurable?: boolean | undefined;
  /** Runs before the worker takes its first job, and once in each thread of `thread: true`. Its error ends the start. */
  start?: (() => unknown) | undefined;
  /** Runs after the last attempt, for at most 10 s, if `start` has succeeded. A killed process or thread omits it. */
  stop?: (() => unknown) | undefined;
}

export const stopHookTimeoutMs = 10_000;

/**
 * Description of the symbols under which runners carry their `start` and `stop`. Any name could be a job type. Each call
 * of `withHooks` makes a symbol of its own, so that spreading several tables into one keeps the hooks of all.
 */
const lifecycleName = 'light-task-scheduler.lifecycle';

/** The `onStepError` hooks of each attempt, by its job. */
const stepErrorHooks = new WeakMap<object, readonly StepErrorHook[]>();

/** Starts the hooks for one more worker, and resolves with the function that stops them after the last one. */
type Lifecycle = () => Promise<() => Promise<void>>;

/** Returns the same runners with hooks. Scripts, calls and workflows are not wrapped. Throws CONFIG_INVALID. */
export function withHooks(runners: Runner, hooks: Hooks): Runner;
export function withHooks(runners: Exclude<Runners, Runner>, hooks: Hooks): Exclude<Runners, Runner>;
export function withHooks(runners: Runners, hooks: Hooks): Runners;
export function withHooks(runners: Runners, hooks: Hooks): Runners {
  const { around: given = [], onError, onStepError, start, stop } = hooks;
  const problems = unknownOptions(hooks, ['around', 'onError', 'onStepError', 'allowDurable', 'start', 'stop']);
  if (
    !Array.isArray(given) ||
    [...given, onError, onStepError, start, stop].some((each) => !['function', 'undefined'].includes(typeof each))
  )
    problems.push('give a list of functions as around, and functions as onError, onStepError, start and stop');
  if (problems.length > 0) throw new LtsError('CONFIG_INVALID', `hooks: ${problems.join('; ')}`);
  const around: readonly AroundHook[] = onError ? [reportingErrors(onError), ...given] : given;
  const wrap = <More extends [] | [EndedParts]>(run: (context: RunnerContext, ...more: More) => unknown): typeof run =>
    // The check of the runners names an entry that is no function.
    (around.length === 0 && !onStepError) || typeof run !== 'function'
      ? run
      : Object.assign<typeof run, object>(
          (context, ...more) => {
            if (onStepError) stepErrorHooks.set(context.job, [...(stepErrorHooks.get(context.job) ?? []), onStepError]);
            return callThrough(around, context, () => run(context, ...more));
          },
          { [originKey]: Reflect.get(run, originKey) as unknown },
        );
  const wrapEntry = (entry: Runner | RunnerWithOptions): Runner | RunnerWithOptions => {
    if (typeof entry !== 'object' || entry === null) return wrap(entry);
    const { run, before, after } = entry;
    return { ...entry, run: wrap(run), ...(before && { before: wrap(before) }), ...(after && { after: wrap(after) }) };
  };
  const wrapped: Runners =
    typeof runners === 'function'
      ? wrap(runners).bind(undefined)
      : Object.fromEntries(Object.entries(runners).map(([type, entry]) => [type, wrapEntry(entry)]));
  return Object.assign(
    wrapped,
    { [Symbol(lifecycleName)]: lifecycleOf(hooks) },
    Object.fromEntries(lifecyclesIn(runners)),
  );
}

/** Calls the hooks around some work. An attempt ends only after its work, also if a hook does not wait for it. */
async function callThrough(
  hooks: readonly AroundHook[],
  context: RunnerContext,
  work: () => unknown,
): Promise<unknown> {
  const [hook, ...inner] = hooks;
  if (hook === undefined) return completed(work());
  let running: Promise<unknown> | undefined;
  let isLate = false;
  const next = (): Promise<unknown> => {
    if (isLate) throw new Error('a hook has called next after its own end');
    if (running !== undefined) throw new Error('a hook has called next twice, which would run the job twice');
    running = callThrough(inner, context, work);
    running.catch(() => undefined);
    return running;
  };
  let returned: unknown;
  try {
    returned = await hook(context, next);
  } finally {
    isLate = true;
    await running?.catch(() => undefined);
  }
  if (returned !== undefined) return returned;
  // A hook that forgets to call `next` or to pass on its outcome must not make a success.
  if (running === undefined) throw new Error('a hook has neither called next nor returned a result');
  return running;
}

/** Passes a failed try to the hooks of its attempt. An error of a hook goes to the log of the run. */
export function reportStepError(error: unknown, failed: FailedTry, context: RunnerContext): void {
  for (const hook of new Set(stepErrorHooks.get(context.job)))
    new Promise((resolve) => resolve(hook(error, failed, context))).catch((thrown: unknown) =>
      context.log.warn(`the hook onStepError has failed: ${messageOf(thrown)}`),
    );
}

function lifecycleOf({ start, stop }: Hooks): Lifecycle {
  let users = 0;
  /** The last start or stop. Each waits for the one before. */
  let last: Promise<unknown> = Promise.resolve();
  return async () => {
    if (users++ === 0) last = last.catch(() => undefined).then(() => start?.());
    await last.catch((error: unknown) => {
      users--;
      throw error;
    });
    return async () => {
      if (--users === 0) await (last = withDeadline(Promise.resolve().then(stop), stopHookTimeoutMs, 'the stop hook'));
    };
  };
}

function lifecyclesIn(runners: Runners): [symbol, Lifecycle][] {
  const own = Object.getOwnPropertySymbols(runners).filter(({ description }) => description === lifecycleName);
  return own.map((symbol) => [symbol, Reflect.get(runners, symbol) as Lifecycle]);
}

/**
 * Runs the `start` hooks of some runners, outer ones first. Resolves with a function that runs their `stop` hooks in
 * reverse order, and never rejects. If a start fails, those before it are stopped.
 */
export async function startHooks(
  runners: Runners,
  onStopError: (error: unknown) => void,
): Promise<() => Promise<void>> {
  const stops: (() => Promise<void>)[] = [];
  const stopAll = async (): Promise<void> => {
    for (let stop = stops.pop(); stop !== undefined; stop = stops.pop()) await stop().catch(onStopError);
  };
  try {
    for (const [, lifecycle] of lifecyclesIn(runners)) stops.push(await lifecycle());
  } catch (error) {
    await stopAll();
    throw error;
  }
  return stopAll;
}
