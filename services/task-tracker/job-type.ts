/* Typed jobs: what `light-task-scheduler/job-type` exports. It loads neither a client nor a worker. */
import {
  type Cancellation,
  cancelledSuffix,
  failedSuffix,
  type Failure,
  type NewFailureHandler,
} from '../../shared/definitions/failure.ts';
import { LtsError, messageOf } from '../../shared/errors/lts-error.ts';
import { newId } from '../../shared/ids.ts';
import { checkJobFields } from '../../shared/job/check-job.ts';
import { isSchedule } from '../../shared/job/check-schedule.ts';
import { flag, listOf, refuse, text, type Values } from '../../shared/job/field-checks.ts';
import { jobFieldNamed } from '../../shared/job/job-fields.ts';
import type { AsInput, NewStepJob, OrUndefined } from '../../shared/job/new-fields.ts';
import type { JobInput, NewJob } from '../../shared/job/new-job.ts';
import { withShorthands } from '../../shared/job/library/shorthands.ts';
import { generatedRemover, resultReader, type TypedJob } from '../../shared/job/library/typed-job.ts';
import { isTruncatedResult, truncationOf } from '../../shared/text/truncated.ts';
import { delayOf, keepDelay } from '../../shared/time/relative-time.ts';
import type { Outcome } from './run/outcome.ts';
import type { JobPart, PartResult, Runner, RunnerContext, TypedPart } from './run/runner.ts';
import { asKey } from '../../shared/job/names/hashed-names.ts';
import { declarationOf, type JobTypeLimits } from './typed/declared-rules.ts';
import { isRemoved } from './typed/dropped-members.ts';
import { sentPayload, uncheckedPayload } from './typed/sent-payload.ts';
import { withGenerated } from './typed/generated-values.ts';
import { type Origin, originKey } from './typed/idle-runners.ts';
import { Checker, type PayloadSchema } from './typed/schema.ts';
import {
  type FailureOptions,
  type HandlerOptions,
  handlerRunner,
  payloadOf,
  type PayloadReader,
  storedResult,
} from './typed/typed-runner.ts';

export type * from './inferred-types.ts';
export type {
  Cancellation,
  Failure,
  FailureOptions,
  HandlerOptions,
  JobTypeLimits,
  NewFailureHandler,
  PayloadSchema,
  TypedJob,
  TypedPart,
};

/** Fields that may be computed from the payload. */
const computedFields = ['task_id', 'limit_key', 'title'] as const;
type Computed = (typeof computedFields)[number];
/** Fields that the definition and the payload determine. */
type Fixed = 'type' | 'payload' | 'payload_text' | 'payload_json' | 'content_type' | 'whole_payload';

/** The definition of a job type. Any further field of a job is a default for its jobs. */
export type JobTypeDefinition<Input, Output> = Omit<JobInput, Fixed | Computed | 'instance_id' | 'request_id'> & {
  /** Name of the type, which selects the runner. */
  type: string;
  /** Schema of the payload. Without one, nothing is checked at run time. */
  payload?: PayloadSchema<Input, Output>;
  /** Members that earlier releases of the type have sent and the runner may go without, such as `rows.note`. */
  removed?: readonly string[] | undefined;
  /** Lets the runner go without any member that its schema lacks. Default false. */
  partial_payload?: boolean | undefined;
  /** Puts `TYPE:` before each task id, so that types of one group may compute the same ids. Default false. */
  scope_ids?: boolean | undefined;
  /** Limits of the type in its group, which the workers with its runner declare. */
  limits?: JobTypeLimits | undefined;
} & { [Name in Computed]?: string | ((payload: Output) => string | number) };

/** Fields of one job, which replace the defaults of its type. */
export type JobOptions = Partial<Omit<JobInput, Fixed>>;

/** Fields of one step or part, which replace the defaults of its type. */
type StepJobOptions = Omit<AsInput<OrUndefined<NewStepJob>>, Fixed>;

