import { type Failure, failureInput } from '../../../shared/definitions/failure.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { stringItemType } from '../../../shared/workflow/step-items.ts';
import { firstRunOf } from '../parts/first-run.ts';
import { type JobContext, unwatched } from '../run/job-context.ts';
import { completed } from '../run/lazy-result.ts';
import { DoNotRetry, Outcome } from '../run/outcome.ts';
import { resultJson } from '../run/result-json.ts';
import type { Runner, RunnerContext } from '../run/runner.ts';
import { endingOf } from '../run/settle.ts';
import { UnreadablePayload } from '../run/unreadable-payload.ts';
import { forRun } from './generated-values.ts';
import { isDateOrBigInt } from './restored-values.ts';
import type { Checker } from './schema.ts';

/** Reads the payload of a run. Throws UnreadablePayload if it does not fit. */
export async function payloadOf<Output>(
  checker: Checker<Output>,
  context: RunnerContext,
  failedId?: string,
): Promise<Output> {
  // A test may pass a context of its own.
  const runOf = async (): Promise<string> =>
    'hasCalls' in context ? firstRunOf(unwatched(context as JobContext), failedId) : (failedId ?? context.instanceId);
  let problem: string | undefined;
  for (const input of readingsOf(context, checker.type)) {
    const checked = await checker.validate(input);
    if (!checked.issues) return forRun(checker, input, checked.value, runOf);
    problem ??= checker.textOf(checked.issues);
  }
  throw new UnreadablePayload(problem ?? '');
}

/** Returns the JSON of a runner's result. Throws DoNotRetry if it does not fit, since the work is done. */
export async function storedResult(
  checker: Checker<unknown>,
  returned: unknown,
  context: RunnerContext,
): Promise<unknown> {
  const given = await completed(returned);
  if (endingOf(given) !== undefined) return given;
  const value = given instanceof Outcome ? await valueIn(checker, given.message) : given;
  try {
    const json = resultJson(value, (text) => context.log.warn(text));
    const output = checker.read(json);
    // A result without JSON may have cycles.
    const lost = json && checker.findChanged(value, json, output, isDateOrBigInt);
    if (lost)
      context.log.warn(
        `${['result', ...lost].join('.')} would arrive as another value; use a schema that takes no text there`,
      );
    return given instanceof Outcome ? Outcome.success(json) : json;
  } catch (error) {
    // A runner that stops halfway has no result.
    unwatched(context).signal.throwIfAborted();
    throw new DoNotRetry(`the runner has returned, but ${messageOf(error)}`);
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

/** Options of a failure handler. */
export interface FailureOptions {
  /** Runs in place of the handler if no worker can read the payload. `raw` is its unchecked JSON, or else its text. */
  unreadable?: ((raw: unknown, failure: Failure, context: RunnerContext) => unknown) | undefined;
}

/** Returns the runner of a failure handler. */
export function failureRunner<Output>(
  checker: Checker<Output>,
  run: (payload: Output, failure: Failure, context: RunnerContext) => unknown,
  { unreadable }: FailureOptions,
): Runner {
  return async (context) => {
    const failure = failureIn(context);
    let payload: Output;
    try {
      payload = await payloadOf(checker, context, failure.instance_id);
    } catch (error) {
      const isLastReader = (context as Partial<JobContext>).hasNextReader !== true;
      if (!unreadable || !isLastReader || !(error instanceof UnreadablePayload)) throw error;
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

function failureIn({ inputs }: RunnerContext): Failure {
  const text = inputs[failureInput];
  if (text === undefined) throw new DoNotRetry(`the job has no input ${failureInput}; only a failure starts it`);
  return JSON.parse(text) as Failure;
}

/** Returns the values that the payload may mean, the likelier first. Strings from earlier steps come without quotes. */
function readingsOf({ job, inputs }: RunnerContext, type: string): unknown[] {
  const isString = job.contentType === stringItemType;
  // Reading a truncated input by its name would throw.
  const isInput =
    job.payload.length > 0 &&
    Object.values(Object.getOwnPropertyDescriptors(inputs)).some(({ value }) => value === job.text());
  try {
    return isString ? [job.text(), job.json()] : isInput ? [job.json(), job.text()] : [job.json()];
  } catch (error) {
    if (isString || isInput) return [job.text()];
    throw new UnreadablePayload(`the payload of ${type} is no JSON: ${messageOf(error)}`);
  }
}
