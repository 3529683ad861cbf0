/* Typed jobs: what `light-task-scheduler/job-type` exports. It loads neither a client nor a worker. */
import { type Failure, failureInput, type NewFailureHandler } from '../../shared/definitions/failure.js';
import { LtsError, messageOf } from '../../shared/errors/lts-error.js';
import { newId } from '../../shared/ids.js';
import { checkJobFields } from '../../shared/job/check-job.js';
import { isSchedule } from '../../shared/job/check-schedule.js';
import { milliseconds, refuse } from '../../shared/job/field-checks.js';
import { jobFieldNamed } from '../../shared/job/job-fields.js';
import type { AsInput, Duration, NewStepJob, OrUndefined } from '../../shared/job/new-fields.js';
import type { JobInput, NewJob } from '../../shared/job/new-job.js';
import { plainJson } from '../../shared/text/plain-json.js';
import { systemClock } from '../../shared/time/clock.js';
import { keepDelay } from '../../shared/time/relative-time.js';
import { DoNotRetry } from './run/outcome.js';
import type { Runner, RunnerContext } from './run/runner.js';
import { stringItemType } from '../../shared/workflow/step-items.js';

export type { Failure, NewFailureHandler };

/** A schema of any library that implements Standard Schema, such as Zod, Valibot or ArkType. */
export interface PayloadSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

type Validated<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly Issue[] };

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** Fields that may be computed from the payload. */
const computedFields = ['task_id', 'limit_key', 'title'] as const;
type Computed = (typeof computedFields)[number];
/** Fields that the definition and the payload determine. */
type Fixed = 'type' | 'payload' | 'payload_json' | 'content_type';

/** The definition of a job type. Any further field of a job is a default for its jobs. */
export type JobTypeDefinition<Input, Output> = Omit<JobInput, Fixed | Computed | 'instance_id'> & {
  /** Name of the type, which selects the runner. */
  type: string;
  /** Schema of the payload. Without one, nothing is checked at run time. */
  payload?: PayloadSchema<Input, Output>;
} & { [Name in Computed]?: string | ((payload: Output) => string) };

/** Fields of one job, which replace the defaults of its type. */
export type JobOptions = Partial<Omit<JobInput, Fixed>> & {
  /** Time from now until the job is due, in place of `trigger_time`. */
  delay?: Duration | undefined;
};

/** A job type, from which producers make jobs and workers their runner. */
export interface JobType<Input, Output = Input> {
  readonly type: string;
  /**
   * Makes a job for `submit` or `run`. Without a `task_id` it gets a random one. Throws INVALID_ARGUMENT, with the path
   * in the payload.
   */
  job(payload: Input, options?: JobOptions): NewJob;
  /** Makes the job of a step or part. Without a payload, a step gets its `input`, its item or that of its workflow. */
  step(payload?: Input, options?: Omit<AsInput<OrUndefined<NewStepJob>>, Fixed>): NewStepJob;
  /** Makes the runners of this type, to spread into others. A payload that fails the schema ends FAILED without a retry. */
  runner(run: (payload: Output, context: RunnerContext) => unknown): Record<string, Runner>;
  /** Makes the runners for jobs of this type that have failed for good. They run once `failureHandler` is applied. */
  onFailure(run: (payload: Output, failure: Failure, context: RunnerContext) => unknown): Record<string, Runner>;
  /** The entry for `failure_handlers` of `client.apply`: the type `TYPE.failed`, with the group and retries of this type. */
  readonly failureHandler: NewFailureHandler;
}

