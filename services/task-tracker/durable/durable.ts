import { AsyncResource } from 'node:async_hooks';
import { listOf, message, milliseconds, refuse, whole } from '../../../shared/job/field-checks.js';
import { maxSignals, signalNameCheck } from '../../../shared/job/run-state.js';
import { delayMsOf } from '../../../shared/job/library/shorthands.js';
import { type Clock, systemClock } from '../../../shared/time/clock.js';
import { durableNameCheck } from '../../../shared/workflow/workflow-fields.js';
import { requireEarlierRuns } from '../parts/find-instance.js';
import type { DecodedJob } from '../run/decoded-job.js';
import type { JobContext } from '../run/job-context.js';
import { completed } from '../run/lazy-result.js';
import { DoNotRetry, type Outcome } from '../run/outcome.js';
import type { RunnerContext } from '../run/runner.js';
import { DurableAttempt, type Order } from './durable-attempt.js';
import { DurableParts, keepSeenFailures } from './durable-parts.js';
import type { DurableContext, StepContext, StepOptions } from './types.js';
import { durableBatches } from './durable-batches.js';

const optionsCheck = message({
  retries: whole(0, 1_000, ''),
  delay: milliseconds,
  signal: (value, field) => (value instanceof AbortSignal ? value : refuse(field, value, 'give an AbortSignal')),
});
const signalsCheck = listOf(signalNameCheck(false), maxSignals);

/** The durable call of each attempt, by its signal. A second one would take the steps of the first for its own. */
const attempts = new WeakMap<AbortSignal, DurableAttempt>();

/**
 * Makes a runner whose steps, sleeps and waits are stored. After a sleep, a deployment or a crash the function runs again
 * from the top, and gets the stored results. So effects, time and chance belong inside steps. The context is the last
 * argument, which also fits `runner` and `onFailure` of a job type.
 */
export function durable<Result, Leading extends unknown[] = []>(
  body: (...args: [...Leading, DurableContext]) => Result,
): (...args: [...Leading, RunnerContext]) => Promise<Awaited<Result> | Outcome> {
  return async (...args): Promise<Awaited<Result> | Outcome> => {
    const at = args.findLastIndex((each) => typeof (each as Partial<RunnerContext> | undefined)?.save === 'function');
    const context = args[at] as RunnerContext & { clock?: Clock };
    const first = attempts.get(context.signal);
    if (first !== undefined) {
      const error = new DoNotRetry(
        'a run can call only one durable function, once; loop inside it, or add a part for each item',
      );
      first.fail(error);
      throw error;
    }
    const attempt = new DurableAttempt(context, context.clock ?? systemClock);
    attempts.set(context.signal, attempt);
    const { fields } = context.job as Partial<DecodedJob>;
    // The steps of a run with parts are copied only when its retry begins.
    if (fields?.repeats && context.checkpoint === undefined && (context as JobContext).hasCalls)
      await requireEarlierRuns(context as JobContext, fields);
    const given = args.with(at, contextOf(context, attempt)) as [...Leading, DurableContext];
    const result = await attempt.run(async () => completed(body(...given)));
    keepSeenFailures(context as JobContext, attempt.entries);
    return result as Awaited<Result>;
  };
}

/** A job that runs at most once tries a step again only if the step says so. */
function defaultRetries({ job }: RunnerContext): number {
  const { on_worker_loss: onLoss, max_retry_times: retries } = (job as DecodedJob).fields;
  return onLoss === 'ON_WORKER_LOSS_FAIL' && retries === 0 ? 0 : 3;
}

function contextOf(context: RunnerContext, attempt: DurableAttempt): DurableContext {
  const call = (name: string, orderOf: () => Order): Promise<unknown> =>
    attempt.call(name, () => (durableNameCheck(name, 'the name of a step'), orderOf()));
  const timeOf = (when: unknown, field: string): number => {
    if (when instanceof Date && when.getTime() > 0) return when.getTime();
    return context.now() + delayMsOf(when, field);
  };
  const own: Record<PropertyKey, unknown> = {
    signal: attempt.abort.signal,
    step: (name: string, work: (step: StepContext) => unknown, options: unknown = {}) =>
      call(name, () => {
        if (typeof work !== 'function') refuse(`the work of step ${name}`, work, 'give a function');
        const given = optionsCheck(options, `the options of ${name}`) as StepOptions;
        const { retries = defaultRetries(context), delay = 30_000, signal } = given;
        return { work, retries, delayMs: Number(delay), signal, scope: new AsyncResource('lts.step') };
      }),
    sleep: (name: string, until: unknown) =>
      call(name, () => ({ signals: [], until: timeOf(until, `the end of ${name}`) })),
    waitFor: (name: string, names: unknown, timeout?: unknown) =>
      call(name, () => ({
        signals: signalsCheck(names, `the signals of ${name}`) as string[],
        until: timeout === undefined ? 0 : timeOf(timeout, `the timeout of ${name}`),
      })),
    restKey: (delay: number) => (attempt.isInStep ? context.restKey(delay) : attempt.hold(context.restKey(delay))),
    save: () =>
      call('save', () =>
        refuse('save', 'called', 'a durable run keeps its steps in the checkpoint; return the value from a step'),
      ),
  };
  const { addParts, waitForParts } = new DurableParts(
    context as JobContext,
    attempt,
    own['step'] as DurableContext['step'],
  );
  const runParts = durableBatches(context as JobContext, attempt, own['step'] as DurableContext['step']);
  Object.assign(own, { addParts, waitForParts, runParts });
  const get = (target: RunnerContext, name: PropertyKey): unknown =>
    Reflect.get(Object.hasOwn(own, name) ? own : target, name);
  return new Proxy(context, { get }) as unknown as DurableContext;
}
