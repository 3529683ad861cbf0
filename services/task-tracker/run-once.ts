import { unknownMembersMessage } from '../../shared/job/ends/end-cause.ts';
import { oversizedBytes, tooLargeMessage } from '../../shared/text/result-size.ts';
import { isDeepStrictEqual } from 'node:util';
import type { JournalSave } from '../../shared/grpc/generated/lts/v1/JournalSave.ts';
import type { Journal } from '../../shared/workflow/journal.ts';
import { type JournalChunk, wholeJournal } from '../../shared/workflow/journal-chunks.ts';
import { inCleanContext } from '../../shared/clean-context.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { AttemptOutcome__Output } from '../../shared/grpc/generated/lts/v1/AttemptOutcome.ts';
import type { ListInstancesRequest } from '../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import type { ReadBatchRequest } from '../../shared/grpc/generated/lts/v1/ReadBatchRequest.ts';
import type { ResponseOf, UnaryName } from '../../shared/grpc/methods.ts';
import { newId } from '../../shared/ids.ts';
import { checkJob } from '../../shared/job/check-job.ts';
import { timedOut } from '../../shared/job/failure-output.ts';
import { noKeyToRest } from '../../shared/job/limit-fields.ts';
import { withShorthands } from '../../shared/job/library/shorthands.ts';
import type { JobInput } from '../../shared/job/new-job.ts';
import { plainJson } from '../../shared/text/plain-json.ts';
import { systemClock, type Timer } from '../../shared/time/clock.ts';
import { batchOf, takenBy } from '../../shared/workflow/batches.ts';
import { proxiedStep } from '../../shared/workflow/step-elsewhere.ts';
import type { FeedSink } from './feed/run-feed.ts';
import { OwnerCalls, type OwnerRequest } from './parts/owner-calls.ts';
import { ReportBuffer } from './report/report-buffer.ts';
import { DecodedJob } from './run/decoded-job.ts';
import { startHooks } from './run/hooks.ts';
import { runJob } from './run/run-job.ts';
import { Run } from './run/run.ts';
import { makeRunnerTable, onThisThread } from './run/runner-table.ts';
import type { RunnerJob, Runners, Shard } from './run/runner.ts';
import { messageOfValue } from './run/value-text.ts';
import type { ToStream } from './session/messages.ts';

/** Options of `runOnce`: the values in the runner's context. */
export interface RunOnceOptions {
  /** Number of the attempt, from 1. All before it count as used retries. Default 1. */
  attempt?: number | undefined;
  /** Default: the job's `trigger_time`, or now. */
  scheduledTime?: Date | undefined;
  /** Results of earlier steps by name. A value that is no string goes as JSON. */
  inputs?: Readonly<Record<string, unknown>> | undefined;
  /** The shard to run. Default: shard 0 of a job with shards. The hooks `before` and `after` do not run. */
  shard?: Pick<Shard, 'index' | 'count'> & Partial<Shard>;
  /** The value that an earlier attempt has saved. */
  checkpoint?: unknown;
  /** Values of signals by name. A value that is no string goes as JSON. */
  signals?: Readonly<Record<string, unknown>> | undefined;
  /** Cancels the job when it aborts. */
  signal?: AbortSignal | undefined;
  /** Results of the parts, in the order of adding. An Error makes a part fail. Default: all succeed without a result. */
  partResults?: readonly unknown[] | undefined;
}

/** The end of the attempt of `runOnce`. */
export interface EndedAttempt {
  /** EXCEPTION and LATER would be retried, FAILED would not, and after SLEEPS the run would begin again. */
  outcome: 'SUCCESS' | 'FAILED' | 'EXCEPTION' | 'LATER' | 'SLEEPS' | 'CANCELLED';
  /** The result, or the error with its stack. */
  message: string;
  /** The time that the runner has asked for with LATER or SLEEPS. */
  retryAt: Date | undefined;
  /** Texts of the log. */
  logs: string[];
  /** Values of the feed. */
  emitted: unknown[];
  /** The last progress that was reported. */
  progress: { fraction: number; text: string } | undefined;
  /** The checkpoint that the next attempt would get. */
  checkpoint: unknown;
  /** The parts that were added. Their `taskId` is their name. */
  parts: RunnerJob[];
}

/**
 * Runs one attempt of a job as a worker would, with the hooks of the runners, but without a scheduler. Parts are only
 * recorded. Throws INVALID_ARGUMENT for an invalid job or a workflow, and CONFIG_INVALID for invalid runners.
 */
