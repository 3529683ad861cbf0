import type { RootRun__Output } from '../../../shared/grpc/generated/lts/v1/RootRun.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Mastership } from '../../../shared/master/master-lease.ts';
import { type FixedPeriod, fixedPeriodOf } from '../../../shared/calendar/data-period.ts';
import { type HookMark, hookMarkText } from '../../../shared/shards/hook-mark.ts';
import { capText } from '../../../shared/text/cap-text.ts';
import { truncatedKindOf } from '../../../shared/text/truncated.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { TraceContext } from '../../../shared/trace/trace-context.ts';
import { endedFeedError, type FeedSink, RunFeed } from '../feed/run-feed.ts';
import { partRunner } from '../parts/one-part.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';
import { refuseUnnamedParts } from '../parts/refused-runs.ts';
import { RunParts } from '../parts/run-parts.ts';
import type { ReportBuffer } from '../report/report-buffer.ts';
import { Checkpoints, type SendCheckpoint } from './checkpoints.ts';
import { guardedInputs } from './guarded-inputs.ts';
import type { Run } from './run.ts';
import { RunLog } from './run-log.ts';
import type { Period, RunnerContext, RunnerJob, RunnerLog, Shard } from './runner.ts';
import { milliseconds } from '../../../shared/job/field-checks.ts';

const maxProgressBytes = 1_024;

export interface JobContextDeps {
  reportBuffer: ReportBuffer;
  clock: Clock;
  mastership: () => Mastership;
  namespace?: string | undefined;
  logLines?: number | undefined;
  stopWaitMs?: number | undefined;
  /** Calls to the owner. Undefined in a runner's own thread. */
  calls?: OwnerCalls | undefined;
  openFeed: (run: Run) => FeedSink;
  /** Called when the run only waits for its parts, and needs no slot. */
  onWaiting?: (run: Run) => void;
}

/** Returns `JobContext.unwatched`. A test may pass a context of its own. */
export function unwatched<Context extends RunnerContext>(context: Context): Context {
  return ((context as Partial<JobContext>).unwatched as Context | undefined) ?? context;
}

/** The context of one run. Costly members are created lazily. */
export class JobContext implements RunnerContext {
  readonly #run: Run;
  readonly #deps: JobContextDeps;
  /** The parsed checkpoint, until the next save. */
  #checkpoint: { value: unknown } | undefined;
  #acceptsTruncated = false;

  #unwatched: JobContext | undefined;

  constructor(run: Run, deps: JobContextDeps) {
    this.#run = run;
    this.#deps = deps;
  }

  /** The same context for the worker's own code, whose use of the signal says nothing about the runner. */
  get unwatched(): JobContext {
    if (this.#unwatched === undefined) {
      this.#unwatched = new JobContext(this.#run, this.#deps);
      this.#unwatched.#unwatched = this.#unwatched;
    }
    return this.#unwatched;
  }

  get job(): RunnerJob {
    return this.#run.job;
  }

