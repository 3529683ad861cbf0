import { AsyncResource } from 'node:async_hooks';
import { endingOf } from '../run/settle.ts';
import { warnOfUnread } from './inbox.ts';
import { parseInstant } from '../../../shared/schedule/instant.ts';
import { loadJournal } from './journal-calls.ts';
import { type StepPolicy, stepPolicyOf } from './step-options.ts';
import { listOf, refuse } from '../../../shared/job/field-checks.ts';
import { maxSignals, signalNameCheck } from '../../../shared/job/run-state.ts';
import { delayMsOf } from '../../../shared/job/library/shorthands.ts';
import { type Clock, systemClock } from '../../../shared/time/clock.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { InvalidName, nameFault } from '../../../shared/job/names/name-rule.ts';
import { requireEarlierRuns } from '../parts/find-instance.ts';
import { partRunner } from '../parts/one-part.ts';
import type { DecodedJob } from '../run/decoded-job.ts';
import { type JobContext, unwatched } from '../run/job-context.ts';
import { completed } from '../run/lazy-result.ts';
import { DoNotRetry, type Outcome } from '../run/outcome.ts';
import type { RunnerContext, RunnerLog } from '../run/runner.ts';
import type { Order } from './call.ts';
import { DurableAttempt } from './durable-attempt.ts';
import type { DurableContext, StepContext, StepSettings } from './types.ts';
import { InvalidTime, InvalidValues } from './invalid-values.ts';
import { durableBatches } from './durable-batches.ts';
import { momentMs } from '../../../shared/time/given-time.ts';

const signalsCheck = listOf(signalNameCheck(false), maxSignals);

/** The durable call of each attempt, by its signal. A second one would take the steps of the first for its own. */
const attempts = new WeakMap<AbortSignal, Promise<DurableAttempt>>();

/**
 * Makes a runner whose steps, sleeps and waits are stored. After a sleep, a deployment or a crash the function runs again
 * from the top, and gets the stored results. So effects, time and chance belong inside steps. The context is the last
 * argument, which also fits `runner`, `onFailure` and `onCancel` of a job type.
 *
 * @param defaults settings for the steps that have none of their own
 */
export function durable<Result, Leading extends unknown[] = []>(
  body: (...args: [...Leading, DurableContext]) => Result,
  defaults: StepSettings = {},
): (...args: [...Leading, RunnerContext]) => Promise<Awaited<Result> | Outcome> {
  // `map(durable)` passes an index.
  const policy = stepPolicyOf(typeof defaults === 'object' ? defaults : {}, 'the defaults of durable');
  return async (...args): Promise<Awaited<Result> | Outcome> => {
    const at = args.findLastIndex((each) => typeof (each as Partial<RunnerContext> | undefined)?.save === 'function');
    const watched = args[at] as RunnerContext & { clock?: Clock };
    const context = unwatched(watched);
    const first = attempts.get(context.signal);
    if (first !== undefined) {
      const error = new DoNotRetry(
        'a run can call only one durable function, once; loop inside it, or add a part for each item',
      );
      (await first).fail(error);
      throw error;
    }
    const loading = loadJournal(context as JobContext).then(
      (stored) => new DurableAttempt(context as JobContext, context.clock ?? systemClock, stored),
    );
    attempts.set(context.signal, loading);
    const attempt = await loading;
    const { fields } = context.job as Partial<DecodedJob>;
    // The steps of a run with parts are copied only when its retry begins.
    if (fields?.repeats && context.checkpoint === undefined && (context as JobContext).hasCalls)
      await requireEarlierRuns(context as JobContext, fields);
    const given = args.with(at, contextOf(watched, attempt, policy)) as [...Leading, DurableContext];
    const result = await attempt.run(async () => completed(body(...given)));
    if (endingOf(result) === undefined && !fields?.passes_messages && attempt.entries.some(({ receives }) => receives))
      await warnOfUnread(context as JobContext);
    return result as Awaited<Result>;
  };
}

/** Returns a log without the lines that an earlier attempt has written. */
function logOf({ log }: RunnerContext, attempt: DurableAttempt): RunnerLog {
  const writer =
    (level: keyof RunnerLog) =>
    (...args: unknown[]): void => {
      if (!attempt.isReplaying) Reflect.apply(log[level], log, args);
    };
  return { debug: writer('debug'), info: writer('info'), warn: writer('warn'), error: writer('error') };
}