/** A job type, from which producers make jobs and workers their runner. */
export interface JobType<Input, Output = Input> {
  readonly type: string;
  /**
   * Makes a job for `submit` or `run`. Without a `task_id` it gets a random one. Throws INVALID_ARGUMENT, with the path
   * in the payload.
   */
  job(payload: Input, options?: JobOptions): NewJob;
  /** Makes the job of a step. Without a payload, the step gets its `input`, its item or that of its workflow. */
  step(payload?: Input, options?: StepJobOptions): NewStepJob;
  /** Makes a part for `runPart` or `runParts`, which has the group, key and retries of this type. The name is unique within its run. */
  part(name: string, payload: Input, options?: StepJobOptions): JobPart;
  /** Reads the payload of a run from `get` or `list`. Throws INVALID_ARGUMENT if it does not fit. */
  payload(run: ListedRun): Output;
  /** Makes the runners of this type, to spread into others. Their worker declares its rules and limits. A payload that no worker can read ends FAILED without a retry. */
  runner(run: (payload: Output, context: RunnerContext) => unknown): Record<string, Runner>;
  /** Makes the runners for jobs of this type that have failed for good. A worker that has them beside those of `runner` announces them. */
  onFailure(
    run: (payload: Output, failure: Failure, context: RunnerContext) => unknown,
    options?: FailureOptions,
  ): Record<string, Runner>;
  /** The same for runs that had begun, and were cancelled or replaced. The next run of the task waits for it. */
  onCancel(
    run: (payload: Output, cancellation: Cancellation, context: RunnerContext) => unknown,
    options?: HandlerOptions<Cancellation>,
  ): Record<string, Runner>;
  /** The entry for `failure_handlers` of `client.apply`. Only an `onFailure` on other workers than the runner needs it. */
  readonly failureHandler: NewFailureHandler;
}

/** A job type with a `result` schema. Its runner returns the input of that schema, and readers get the output. */
export interface JobTypeWithResult<Input, Output, Returned, Result> extends JobType<Input, Output> {
  /** Makes a job for which `client.run` adds a typed `result`. */
  job(payload: Input, options?: JobOptions): TypedJob<Result>;
  /** Makes a part for which `runPart` returns a typed result. */
  part(name: string, payload: Input, options?: StepJobOptions): TypedPart<Result>;
  /** Makes the runners of this type. The result is stored as JSON; one that does not fit ends FAILED without a retry. */
  runner(
    run: (payload: Output, context: RunnerContext) => Returned | Outcome | PromiseLike<Returned | Outcome>,
  ): Record<string, Runner>;
  /** Reads the result of a part, or of a run from `get`, `wait` or `onResult`. Throws INVALID_ARGUMENT if none fits. */
  result(run: EndedRun | EndedPart): Result;
}

type ListedRun = { job: { type: string; payload: Uint8Array } | null; job_incomplete: boolean };
type EndedRun = { state: string; message: string };
type EndedPart = Pick<PartResult, 'name' | 'succeeded' | 'result'>;

