import { type Cancellation, type Failure, failureInput } from '../../../shared/definitions/failure.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { MemberKinds } from '../../../shared/workflow/journal.ts';
import { stringItemType } from '../../../shared/workflow/step-items.ts';
import { restoredResult } from '../durable/step-values.ts';
import { firstRunOf } from '../parts/first-run.ts';
import { type JobContext, unwatched } from '../run/job-context.ts';
import { completed } from '../run/lazy-result.ts';
import { DoNotRetry, Outcome } from '../run/outcome.ts';
import type { DecodedJob } from '../run/decoded-job.ts';
import { toPlain } from '../run/json-text.ts';
import type { Runner, RunnerContext } from '../run/runner.ts';
import { endingOf } from '../run/settle.ts';
import { UnreadablePayload } from '../run/unreadable-payload.ts';
import { droppedMembers, unreadMembers, withoutDropped } from './dropped-members.ts';
import { forRun } from './generated-values.ts';
import { type Checker, fromJson } from './schema.ts';

/** How a job type reads its payloads. */
export interface PayloadReader<Output> {
  checker: Checker<Output>;
  /** Whether the runner may go without this member. */
  mayDrop: (path: string) => boolean;
}

/** Reads the payload of a run. Throws UnreadablePayload if it does not fit, or if members of a typed submit would be lost. */
export async function payloadOf<Output>(
  { checker, mayDrop }: PayloadReader<Output>,
  context: RunnerContext,
  failedId?: string,
): Promise<Output> {
  // A test may pass a context of its own.
  const runOf = async (): Promise<string> =>
    'hasCalls' in context ? firstRunOf(unwatched(context as JobContext), failedId) : (failedId ?? context.instanceId);
  const isWhole = (context.job as Partial<DecodedJob>).fields?.whole_payload;
  let problem: string | undefined;
  for (const input of readingsOf(context, checker)) {
    const checked = await checker.validate(input);
    if (isWhole && typeof input === 'object') {
      const lost = checked.issues
        ? unreadMembers(checker, input)
        : droppedMembers(checker, checked.restored ?? input, checked.value);
      const unknown = lost.filter((path) => !mayDrop(path));
      if (unknown.length > 0)
        throw new UnreadablePayload(`the type ${checker.type} lacks ${unknown.join(', ')}`, unknown);
    }
    if (!checked.issues) return forRun(checker, input, checked.value, runOf);
    problem ??= checker.textOf(checked.issues);
  }
  throw new UnreadablePayload(problem ?? '');
}

/** Returns the JSON of a runner's result, without members that the schema drops. Throws DoNotRetry if it does not fit, since the work is done. */
export async function storedResult(
  checker: Checker<unknown>,
  returned: unknown,
  context: RunnerContext,
): Promise<unknown> {
  const given = await completed(returned);
  if (endingOf(given) !== undefined) return given;
  const value = given instanceof Outcome ? await valueIn(checker, given.message) : given;
  try {
    const all = jsonOf(value);
    const { input, value: output } = checker.accept(fromJson(all));
    if (all !== '') checker.requireUnchanged(value, all, output, true);
    const kept = withoutDropped(checker, input, output) ?? input;
    const json = kept === input ? all : jsonOf(kept);
    return given instanceof Outcome ? Outcome.success(json) : json;
  } catch (error) {
    // A runner that stops halfway has no result.
    unwatched(context).signal.throwIfAborted();
    throw new DoNotRetry(`the runner has returned, but ${messageOf(error)}`);
  }
}

/** Returns '' for a circular value, such as the reply of an HTTP client. A schema may accept that there is no result. */
function jsonOf(result: unknown): string {
  try {
    return JSON.stringify(result, toPlain) ?? '';
  } catch {
    return '';
  }
}

/** Reads the message of a success as a text, or as JSON if the schema accepts no such text. */
async function valueIn(checker: Checker<unknown>, message: string): Promise<unknown> {
  if (!(await checker.validate(message)).issues) return message;
  try {
    return JSON.parse(message) as unknown;
  } catch {
    return message || undefined;
  }
}

/** Options of a handler. */
export interface HandlerOptions<End> {
  /** Runs in place of the handler if no worker can read the payload. `raw` is its unchecked JSON, or else its text. */
  unreadable?: ((raw: unknown, end: End, context: RunnerContext) => unknown) | undefined;
}

/** Options of a failure handler. */
export interface FailureOptions extends HandlerOptions<Failure> {
  /** Whether it takes back work of the failed run, so that a retry that keeps work needs `force`. If it is unset, such a retry needs `nothing_undone`. */
  undoes?: boolean | undefined;
}

/** Returns the runner of a failure handler or a cancel handler. */
export function handlerRunner<Output, End extends Failure | Cancellation>(
  reader: PayloadReader<Output>,
  run: (payload: Output, end: End, context: RunnerContext) => unknown,
  { unreadable }: HandlerOptions<End>,
): Runner {
  return async (context) => {
    const failure = failureIn(context) as End;
    let payload: Output;
    try {
      payload = await payloadOf(reader, context, failure.instance_id);
    } catch (error) {
      const isLastReader = (context as Partial<JobContext>).hasNextReader !== true;
      const isUnreadable = error instanceof UnreadablePayload && error.unknownMembers.length === 0;
      if (!unreadable || !isLastReader || !isUnreadable) throw error;
      return unreadable(rawPayloadOf(context), failure, context);
    }
    return run(payload, failure, context);
  };
}

function rawPayloadOf({ job }: RunnerContext): unknown {
  try {
    return job.json();
  } catch {
    return job.text();
  }
}

function failureIn({ inputs }: RunnerContext): Failure | Cancellation {
  const text = inputs[failureInput];
  if (text === undefined)
    throw new DoNotRetry(`the job has no input ${failureInput}; only a failure or a cancel starts it`);
  const { step_kinds: kinds = {}, ...end } = JSON.parse(text) as Failure & { step_kinds?: MemberKinds };
  const steps = Object.entries(end.steps ?? {}).map(([name, json]) => {
    const value: unknown = json === '' ? undefined : JSON.parse(json as string);
    const refuseUse = (description: string): never => {
      throw new DoNotRetry(`step ${name} has returned ${description}, which cannot be stored`);
    };
    return [name, restoredResult(value, Object.hasOwn(kinds, name) ? kinds[name] : undefined, refuseUse)] as const;
  });
  return { ...end, steps: Object.fromEntries(steps) };
}

/** Returns the values that the payload may mean, the likelier first. Strings from earlier steps come without quotes. */
function readingsOf({ job, inputs }: RunnerContext, checker: Checker<unknown>): unknown[] {
  const isString = job.contentType === stringItemType;
  // Reading a truncated input by its name would throw.
  const isInput =
    job.payload.length > 0 &&
    Object.values(Object.getOwnPropertyDescriptors(inputs)).some(({ value }) => value === job.text());
  try {
    const parsed: unknown = job.json();
    const exact = checker.exactReading(job.text().trimStart());
    const values = exact === undefined ? [parsed] : [exact, parsed];
    return isString ? [job.text(), ...values] : isInput ? [...values, job.text()] : values;
  } catch (error) {
    if (isString || isInput) return [job.text()];
    throw new UnreadablePayload(`the payload of ${checker.type} is no JSON: ${messageOf(error)}`);
  }
}