export async function runOnce(runners: Runners, job: JobInput, options: RunOnceOptions = {}): Promise<EndedAttempt> {
  const run = runOf(job, options);
  const table = makeRunnerTable(runners, onThisThread);
  const calls = new RecordedCalls(run, options.partResults ?? []);
  const reports = new Reports(run);
  const reportBuffer = new ReportBuffer((message) => reports.take(message), systemClock);
  const emitted: unknown[] = [];
  const stopErrors: unknown[] = [];
  const stop = await startHooks(runners, (error) => stopErrors.push(error));
  const cancel = (): void => run.abort('cancelled');
  if (options.signal?.aborted) cancel();
  options.signal?.addEventListener('abort', cancel);
  const mastership = () => ({ master: true, nodeId: 'run-once', token: 1 });
  await new Promise<unknown>((onEnd) => {
    reports.giveUp = () => onEnd(undefined);
    inCleanContext(runJob, run, {
      runners: table,
      reportBuffer,
      clock: systemClock,
      mastership,
      calls,
      openFeed: () => recordingSink(emitted),
      onEnd,
      stopWaitMs: stopTimeoutMs,
    });
  });
  options.signal?.removeEventListener('abort', cancel);
  reportBuffer.flush();
  reports.timeLimit?.cancel();
  await stop();
  if (stopErrors.length > 0) throw stopErrors[0];
  const isLate = run.aborted === 'timeout' && !(run.isMarkedDone && run.outcome === 'ATTEMPT_OUTCOME_SUCCESS');
  const bytes = run.outcome === 'ATTEMPT_OUTCOME_SUCCESS' && oversizedBytes(run.message);
  if (bytes)
    run.settle({ outcome: 'ATTEMPT_OUTCOME_FAILED', message: tooLargeMessage(bytes), truncated: false, retryAt: 0 });
  const outcome: AttemptOutcome__Output = isLate ? 'ATTEMPT_OUTCOME_EXCEPTION' : run.outcome;
  return {
    outcome: outcome.slice('ATTEMPT_OUTCOME_'.length) as EndedAttempt['outcome'],
    message: isLate ? timedOut(run.job.executionTimeoutMs) : textOf(run),
    retryAt: isLate || run.retryAt === 0 ? undefined : new Date(run.retryAt),
    logs: reports.logs,
    emitted,
    progress: reports.progress,
    checkpoint: await calls.checkpoint(),
    parts: [...calls.parts.values()],
  };
}

function recordingSink(emitted: unknown[]): FeedSink {
  return {
    add: ({ json }) => {
      if (json !== '') emitted.push(JSON.parse(json));
    },
    flush: () => Promise.resolve(),
    close: () => undefined,
  };
}

function runOf(given: JobInput, options: RunOnceOptions): Run {
  const { sharding, ...job } = checkJob(withShorthands(given));
  if (job.workflow || job.wait || job.script || job.web_call || job.grpc_call)
    throw new LtsError('INVALID_ARGUMENT', `task ${job.task_id} has no runner of yours; run it with testScheduler`);
  const { attempt = 1, scheduledTime, inputs, checkpoint, signals = {} } = options;
  const shard = options.shard ?? (sharding && { index: 0, count: sharding.count || sharding.parameters?.length || 1 });
  const facts = {
    handle: 1,
    instanceId: job.instance_id || newId(),
    attempt,
    scheduledTime: scheduledTime?.getTime() ?? (Number(job.trigger_time) || systemClock.now()),
    fencingToken: attempt,
    retryTimes: attempt - 1,
    state: {
      checkpoint: plainJson(checkpoint, 'checkpoint'),
      signals: asTexts(signals),
      unseen_signals: [],
      signal_times: {},
    },
  };
  const parameter = sharding?.parameters?.[shard?.index ?? 0] ?? '';
  const own = { ...(inputs && { inputs: asTexts(inputs) }), ...(shard && { shard: { parameter, ...shard } }) };
  return new Run(facts, encodeJob({ ...job, ...own }));
}

function asTexts(values: Readonly<Record<string, unknown>>): Record<string, string> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, messageOfValue(value)]));
}

/** Time that a runner or a step gets to end after its time limit. */
const stopTimeoutMs = 1_000;

/** Collects what the run reports, and keeps its time limit. */
class Reports {
  readonly #run: Run;
  readonly logs: string[] = [];
  progress: EndedAttempt['progress'];
  timeLimit: Timer | undefined;
  /** Called if the runner ignores the end of its time limit. */
  giveUp: () => void = () => undefined;

  constructor(run: Run) {
    this.#run = run;
  }

  take(message: ToStream): void {
    if (message.kind === 'begun')
      this.timeLimit = systemClock.after(message.run.limitMs, () => {
        this.timeLimit = systemClock.after(stopTimeoutMs, this.giveUp);
        this.#run.abort('timeout');
      });
    if (message.kind !== 'report') return;
    for (const { text } of message.lines ?? []) this.logs.push(text);
    for (const { progress: fraction, text } of message.progress ?? []) this.progress = { fraction, text };
  }
}

type ListedPart = Record<'instance_id' | 'state' | 'message', string> & {
  job: Pick<DecodedJob['fields'], 'task_id' | 'parent'>;
};

/** Returns a part in another group as the job that it would be there. */
function withoutProxy(part: DecodedJob): DecodedJob {
  const { task_id, parent } = part.fields;
  const job = proxiedStep(part.fields)?.job;
  return job ? new DecodedJob(encodeJob({ ...job, task_id, parent })) : part;
}