/** Defines a job type. Throws INVALID_ARGUMENT for an invalid default. */
export function jobType<Input = unknown, Output = Input, Returned = unknown, Result = Returned>(
  definition: JobTypeDefinition<Input, Output> & { result: PayloadSchema<Returned, Result> },
): JobTypeWithResult<Input, Output, Returned, Result>;
export function jobType<Input = unknown, Output = Input>(
  definition: JobTypeDefinition<Input, Output>,
): JobType<Input, Output>;
export function jobType(definition: Definition): JobType<unknown> {
  const { type, payload: schema, result: resultSchema, scope_ids: isScoped, removed, limits, ...fields } = definition;
  const { task_id: _task, limit_key: key, title: _title, partial_payload: isPartial, ...defaults } = fields;
  if (!type) refuse('type', type, 'give the name of the job type');
  const payloads = new Checker(type, 'payload', schema);
  const reader = readerOf(payloads, removed, isPartial);
  const results = resultSchema && new Checker(type, 'result', resultSchema);
  for (const name of ['instance_id', 'request_id'])
    if (name in defaults) refuse(name, (defaults as Values)[name], 'it names one submission; give it to job()');
  const rules = declarationOf(checkJobFields(withShorthands({ ...defaults, type })), Boolean(key), limits);
  const scope = isScoped ? `${type}:` : '';
  const result = results && readResult.bind(undefined, results);
  const readsResult = result && { [resultReader]: result };
  const marked = (runner: Runner, more: Partial<Origin> = {}): Runner =>
    Object.assign(runner, { [originKey]: { nodeGroup: defaults.node_group ?? '', ...more } });
  return {
    type,
    ...(result && { result }),
    job(payload, options = {}) {
      const own = onlyDefined(options);
      const inherited = {
        ...defaultsFor(own, defaults),
        ...('trigger_time' in own && { delay: undefined }),
        ...('delay' in own && { trigger_time: undefined }),
      };
      const given = withShorthands<Values>({ ...inherited, ...own, instance_id: undefined });
      const runsOnce = !given['cron_expression'] && !given['repeat_interval'];
      const { [generatedRemover]: remove, ...computed } = fieldsOf(definition, payloads, payload, runsOnce);
      const all: Values = { ...computed, ...given };
      if (typeof all['task_id'] === 'string' && all['task_id'] !== '') all['task_id'] = scope + all['task_id'];
      const job = checkJobFields({ ...all, instance_id: options.instance_id, type });
      if (!job.task_id && isSchedule(job)) refuse('task_id', undefined, 'a schedule needs a name of its own');
      if (job.task_id) job.same_type_only ??= true;
      const named = { ...job, task_id: job.task_id ?? newId(), ...readsResult } as NewJob;
      if (remove) Object.assign(named, { [generatedRemover]: (sent: JobInput) => remove(sent, own) });
      const delayMs = delayOf(given, job.trigger_time);
      return delayMs === undefined ? named : keepDelay(named, Number(job.trigger_time), delayMs);
    },
    step(payload, options = {}) {
      const own =
        payload === undefined ? keyOfStep(type, key, options) : fieldsOf(definition, payloads, payload, false);
      return stepJobOf({ ...defaults, ...own, type }, options);
    },
    part(name, payload, options = {}) {
      const fields = namingPart(name, () => fieldsOf(definition, payloads, payload, false));
      return { ...stepJobOf({ ...defaults, ...fields, type }, options), name, as_job: true, ...readsResult };
    },
    payload: (run) => readPayload(payloads, run),
    runner: (run) => ({ [type]: marked(typedRunner(reader, results, run), { rules }) }),
    ...handlersOf(type, reader, marked),
    failureHandler: failureHandlerOf(type, defaults),
  };
}

function handlersOf(
  type: string,
  reader: PayloadReader<unknown>,
  marked: (runner: Runner, more: Partial<Origin>) => Runner,
): Pick<JobType<unknown>, 'onFailure' | 'onCancel'> {
  return {
    onFailure(run, { undoes, ...options } = {}) {
      const stated = undoes !== undefined && { on_failure_undoes: flag(undoes, 'undoes') as boolean };
      const announces = { type, on_failure: true, ...stated };
      return { [type + failedSuffix]: marked(handlerRunner(reader, run, options), { announces }) };
    },
    onCancel: (run, options = {}) => ({
      [type + cancelledSuffix]: marked(handlerRunner(reader, run, options), { announces: { type, on_cancel: true } }),
    }),
  };
}

function typedRunner(
  reader: PayloadReader<unknown>,
  results: Checker<unknown> | undefined,
  run: (payload: unknown, context: RunnerContext) => unknown,
): Runner {
  return async (context) => {
    const returned = run(await payloadOf(reader, context), context);
    return results ? storedResult(results, returned, context) : returned;
  };
}

function readerOf(
  checker: Checker<unknown>,
  removed: readonly string[] = [],
  isPartial = false,
): PayloadReader<unknown> {
  listOf(text(200), 1_000)(removed, 'removed');
  return { checker, mayDrop: (path) => isPartial || isRemoved(path, removed) };
}

type Definition = JobTypeDefinition<unknown, unknown> & { result?: PayloadSchema };

/** Fields of a job that come from its payload. */
type PayloadFields = Values & { [generatedRemover]?: (job: JobInput, options: object) => JobInput };

/**
 * Returns the fields for a payload. It is checked as the runner will read it, after JSON.
 *
 * @param runsOnce false if the job may be that of many runs, which must not share a generated value
 */
