import { checkCallerFolder } from '../../shared/access/access-folder.ts';
import { Messages } from './jobs/messages.ts';
import { watchFolder } from '../../shared/access/access-warnings.ts';
import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { hostname } from 'node:os';
import { unknownOptions } from '../../shared/config/unknown-options.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { requireAccepted } from '../../shared/grpc/submit-refusal.ts';
import type { CancelJobResponse__Output } from '../../shared/grpc/generated/lts/v1/CancelJobResponse.ts';
import type { SubmitResult__Output } from '../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { Instance__Output } from '../../shared/grpc/generated/lts/v1/Instance.ts';
import type { ListInstancesResponse__Output } from '../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import type { EraseJobsResponse__Output } from '../../shared/grpc/generated/lts/v1/EraseJobsResponse.ts';
import type { RetryJobsResponse__Output } from '../../shared/grpc/generated/lts/v1/RetryJobsResponse.ts';
import type { RunNowResponse__Output } from '../../shared/grpc/generated/lts/v1/RunNowResponse.ts';
import type { GroupMaster__Output } from '../../shared/grpc/generated/lts/v1/GroupMaster.ts';
import { type Logger, loggerOf } from '../../shared/log/logger.ts';
import {
  MasterLease,
  type MasterListener,
  type Mastership,
  notifyListeners,
} from '../../shared/master/master-lease.ts';
import { accessFor, clockFor } from '../../shared/grpc/in-process.ts';
import { systemClock, type Timer } from '../../shared/time/clock.ts';
import { callOwner } from './discover/call-owner.ts';
import type { FeedItem } from '../../shared/feed/feed-item.ts';
import { followFeed, type FollowFeedOptions } from './feeds/follow-feed.ts';
import { cancelMatching, cancelRun, eraseRuns, retryRuns } from './jobs/change-runs.ts';
import { checkJobFilter, checkJobName, isCancelFilter } from './jobs/check-requests.ts';
import type { JobCancel, JobFilter, RunCancel, RunErasure, RunName, RunRetry } from './jobs/check-requests.ts';
import { followLogs, type FollowLogsOptions, type LogLine, readLogs } from './jobs/read-logs.ts';
import {
  type Attempt,
  countRuns,
  explainRun,
  type Explanation,
  findAwaited,
  followingSubmit,
  searchRun,
  type GroupCounts,
  readAttempts,
} from './jobs/read-runs.ts';
import { runJob, type RunJobDeps, type RunOptions, waitForSuccess } from './jobs/run-job.ts';
import { callTimeoutMs, signalJob } from './jobs/signal-job.ts';
import { type RunMethods, withRunMethods } from './jobs/submitted-run.ts';
import { EndWaiter, readInstance } from './jobs/wait-for-end.ts';
import { Limits } from './limits/limits.ts';
import { clientMetrics } from './metrics.ts';
import { type JobClientOptions, knownOptions } from './options.ts';
import { type ClientDeps, wireClient } from './wire-client.ts';
import { toRouter } from './discover/to-router.ts';
import { type ResultHandler, ResultReceiver, type ResultSubscription } from './results/result-receiver.ts';
import { groupForm } from '../../shared/job/job-names.ts';
import { Tracer, tracingProblems } from '../../shared/trace/open-telemetry.ts';
import type { TraceContext } from '../../shared/trace/trace-context.ts';
import { inNamespace, namespaceProblems } from '../../shared/namespace/names.ts';
import { type AppliedDefinitions, applyDefinitions, type Definitions } from './schedules/apply.ts';
import { Calendars } from './schedules/calendars.ts';
import { Schedules } from './schedules/schedules.ts';
import type { JobInput } from '../../shared/job/new-job.ts';
import { type ResultType, type TypedJob, withReaderOf, withResultOf } from '../../shared/job/library/typed-job.ts';
import { fromValues } from './submit/pending-job.ts';
import { refusedValue, ResultList } from './submit/submitter.ts';
import { atTestTime } from './submit/test-time.ts';
import { withSendSpan } from './submit/send-span.ts';
import { insertRow } from './transactional/insert-row.ts';
import { preparedRow } from './transactional/outbox-row.ts';
import type { Relay, RelayOptions, Transaction } from './transactional/types.ts';
import { Workflows } from './workflows/workflows.ts';
import { sendBatch } from './submit/send-batch.ts';