/** Answers the calls of a run in the place of a tracker. Each part has ended as soon as it is added. */
class RecordedCalls extends OwnerCalls {
  #checkpoint: string;
  readonly #chunks: Partial<JournalChunk>[] = [];
  readonly parts = new Map<string, DecodedJob>();
  readonly #run: Run;
  readonly #results: readonly unknown[];

  constructor(run: Run, results: readonly unknown[]) {
    super('', systemClock);
    this.#checkpoint = run.facts.state?.checkpoint ?? '';
    this.#run = run;
    this.#results = results;
  }

  override async call<Name extends UnaryName>(
    signal: AbortSignal,
    name: Name,
    request: OwnerRequest<Name>,
  ): Promise<ResponseOf<Name>> {
    signal.throwIfAborted();
    const { value = '', jobs = [] } = request as { value?: string; jobs?: Buffer[] };
    if (name === 'JobService/RestKey' && !this.#run.job.limitKey) throw noKeyToRest(this.#run.facts.instanceId);
    if (name === 'JobService/SaveCheckpoint') this.#checkpoint = value;
    for (const save of (request as { saves?: JournalSave[] }).saves ?? []) {
      this.#checkpoint = save.value || this.#checkpoint;
      this.#chunks.push(...(save.chunks ?? []));
    }
    if (
      name === 'AdminService/GetInstance' &&
      (request as { instance_id?: string }).instance_id === this.#run.facts.instanceId
    )
      return { instance: this.#ownInstance() } as ResponseOf<Name>;
    if (name === 'JobService/ReadBatch') return this.#batch(request as ReadBatchRequest) as ResponseOf<Name>;
    const instances = name === 'AdminService/ListInstances' ? this.#list(request as ListInstancesRequest) : [];
    return {
      results: jobs.map((bytes) => this.#add(bytes)),
      instances,
      answers: [{}],
      messages: [],
      next_page_token: '',
    } as ResponseOf<Name>;
  }

  /** A journal comes whole, so that a further `runOnce` can take it. */
  async checkpoint(): Promise<unknown> {
    const value: unknown = this.#checkpoint === '' ? undefined : JSON.parse(this.#checkpoint);
    return this.#chunks.length === 0 ? value : wholeJournal(value as Journal, async () => this.#chunks);
  }

  /** The attempt stays the current one. */
  #ownInstance(): object {
    const { facts, job } = this.#run;
    return { job: { node_group: job.nodeGroup }, attempt: facts.attempt, state: 'INSTANCE_STATE_EXECUTING' };
  }

  #add(bytes: Buffer): object {
    const part = withoutProxy(new DecodedJob(bytes));
    const first = this.parts.get(part.taskId);
    const batch = batchOf(first?.fields.parent);
    if (first === undefined) this.parts.set(part.taskId, part);
    else if (batch && batch !== batchOf(part.fields.parent))
      return { outcome: 'SUBMIT_OUTCOME_REJECTED', reason: 'INVALID_ARGUMENT', message: takenBy(batch) };
    else if (!batch && !isDeepStrictEqual(first.fields, part.fields))
      return { outcome: 'SUBMIT_OUTCOME_REJECTED', reason: 'INSTANCE_ID_CONFLICT' };
    return { outcome: 'SUBMIT_OUTCOME_ACCEPTED', instance_id: '' };
  }

  #batch({ batch, page_token: token, max_parallel: room }: ReadBatchRequest): object {
    const results = this.#list({})
      .filter(({ job }) => batchOf(job.parent) === batch)
      .map(({ instance_id, job, state, message: result }) => ({
        name: job.task_id,
        instance_id,
        succeeded: state === 'INSTANCE_STATE_SUCCEEDED',
        result,
        truncated: false,
      }))
      .toReversed();
    const failed = results.filter(({ succeeded }) => !succeeded).length;
    return { ended: true, failed, results, next_page_token: token ? '' : 'results', room };
  }

  /** Lists all parts in these states on one page, newest first. */
  #list({ states = [] }: ListInstancesRequest): ListedPart[] {
    const parts = [...this.parts].map(([name, { fields }], index) => {
      const result = this.#results[index];
      const state = result instanceof Error ? 'INSTANCE_STATE_FAILED' : 'INSTANCE_STATE_SUCCEEDED';
      const message = result instanceof Error ? result.message : messageOfValue(result);
      return {
        instance_id: newId(),
        job: { task_id: name, parent: batchOf(fields.parent) ? fields.parent : null },
        state,
        message,
      } as const;
    });
    return parts.filter(({ state }) => states.length === 0 || states.includes(state)).toReversed();
  }
}

/** A tracker would word the list of unknown members. */
function textOf({ message, endCause }: Run): string {
  return endCause === 'END_CAUSE_UNKNOWN_MEMBERS' ? unknownMembersMessage(message.split('\n')) : message;
}