function timeOf({ now }: RunnerContext, when: unknown, field: string): number {
  const exact = momentMs(when) ?? 0;
  if (exact > 0) return exact;
  try {
    if (typeof when !== 'string' || !/^\d{4}-/.test(when)) return now() + delayMsOf(when, field);
    const time = /[T ]/i.test(when) && parseInstant(when);
    return time || refuse(field, when, 'give the time and its zone, such as 2027-03-01T09:00:00Z');
  } catch (error) {
    throw new InvalidTime(messageOf(error));
  }
}

function partMembers(
  context: RunnerContext,
  attempt: DurableAttempt,
  invalid: InvalidValues,
  step: DurableContext['step'],
): Pick<DurableContext, 'addParts' | 'runParts' | 'runPart'> {
  const addParts: DurableContext['addParts'] = async (parts) => {
    // A retry could not take over such parts, and would have to repeat all steps.
    if ((context.job as DecodedJob).isPart)
      throw new DoNotRetry('a durable run cannot add parts if it is a shard or a part without as_job');
    return attempt.isInStep ? context.addParts(parts) : attempt.addParts(() => context.addParts(parts));
  };
  const runBatch = durableBatches(context as JobContext, attempt, step);
  const runParts: DurableContext['runParts'] = (name, parts, options) =>
    runBatch(name, parts, options).catch(invalid.reject);
  return { addParts: (parts) => addParts(parts).catch(invalid.reject), runParts, runPart: partRunner(runParts) };
}

function contextOf(context: RunnerContext, attempt: DurableAttempt, defaults: StepPolicy): DurableContext {
  const invalid = new InvalidValues(attempt);
  const call = (name: string, orderOf: () => Order): Promise<unknown> => {
    const fault = attempt.isInStep ? undefined : nameFault(name);
    return fault ? invalid.reject(new InvalidName('the name of a step', name, fault)) : invalid.call(name, orderOf);
  };
  const stepWith = (policy: StepPolicy, callBy: typeof call): DurableContext['step'] =>
    ((name: string, work: (step: StepContext) => unknown, options: unknown = {}) =>
      callBy(name, () => {
        if (typeof work !== 'function') refuse(`the work of step ${name}`, work, 'give a function');
        return {
          ...policy,
          ...stepPolicyOf(options, `the options of ${name}`),
          work,
          scope: new AsyncResource('lts.step'),
        };
      })) as DurableContext['step'];
  const deadlineOf = (name: string, timeout: unknown): number =>
    timeout === undefined ? 0 : timeOf(context, timeout, `the timeout of ${name}`);
  const own: Record<PropertyKey, unknown> = {
    markDone: () => attempt.markStepDone() || context.markDone(),
    log: logOf(context, attempt),
    emit: (value: unknown) => attempt.emit(value),
    step: stepWith(defaults, call),
    sleep: (name: string, until: unknown) =>
      call(name, () => ({ signals: [], until: timeOf(context, until, `the end of ${name}`) })),
    waitFor: (name: string, names: unknown, timeout?: unknown) =>
      call(name, () => ({
        signals: signalsCheck(names, `the signals of ${name}`) as string[],
        until: deadlineOf(name, timeout),
      })),
    receive: (name: string, names: unknown, timeout?: unknown) =>
      call(name, () => {
        const signals = signalsCheck([names ?? []].flat(), `the messages of ${name}`) as string[];
        if (signals.length === 0) refuse(`the messages of ${name}`, names, 'give a name after that of the step');
        return { signals, receives: true, until: deadlineOf(name, timeout) };
      }),
    restKey: (delay: number) => (attempt.isInStep ? context.restKey(delay) : attempt.hold(context.restKey(delay))),
    save: () =>
      call('save', () =>
        refuse('save', 'called', 'a durable run keeps its steps in the checkpoint; return the value from a step'),
      ),
  };
  // The step of a batch has a prefix before the batch's name, so it may be longer than a name.
  const ownStep = stepWith({}, (name, orderOf) => attempt.call(name, orderOf));
  Object.assign(own, partMembers(context, attempt, invalid, ownStep));
  const get = (target: RunnerContext, name: PropertyKey): unknown =>
    Reflect.get(Object.hasOwn(own, name) ? own : target, name);
  return new Proxy(context, { get }) as unknown as DurableContext;
}