/** A run of a job. */
export type Instance = Instance__Output;

/** Outcome of a submit. */
export type SubmittedJob = SubmitResult__Output;
/** The outcome of a submit, with the methods of its run. `Result` comes from the `result` schema of the job's type. */
export type SubmittedTypedJob<Result = unknown> = SubmittedJob & ResultType<Result> & RunMethods<Result>;

/** Outcome of a cancel. */
export type CancelledJobs = CancelJobResponse__Output;

/** Timeout of a search, which may scan many rows. */
const searchTimeoutMs = 10_000;

/** Options of `onResult`. */
export interface ResultOptions {
  /** Maximum number of concurrent handlers, and of results that a tracker may send ahead. Default 100. */
  maxInFlight?: number | undefined;
}

/**
 * Submits jobs and receives their results.
 *
 * ```ts
 * const client = new JobClient({ trackers: ['127.0.0.1:7401'], nodeGroup: 'shop' });
 * await client.submit({ task_id: 'order-1', node_group: 'mail', payload: 'hello' });
 * await client.close();
 * ```
 */
export class JobClient {
  /** Manages existing schedules. To create one, submit it like any job, or declare it with `apply`. */
  readonly schedules: Schedules;
  /** Manages the calendars of schedules. */
  readonly calendars: Calendars;
  /** Sets the limits of groups and keys. */
  readonly limits: Limits;
  /** Sends messages to durable runs. */
  readonly messages: Messages = new Messages(
    () => this.#open,
    (job) => this.#prepareStart(job),
  );
  /** Lists the steps of workflow runs, changes running ones, and decides about approvals. */
  readonly workflows: Workflows;
  readonly #deps: ClientDeps;
  readonly #nodeGroup: string;
  readonly #namespace: string;
  readonly #nodeId: string;
  readonly #log: Logger;
  readonly #tracer: Tracer | undefined;
  readonly #receivers = new Set<ResultReceiver>();
  readonly #lease: MasterLease;
  readonly #masterListeners = new Set<MasterListener>();
  readonly #closing = new AbortController();
  readonly #accessWatch: Timer | undefined;
  readonly #waiter: EndWaiter;
  #closed: Promise<void> | undefined;