/** Defines a job type. Throws INVALID_ARGUMENT for an invalid default. */
export function jobType<Input = unknown, Output = Input>(
  definition: JobTypeDefinition<Input, Output>,
): JobType<Input, Output> {
  const { type, payload: schema, task_id: _task, limit_key: key, title: _title, ...defaults } = definition;
  if (!type) refuse('type', type, 'give the name of the job type');
  if (schema !== undefined && typeof schema?.['~standard']?.validate !== 'function')
    refuse('payload', schema, 'give a Standard Schema, such as one of Zod 3.24 or newer');
  if ('instance_id' in defaults)
    refuse('instance_id', defaults.instance_id, 'it names one submission; give it to job()');
  checkJobFields({ ...defaults, type });
  const validate = (value: unknown): ReturnType<PayloadSchema<Input, Output>['~standard']['validate']> =>
    schema === undefined ? { value: value as Output } : schema['~standard'].validate(value);

  /** Returns the fields for a payload. It is checked as the runner will read it: a Date is a string by then. */
  const fieldsOf = (payload: Input): object => {
    const json = plainJson(payload, 'payload');
    const checked = validate(json === '' ? undefined : JSON.parse(json));
    if (checked instanceof Promise) {
      checked.catch(() => undefined);
      throw new LtsError('INVALID_ARGUMENT', `the schema of ${type} is asynchronous; check such things in the runner`);
    }
    if (checked.issues) throw new LtsError('INVALID_ARGUMENT', issuesText(type, checked.issues));
    const computed = computedFields.map((name) => {
      const given = definition[name];
      const value = typeof given === 'function' ? given(checked.value) : given;
      // A job without its name or key would silently escape its deduplication or limit.
      if (typeof given === 'function' && !value) refuse(name, value, `the function of ${type} must return a text`);
      return [name, value] as const;
    });
    return { ...Object.fromEntries(computed), ...(json && { payload: json, content_type: 'application/json' }) };
  };

  return {
    type,
    job(payload, { delay, ...options } = {}) {
      if (delay !== undefined && options.trigger_time)
        refuse('delay', delay, 'the job has trigger_time; give only one');
      const delayMs = delay === undefined ? undefined : Number(milliseconds(delay, 'delay'));
      const due = delayMs === undefined ? undefined : { trigger_time: systemClock.now() + delayMs };
      const job = checkJobFields({ ...defaults, ...fieldsOf(payload), ...onlyDefined(options), ...due, type });
      if (!job.task_id && isSchedule(job)) refuse('task_id', undefined, 'a schedule needs a name of its own');
      const named = { task_id: newId(), ...job } as NewJob;
      return due === undefined ? named : keepDelay(named, due.trigger_time, delayMs ?? 0);
    },
    step(payload, options = {}) {
      const fields = Object.entries({
        ...defaults,
        ...(payload === undefined ? keyOfStep(type, key, options) : fieldsOf(payload)),
      });
      const inherited = fields.filter(([name]) => typeof jobFieldNamed(name)?.inSteps === 'string');
      return checkJobFields({ ...Object.fromEntries(inherited), ...onlyDefined(options), type }) as NewStepJob;
    },
    runner: (run) => ({ [type]: typedRunner(type, validate, run) }),
    onFailure: (run) => ({
      [`${type}.failed`]: typedRunner(type, validate, (payload, context) => run(payload, failureIn(context), context)),
    }),
    failureHandler: failureHandlerOf(type, defaults),
  };
}

/** Returns the key of a step that gets its payload later. */
function keyOfStep(type: string, key: unknown, options: object): object {
  if (typeof key !== 'function') return { limit_key: key };
  if (!('limit_key' in options))
    process.emitWarning(
      `a step of ${type} has no payload to compute its limit_key from; give step() a limit_key, or '' for none`,
    );
  return {};
}

function typedRunner<Output>(
  type: string,
  validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>,
  run: (payload: Output, context: RunnerContext) => unknown,
): Runner {
  return async (context) => {
    const [first, ...others] = readingsOf(context, type);
    let checked = await validate(first);
    if (checked.issues && others.length > 0) {
      const other = await validate(others[0]);
      if (!other.issues) checked = other;
    }
    if (checked.issues) throw new DoNotRetry(issuesText(type, checked.issues));
    return run(checked.value, context);
  };
}

function failureHandlerOf(type: string, defaults: Partial<JobInput>): NewFailureHandler {
  const { node_group: group = '', max_retry_times, retry_policy } = defaults;
  return { ...onlyDefined({ max_retry_times, retry_policy }), node_group: group, type, handler_type: `${type}.failed` };
}

function failureIn({ inputs }: RunnerContext): Failure {
  const text = inputs[failureInput];
  if (text === undefined) throw new DoNotRetry(`the job has no input ${failureInput}; only a failure starts it`);
  return JSON.parse(text) as Failure;
}

/** Returns the values that the payload may mean, the likelier first. Strings from earlier steps come without quotes. */
function readingsOf({ job, inputs }: RunnerContext, type: string): unknown[] {
  const isString = job.contentType === stringItemType;
  const isInput = job.payload.length > 0 && Object.values(inputs).some((result) => result === job.text());
  try {
    return isString ? [job.text(), job.json()] : isInput ? [job.json(), job.text()] : [job.json()];
  } catch (error) {
    if (isString || isInput) return [job.text()];
    throw new DoNotRetry(`the payload of ${type} is no JSON: ${messageOf(error)}`);
  }
}

/** Removes the options that are undefined, which would otherwise replace their defaults. */
function onlyDefined(options: object): object {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
}

const maxNamedIssues = 5;

function issuesText(type: string, issues: readonly Issue[]): string {
  const named = issues.slice(0, maxNamedIssues).map(({ path = [], message }) => {
    const keys = path.map((each) => String(typeof each === 'object' ? each.key : each));
    return `${['payload', ...keys].join('.')}: ${message}`;
  });
  const more = issues.length > maxNamedIssues ? `; and ${issues.length - maxNamedIssues} more` : '';
  return `the payload does not fit the type ${type}: ${named.join('; ')}${more}`;
}