  get signal(): AbortSignal {
    if (this.#unwatched !== this) this.#run.canSeeAbort = true;
    return this.#run.signal;
  }

  get markDone(): RunnerContext['markDone'] {
    return () => void (this.#run.isMarkedDone = true);
  }

  /** Whether the runner can see an abort. */
  get canSeeAbort(): boolean {
    return this.#run.canSeeAbort;
  }

  /** The setting `stopWaitMs` of the worker, if it has one. */
  get stopWaitMs(): number | undefined {
    return this.#deps.stopWaitMs;
  }

  /** Notes that the error of a call shows an abort to the runner, which may catch it. */
  #rethrow(error: unknown): never {
    if (this.#run.aborted !== undefined) this.#run.canSeeAbort = true;
    throw error;
  }

  get instanceId(): string {
    return this.#run.facts.instanceId;
  }

  get attempt(): number {
    return this.#run.facts.attempt;
  }

  get hasNextReader(): boolean {
    return this.#run.facts.hasNextReader === true;
  }

  get scheduledTime(): Date {
    return new Date(this.root.scheduled_time);
  }

  get scheduled(): boolean {
    return this.root.scheduled;
  }

  get period(): Period | undefined {
    const fixed = this.fixedPeriod;
    return fixed && { from: new Date(fixed.from), until: new Date(fixed.until), date: fixed.date };
  }

  /** The period in the form that steps, shards and parts get. */
  get fixedPeriod(): FixedPeriod | undefined {
    const { data_period: period, time_zone: zone } = this.#run.job.fields;
    return period ? fixedPeriodOf(period, zone, this.root.scheduled_time) : undefined;
  }

  get rootTaskId(): string {
    return this.root.task_id;
  }

  /** The outermost run, which may be this one. */
  get root(): RootRun__Output {
    const { job, facts } = this.#run;
    return (
      job.fields.root_run ?? { task_id: job.taskId, scheduled_time: facts.scheduledTime, scheduled: job.scheduled }
    );
  }

  /** Time at which this run itself was first due. Workflows use it. */
  get dueAt(): number {
    return this.#run.facts.scheduledTime;
  }

  get fencingToken(): number {
    return this.#run.facts.fencingToken;
  }

  get retryTimes(): number {
    return this.#run.facts.retryTimes;
  }

  get shard(): Shard {
    return this.#run.job.shard;
  }

  get namespace(): string {
    return this.#deps.namespace ?? '';
  }

  get mastership(): Mastership {
    return this.#deps.mastership();
  }

  get trace(): TraceContext | undefined {
    return this.#run.trace;
  }

  get runPart(): RunnerContext['runPart'] {
    return partRunner(this.runParts);
  }

  get runParts(): RunnerContext['runParts'] {
    return (name, parts, options) => this.parts.batches.run(name, parts, options);
  }

  get addParts(): RunnerContext['addParts'] {
    return (parts) => this.parts.addForRunner(parts);
  }

  get checkpoint(): unknown {
    const text = this.#run.checkpoints?.text ?? this.#run.facts.state?.checkpoint;
    return (this.#checkpoint ??= { value: text ? JSON.parse(text) : undefined }).value;
  }

  get now(): RunnerContext['now'] {
    return () => this.#deps.clock.now();
  }

  get signals(): Readonly<Record<string, string>> {
    // Without a prototype, a name such as "constructor" is no signal.
    return Object.assign(Object.create(null) as Record<string, string>, this.#run.facts.state?.signals);
  }

  /** Returns the time at which a signal came, or 0 if it came before the run. */
  arrivalOf(name: string): number {
    return Number(this.#run.facts.state?.signal_times?.[name]) || 0;
  }

  get save(): RunnerContext['save'] {
    return (value) => {
      const saved = this.#checkpoints().save(value);
      saved.catch((error: unknown) => this.#rethrow(error)).catch(() => undefined);
      // A runner that changes the checkpoint in place keeps its object.
      if (value !== this.#checkpoint?.value) this.#checkpoint = undefined;
      return saved;
    };
  }

  sendCheckpointsWith(send: SendCheckpoint): void {
    this.#checkpoints().send = send;
  }

  /** The mark that an earlier attempt of a run with shards has stored. */
  get hookMark(): HookMark | undefined {
    return this.#run.facts.hookMark;
  }

  /** Stores whether this attempt has begun the hook `after`. */
  markHook(hasBegun: boolean): Promise<void> {
    const { attempt, state } = this.#run.facts;
    return this.#checkpoints().mark(hookMarkText({ attempt, hasBegun }), state?.checkpoint ?? '');
  }

  #checkpoints(): Checkpoints {
    const [run, { calls }] = [this.#run, this.#deps];
    if (calls === undefined)
      throw new LtsError('UNSUPPORTED', 'a runner with thread: true cannot save a checkpoint; leave thread out');
    const attempt = { instance_id: this.instanceId, node_group: run.job.nodeGroup, fencing_token: this.fencingToken };
    run.checkpoints ??= new Checkpoints(attempt, calls);
    if (run.endedAt !== 0 || run.aborted === 'lost') run.checkpoints.close();
    return run.checkpoints;
  }

  get restKey(): RunnerContext['restKey'] {
    return async (given) => {
      const delay = milliseconds(typeof given === 'number' ? Math.ceil(given) : given, 'delay') as number;
      const attempt = {
        instance_id: this.instanceId,
        node_group: this.#run.job.nodeGroup,
        fencing_token: this.fencingToken,
      };
      await this.calls
        .call(this.#run.signal, 'JobService/RestKey', { ...attempt, delay })
        .catch((error: unknown) => this.#rethrow(error));
    };
  }

  /** Returns the context that the run would have in a thread of its own. */
  asInThread(): JobContext {
    return new JobContext(this.#run, { ...this.#deps, calls: undefined });
  }

  /** The worker's clock, for its own runners. */
  get clock(): Clock {
    return this.#deps.clock;
  }

  /** Tells a test scheduler when the run only waits, so that its time may move. */
  idleWhen(isIdle: () => boolean): void {
    this.#run.isIdle = isIdle;
  }

  get hasCalls(): boolean {
    return this.#deps.calls !== undefined;
  }

  /** Calls to the owner, for the worker's own runners. */
  get calls(): OwnerCalls {
    const { calls } = this.#deps;
    if (calls === undefined) throw new LtsError('UNSUPPORTED', 'a thread of its own has no connection to the owner');
    return calls;
  }

  get inputs(): Readonly<Record<string, string>> {
    const { inputs, type } = this.#run.job;
    // Built-in runners pass all inputs on, whichever are used.
    return guardedInputs(inputs, () => this.#acceptsTruncated || type.startsWith('lts.'));
  }

  get truncatedInputs(): readonly string[] {
    this.#acceptsTruncated = true;
    return Object.keys(this.inputs).filter((name) => truncatedKindOf(this.inputs[name] ?? ''));
  }

  /** The parts of the run, for the worker's own runners. */
  get parts(): RunParts {
    const { calls, reportBuffer } = this.#deps;
    if (calls === undefined)
      throw new LtsError('UNSUPPORTED', 'a runner with thread: true cannot add parts; leave thread out');
    const run = this.#run;
    const { handle, instanceId, fencingToken, hasParts = false } = run.facts;
    const { nodeGroup, isPart, repeats } = run.job;
    const mayHaveAdded = hasParts || (isPart && this.attempt > 1);
    const onWaiting = (canHandOver: boolean): void => {
      reportBuffer.waits(handle, canHandOver);
      this.#deps.onWaiting?.(run);
    };
    const { root, signal, log } = this.unwatched;
    return (run.parts ??= new RunParts(
      {
        instanceId,
        fencingToken,
        attempt: this.attempt,
        nodeGroup,
        isPart,
        isAtMostOnce: run.job.fields.on_worker_loss === 'ON_WORKER_LOSS_FAIL',
        repeats,
        root,
        limitKey: run.job.limitKey,
        period: this.fixedPeriod,
        trace: run.trace,
        signal,
        checkStoredParts: () =>
          mayHaveAdded || repeats ? refuseUnnamedParts(this.unwatched, mayHaveAdded) : undefined,
        onWaiting,
        rethrow: (error) => this.#rethrow(error),
        onWaited: () => reportBuffer.hasWaited(handle),
        onFirstAdd: () => reportBuffer.addsParts(handle),
        warn: (text) => log.warn(text),
      },
      calls,
    ));
  }

  get log(): RunnerLog {
    const run = this.#run;
    run.log ??= new RunLog(run.facts.handle, this.#deps);
    if (run.endedAt !== 0) run.log.close();
    return run.log;
  }

  /** The feed of the attempt, for steps and for a runner's own thread. */
  get feed(): RunFeed {
    const run = this.#run;
    run.feed ??= new RunFeed(this.#deps.openFeed(run));
    if (run.endedAt !== 0 || run.aborted === 'lost') run.feed.sink.close(endedFeedError('the attempt'));
    return run.feed;
  }

  get emit(): RunnerContext['emit'] {
    return (value) => this.feed.emit(value);
  }

  get progress(): (fraction: number, text?: string) => void {
    return (fraction, text = '') => {
      if (this.#run.endedAt !== 0) return;
      const progress = Number.isFinite(fraction) ? Math.min(Math.max(fraction, 0), 1) : 0;
      this.#deps.reportBuffer.progress({
        handle: this.#run.facts.handle,
        progress,
        text: capText(String(text), maxProgressBytes).text,
      });
    };
  }
}