  /** Connects in the background. Throws INVALID_ARGUMENT, or an error from opening the FailStore. */
  constructor(options: JobClientOptions) {
    const { nodeGroup: givenGroup = '', namespace = '' } = options;
    const log = loggerOf(options.log);
    const problems = [
      ...unknownOptions(options, knownOptions),
      ...tracingProblems(options.tracing),
      ...namespaceProblems(namespace),
    ];
    if (problems.length > 0) throw new LtsError('INVALID_ARGUMENT', problems.join('\n'));
    const nodeGroup = inNamespace(namespace, givenGroup);
    if (nodeGroup !== '' && !groupForm.test(nodeGroup))
      throw new LtsError(
        'INVALID_ARGUMENT',
        `nodeGroup is ${JSON.stringify(nodeGroup)}; give 1 to 64 of the characters A-Z a-z 0-9 . _ : -`,
      );
    // Each awaited job adds a listener.
    setMaxListeners(0, this.#closing.signal);
    this.#nodeGroup = nodeGroup;
    this.#namespace = namespace;
    this.#nodeId = options.nodeId ?? defaultNodeId(nodeGroup, options.dataDir !== undefined);
    this.#log = log;
    this.#tracer = options.tracing && new Tracer(options.tracing);
    const clock = clockFor(options.trackers);
    this.#lease = new MasterLease(clock, (mastership) => this.#mastershipChanged(mastership));
    const access = options.access ?? accessFor(options.trackers);
    const router = toRouter({ ...options, access }, log, clock);
    if (options.access !== undefined) checkCallerFolder(options.access, systemClock.now());
    const timeoutMs = options.submitTimeout ?? (options.gateway === undefined ? 3_000 : 10_000);
    try {
      this.#deps = wireClient({
        router,
        log,
        clock,
        access,
        namespace,
        submitTimeoutMs: timeoutMs,
        dataDir: options.dataDir,
        nodeId: this.#nodeId,
        scope: {
          cluster: '',
          nodeGroup,
          endpoints: [...(options.trackers ?? []), ...(options.gateway === undefined ? [] : [options.gateway])],
        },
        failStoreBytes: options.failStoreSize ?? 256 * 1024 * 1024,
      });
    } catch (error) {
      router.close();
      throw error;
    }
    this.#accessWatch = watchFolder(options.access, log, systemClock);
    this.#waiter = new EndWaiter(this.#deps);
    this.calendars = new Calendars(this.#deps, timeoutMs, () => this.#requireOpen());
    this.schedules = new Schedules(this.#deps, timeoutMs, () => this.#requireOpen(), this.#nodeGroup);
    this.limits = new Limits(this.#deps, timeoutMs, () => this.#requireOpen());
    this.workflows = new Workflows(this.#deps, () => this.#requireOpen());
  }

  /**
   * Submits one job. Resolves when it is durable: ACCEPTED, DUPLICATE_IGNORED, REPLACED, or STORED_LOCALLY on this disk.
   * Throws LtsError otherwise. If its `mayBeStored` is true, the outcome is unknown and the job may run: send it again
   * with the same `request_id`, or with `instance_id: error.instanceId`.
   */
  submit<Result>(job: TypedJob<Result>): Promise<SubmittedTypedJob<Result>>;
  submit(job: JobInput): Promise<SubmittedTypedJob>;
  /**
   * Inserts the job into the table `lts_submit` in your transaction, so that it exists if and only if that commits. It needs a
   * relay. An invalid job throws at once, so that it also ends a transaction whose function is not async. Await the run's
   * result only after the commit. The outcome is STORED_LOCALLY.
   */
  submit<Result>(job: TypedJob<Result>, options: { db: Transaction }): Promise<SubmittedTypedJob<Result>>;
  submit(job: JobInput, options: { db: Transaction }): Promise<SubmittedTypedJob>;
  submit(job: JobInput, options?: { db: Transaction }): Promise<SubmittedTypedJob> {
    // Array.map passes an index.
    if (typeof options === 'object') return this.#submitInTransaction(job, options.db);
    if (this.#tracer === undefined) return this.#submit(job);
    return withSendSpan(this.#tracer, [job], (trace) => this.#submit(job, trace));
  }

  async #submit(job: JobInput, trace?: TraceContext): Promise<SubmittedTypedJob> {
    this.#requireOpen();
    const list = new ResultList(1, this.#deps.submitter.outcomes);
    const pending = fromValues(atTestTime(job, this.#deps.clock), this.#nodeGroup, list, 0, trace, this.#namespace);
    if (!this.#deps.submitter.hasRoom) await this.#deps.submitter.whenRoom();
    this.#deps.submitter.submit(pending);
    const [result] = (await list.all()) as [SubmittedJob];
    return this.#runOf(job, requireAccepted(result, ` (instance_id ${pending.instanceId})`));
  }

  #submitInTransaction(job: JobInput, db: Transaction): Promise<SubmittedTypedJob> {
    const { row, reply } = preparedRow(job, this.#namespace, this.#tracer, this.#nodeGroup);
    return insertRow(db, row).then(() => this.#runOf(job, reply));
  }

  /** A start bypasses the FailStore, because its message cannot wait there. */
  #prepareStart(job: JobInput): () => Promise<string> {
    const deps = this.#open;
    const list = new ResultList(1, this.#deps.submitter.outcomes);
    const checked = fromValues(atTestTime(job, deps.clock), this.#nodeGroup, list, 0, undefined, this.#namespace);
    const pending = { ...checked, noFailStore: true as const };
    return async () => {
      const { jobs: unsent, why } = await sendBatch(deps, [pending], callTimeoutMs);
      if (unsent.length > 0) throw why;
      const result = requireAccepted((await list.all())[0] as SubmittedJob, '');
      return result.existing_instance_id || result.instance_id;
    };
  }

  /**
   * Submits any number of jobs and returns one result per job, in order. Throws only if the client is closed: an
   * unconfirmed job has the outcome REJECTED and a reason. With `may_be_stored` it may run anyway: send it again with
   * its `instance_id`. Applies backpressure while too many jobs are in flight.
   */
  submitMany<Result>(jobs: readonly TypedJob<Result>[]): Promise<SubmittedTypedJob<Result>[]>;
  submitMany(jobs: readonly JobInput[]): Promise<SubmittedTypedJob[]>;
  async submitMany(jobs: readonly JobInput[]): Promise<SubmittedTypedJob[]> {
    this.#requireOpen();
    if (!Array.isArray(jobs)) throw new LtsError('INVALID_ARGUMENT', 'jobs is no array; give one, such as [...jobs]');
    if (this.#tracer === undefined) return this.#submitMany(jobs);
    return withSendSpan(this.#tracer, jobs, (trace) => this.#submitMany(jobs, trace));
  }

  async #submitMany(jobs: readonly JobInput[], trace?: TraceContext): Promise<SubmittedTypedJob[]> {
    const list = new ResultList(jobs.length, this.#deps.submitter.outcomes);
    const { submitter, clock } = this.#deps;
    for (let index = 0; index < jobs.length; index++) {
      if (!submitter.hasRoom) await submitter.whenRoom();
      try {
        const job = atTestTime(jobs[index], clock);
        submitter.submit(fromValues(job, this.#nodeGroup, list, index, trace, this.#namespace));
      } catch (error) {
        list.settle(index, refusedValue(error));
      }
    }
    return (await list.all()).map((result, index) => this.#runOf(jobs[index], result));
  }

  #runOf(job: JobInput | undefined, reply: SubmittedJob): SubmittedTypedJob {
    return withReaderOf(job, withRunMethods(this, job?.node_group ?? '', reply));
  }

  /** Submits the committed rows of lts_submit, until the relay or the client is closed. Start one in every replica. */
  relay(options: RelayOptions): Relay {
    this.#requireOpen();
    return this.#deps.relays.start(options);
  }

  /**
   * Cancels a job by `instance_id`, or by `node_group` with `request_id` or `task_id`. The outcome is STORED_LOCALLY if
   * the job is still in this FailStore; finding it there needs `node_group`. With a filter of `list`, it cancels all
   * live jobs of the group that match, and `instance_count` may be 0. With `skip_handlers`, no `onCancel` runs.
   * Throws LtsError: INSTANCE_NOT_FOUND, INVALID_ARGUMENT, NO_TRACKER.
   */
  async cancel(request: RunCancel | JobCancel): Promise<CancelledJobs> {
    if (isCancelFilter(request)) return cancelMatching(this.#open, request);
    // The id of a duplicate cancels nothing, because the run that absorbed it is another submitter's.
    return followingSubmit(this.#open, request, () => cancelRun(this.#open, request));
  }

  /**
   * Submits a job and resolves with its run once that has SUCCEEDED, even across a failover. `message` is the runner's
   * result, and the job has no payload. Rejects with JobFailed on any other end, with DUPLICATE_IGNORED if another job
   * of the task is waiting, and with the errors of `submit`. A timeout or abort ends the wait, not the job. The job of
   * a type with a `result` schema adds a typed `result`, and rejects with INVALID_ARGUMENT if that was truncated.
   */
  run<Result>(job: TypedJob<Result>, options?: RunOptions): Promise<Instance & { result: Result }>;
  run(job: JobInput, options?: RunOptions): Promise<Instance>;
  async run(job: JobInput, options: RunOptions = {}): Promise<Instance> {
    return runJob(this.#runDeps, job, options);
  }

  /**
   * Waits like `run` for a job that was submitted before. Throws INSTANCE_NOT_FOUND. For the reply to the submit of a
   * typed job, the run has its typed `result`; reading that throws INVALID_ARGUMENT if it does not fit.
   */
  wait<Result>(
    run: SubmittedTypedJob<Result>,
    options?: RunOptions,
  ): Promise<unknown extends Result ? Instance : Instance & { result: Result }>;
  wait(run: RunName, options?: RunOptions): Promise<Instance>;
  async wait(run: RunName, options: RunOptions = {}): Promise<Instance> {
    const { instance_id: id, task_id: task = '', request_id: request } = checkJobName(run);
    const name = { name: id || request || task, id };
    const end = await waitForSuccess(this.#runDeps, name, (signal) => findAwaited(this.#deps, run, signal), options);
    return withResultOf(run, end);
  }

  get #runDeps(): RunJobDeps {
    return {
      submit: (job) => this.submit(job),
      find: (run, signal) => searchRun(this.#deps, run, {}, signal),
      waiter: this.#waiter,
      clock: this.#open.clock,
      closed: this.#closing.signal,
    };
  }

  /** Counts the waiting, ready and executing runs of a group, and its workers. */
  async counts(group: string): Promise<GroupCounts> {
    return countRuns(this.#open, group);
  }

  /** Lists the attempts of a run, oldest first. */
  async attempts(run: RunName): Promise<Attempt[]> {
    return readAttempts(this.#open, run);
  }

  /** Returns the log of a run, oldest line first. Lines may arrive shortly after its end. */
  async logs(run: RunName): Promise<LogLine[]> {
    return readLogs(this.#open, run);
  }

  /** Yields the lines of a run's log as they come, until the run has ended. To resume, pass the `cursor` of a line as `after`. */
  async *followLogs(run: RunName, options: FollowLogsOptions = {}): AsyncGenerator<LogLine> {
    yield* followLogs(this.#open, run, options);
  }

  /**
   * Yields what a run emits, in order and each item once, from its start or `after` a cursor. The last item is its end.
   * It also works after the run has ended, and waits through a failover. `Value` is not checked.
   */
  followFeed<Value = unknown>(run: RunName, options: FollowFeedOptions = {}): AsyncGenerator<FeedItem<Value>> {
    const signal = AbortSignal.any([this.#closing.signal, ...(options.signal ? [options.signal] : [])]);
    return followFeed(this.#open, run, options.after ?? '', signal) as AsyncGenerator<FeedItem<Value>>;
  }

  /** Says why a run or schedule waits, as `lts job explain` does. */
  async explain(run: RunName): Promise<Explanation> {
    return explainRun(this.#open, run);
  }

  /**
   * Makes the schedules of an owner equal to these. Safe at each start of each replica: dropped ones are deleted, a
   * suspension stays, and a lower revision changes nothing and resolves with `superseded`. Throws LtsError.
   */
  async apply(definitions: Definitions): Promise<AppliedDefinitions> {
    return applyDefinitions(this.#open, this.#nodeGroup, definitions);
  }

  /** Returns the metrics of this client in the text format of Prometheus, for the application's own `/metrics`. */
  metrics(): string {
    return clientMetrics(this.#deps);
  }

  /**
   * Returns a run with its job, by `instance_id` or as the newest run of a task. `run_state` has the checkpoint and the
   * signals unless it has succeeded, for callers who may see payloads, and `parts` counts its parts. Throws INSTANCE_NOT_FOUND.
   */
  async get(name: RunName): Promise<Instance> {
    return readInstance(this.#open, { ...checkJobName(name), with_parts: true, follow_submit: true });
  }

  /**
   * Returns a page of runs, newest first. With `with_jobs: false` it is faster, but their jobs have no payloads, parameters
   * and options, and `job_incomplete` says so. A page may be short although there is a next one.
   */
  async list(filter: JobFilter = {}): Promise<ListInstancesResponse__Output> {
    this.#requireOpen();
    const request = { ...checkJobFilter(filter), with_jobs: filter.with_jobs ?? true };
    return callOwner(this.#deps, 'AdminService/ListInstances', request, searchTimeoutMs);
  }

  /**
   * Runs ended jobs of a group again: one by `instance_id`, or a page of matching jobs. Call again with `page_token`
   * until `next_page_token` is empty. Each ended run is repeated at most once, so you can repeat the call. A run
   * that has not succeeded keeps the work that is done, unless `from_start` is set.
   */
  async retry(request: RunRetry): Promise<RetryJobsResponse__Output> {
    return retryRuns(this.#open, request);
  }

  /**
   * Erases the content of ended runs for good: one by `instance_id`, or a page of matching runs. Call again with
   * `page_token` until `next_page_token` is empty.
   */
  async erase(request: RunErasure): Promise<EraseJobsResponse__Output> {
    return eraseRuns(this.#open, request);
  }

  /**
   * Makes a waiting run ready now, ahead of all others. `causes` says why it still waits, such as for a pause. Throws
   * INSTANCE_NOT_FOUND, or NOT_CHANGEABLE if it has ended.
   */
  async runNow(name: RunName): Promise<RunNowResponse__Output> {
    const { instance_id, job } = await this.get(name);
    return callOwner(
      this.#deps,
      'JobService/RunNow',
      { instance_id, node_group: job?.node_group ?? '' },
      searchTimeoutMs,
    );
  }

  /**
   * Stores a signal in a live run, and resolves with the id of the run. It ends the steps that wait for it, now or later.
   * It wakes a sleeping run, but a durable sleep goes on. A value that is no string goes as JSON. The first value of a name stays. Throws
   * INSTANCE_NOT_FOUND, INVALID_ARGUMENT, or NOT_CHANGEABLE if the run has ended or has another value of that name.
   */
  async signal(run: RunName, name: string, value?: unknown): Promise<string> {
    return followingSubmit(this.#open, run, (found) => signalJob(this.#open, found, name, value));
  }

  /**
   * Receives the results of the client's group (`nodeGroup`) until the subscription is closed. A result is acknowledged
   * when the handler resolves, and redelivered later if it throws. Delivery is at-least-once, so deduplicate by
   * `feedback_id` if necessary.
   */
  onResult(handler: ResultHandler, options: ResultOptions = {}): ResultSubscription {
    this.#requireOpen();
    if (this.#nodeGroup === '')
      throw new LtsError('INVALID_ARGUMENT', 'the client has no nodeGroup; name the group whose results it receives');
    const { maxInFlight = 100 } = options;
    if (!Number.isInteger(maxInFlight) || maxInFlight < 1 || maxInFlight > 10_000)
      throw new LtsError('INVALID_ARGUMENT', `maxInFlight is ${String(maxInFlight)}; give 1 to 10,000`);
    const { router, clients, clock } = this.#deps;
    const hello = { submit_node_group: this.#nodeGroup, client_id: this.#nodeId, max_in_flight: maxInFlight };
    const master = {
      onMaster: (said: GroupMaster__Output) => this.#lease.heard(said),
      masterToken: () => this.#lease.token,
      clientTime: () => this.#lease.time,
    };
    const receiver = new ResultReceiver(
      { router, clients, clock, log: this.#log, hello, ...master },
      handler,
      maxInFlight,
    );
    this.#receivers.add(receiver);
    const close = async (): Promise<void> => {
      await receiver.close();
      this.#receivers.delete(receiver);
    };
    return { close, [Symbol.asyncDispose]: close };
  }

  /** The master of the client's group, as far as this client knows. */
  get mastership(): Mastership {
    return this.#lease.mastership;
  }

  /**
   * Calls the listener whenever the master of the client's group changes, and at once if it is already known. A client
   * is a member of its group while it receives results (`onResult`). A paused process may briefly still believe that it
   * is the master, so store the token with the master's writes and refuse smaller ones.
   */
  onMaster(listener: MasterListener): Disposable & { close(): void } {
    this.#requireOpen();
    this.#masterListeners.add(listener);
    if (this.mastership.token > 0) listener(this.mastership);
    const close = (): void => void this.#masterListeners.delete(listener);
    return { close, [Symbol.dispose]: close };
  }

  /**
   * Disconnects gracefully. First waits for running handlers (at most 10 s), for their acknowledgements to be stored (3
   * s), and for the replies to pending submits.
   */
  close(): Promise<void> {
    // Deferred, so that callbacks triggered by the close find the client closed.
    return (this.#closed ??= Promise.resolve().then(() => this.#close()));
  }

  /** Like close(), for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#closing.abort(new LtsError('CANCELLED', 'the JobClient was closed; the job continues'));
    this.#lease.close();
    this.#accessWatch?.cancel();
    await Promise.all([...this.#receivers].map((receiver) => receiver.close()));
    await this.#deps.close();
  }

  #mastershipChanged(mastership: Mastership): void {
    this.#log.info('master.changed', { group: this.#nodeGroup, ...mastership });
    notifyListeners(this.#masterListeners, mastership, this.#log);
  }

  get #open(): ClientDeps {
    this.#requireOpen();
    return this.#deps;
  }

  #requireOpen(): void {
    if (this.#closed !== undefined) throw new LtsError('CANCELLED', 'the JobClient is closed; make a new one');
  }
}

/**
 * Returns the default node id. It is stable with a data folder, so that the client finds its stored jobs again, and
 * otherwise unique.
 */
function defaultNodeId(nodeGroup: string, isStable: boolean): string {
  const name = `${hostname()}-${nodeGroup === '' ? 'client' : nodeGroup}`;
  return isStable ? name.slice(0, 128) : `${name.slice(0, 119)}-${randomBytes(4).toString('hex')}`;
}