function fieldsOf(
  definition: Definition,
  checker: Checker<unknown>,
  payload: unknown,
  runsOnce: boolean,
): PayloadFields {
  const { type, payload: schema } = definition;
  const { json: given, output, isWhole } = schema ? sentPayload(checker, payload) : uncheckedPayload(type, payload);
  const json = schema && runsOnce ? withGenerated(checker, given, output) : given;
  const computed = computedFields.map((name) => {
    const field = definition[name];
    if (typeof field !== 'function') return [name, field] as const;
    const value = field(output);
    // A job without its name or key would silently escape its deduplication or limit.
    if (typeof value === 'string' ? value === '' : !Number.isFinite(value))
      refuse(name, value, `the function of ${type} must return a text or a number`);
    return [name, name === 'limit_key' ? asKey(String(value)) : String(value)] as const;
  });
  const fields = {
    ...Object.fromEntries(computed),
    ...(json && { payload: json, content_type: 'application/json', ...(isWhole && { whole_payload: true }) }),
  };
  if (json === given) return fields;
  const remove = (job: JobInput, options: object): JobInput => {
    // The caller may have replaced the payload.
    if (String(job.payload) !== json) return job;
    refuseGeneratedNames(definition, options, output, checker.read(given));
    return { ...job, payload: given };
  };
  return { ...fields, [generatedRemover]: remove };
}

/** Throws INVALID_ARGUMENT if two readings of one payload give different task ids or keys, unless the options replace those. */
function refuseGeneratedNames(definition: Definition, options: object, first: unknown, second: unknown): void {
  for (const name of ['task_id', 'limit_key'] as const) {
    const field = definition[name];
    if (typeof field === 'function' && !(name in options) && field(first) !== field(second))
      throw new LtsError(
        'INVALID_ARGUMENT',
        `the ${name} of ${definition.type} is computed from a value that each run would generate anew; give that value to job()`,
      );
  }
}

/** Returns the job of a step or part, without the defaults that only a whole run can have. */
function stepJobOf(fields: Values & { type: string }, options: object): NewStepJob {
  const inherited = Object.entries(defaultsFor(options, fields)).filter(
    ([name]) => typeof jobFieldNamed(name)?.inSteps === 'string',
  );
  return checkJobFields({ ...Object.fromEntries(inherited), ...onlyDefined(options), type: fields.type }) as NewStepJob;
}

/** Returns the defaults of a type for a job with these options. One that is at-most-once by itself gets no retries. */
function defaultsFor<Defaults extends object>({ on_worker_loss: loss }: JobOptions, defaults: Defaults): Defaults {
  return String(loss).endsWith('FAIL') ? { ...defaults, max_retry_times: undefined } : defaults;
}

function readPayload(checker: Checker<unknown>, { job, job_incomplete: isIncomplete }: ListedRun): unknown {
  if (job === null || isIncomplete)
    throw new LtsError(
      'INVALID_ARGUMENT',
      'the run has no payload; list it as a caller who may see payloads, and leave with_jobs unset',
    );
  if (job.type !== checker.type) refuse('type', job.type, `only a run of ${checker.type} has its payload`);
  return checker.read(new TextDecoder().decode(job.payload));
}

function readResult(checker: Checker<unknown>, ended: EndedRun | EndedPart): unknown {
  const isPart = !('state' in ended);
  if (isPart && !ended.succeeded)
    throw new LtsError('INVALID_ARGUMENT', `part ${ended.name} has no result, because it has failed: ${ended.result}`);
  const { state, message } = isPart ? { state: 'SUCCEEDED', message: ended.result } : ended;
  if (!state.endsWith('SUCCEEDED')) refuse('state', state, 'only a run that has succeeded has a result');
  try {
    if (isTruncatedResult(message))
      throw new Error(`it ${truncationOf(message)}; a list has only its beginning, so read the run with get`);
    return checker.read(message);
  } catch (error) {
    throw new LtsError('INVALID_ARGUMENT', `the job has succeeded, but its result cannot be read: ${messageOf(error)}`);
  }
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

function failureHandlerOf(type: string, defaults: Partial<JobInput>): NewFailureHandler {
  const { node_group: group = '', max_retry_times, retry_policy } = defaults;
  return {
    ...onlyDefined({ max_retry_times, retry_policy }),
    node_group: group,
    type,
    handler_type: type + failedSuffix,
  };
}

/** Removes the options that are undefined, which would otherwise replace their defaults. */
function onlyDefined(options: object): object {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
}

/** Adds the name of a part to an error about its payload, so that the row can be found among thousands. */
function namingPart<T>(name: string, make: () => T): T {
  try {
    return make();
  } catch (error) {
    if (!(error instanceof LtsError)) throw error;
    throw new LtsError(error.reason, `part ${name}: ${error.message}`, { field: error.field, cause: error });
  }
}
