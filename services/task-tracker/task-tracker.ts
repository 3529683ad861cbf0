import { checkCallerFolder } from '../../shared/access/access-folder.ts';
import { watchFolder } from '../../shared/access/access-warnings.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { accessFor, clockFor, isInProcess } from '../../shared/grpc/in-process.ts';
import { newId } from '../../shared/ids.ts';
import { type Logger, loggerOf } from '../../shared/log/logger.ts';
import { oneTimeEvent } from '../../shared/one-time-event.ts';
import { type MasterListener, type Mastership, notifyListeners } from '../../shared/master/master-lease.ts';
import { isBundled } from '../../shared/on-demand.cjs';
import { version } from '../../shared/version.ts';
import { noSecrets, readSecrets } from '../../shared/secrets/secrets-file.ts';
import { type Clock, systemClock, type Timer } from '../../shared/time/clock.ts';
import { withDeadline } from '../../shared/time/deadline.ts';
import { Tracer } from '../../shared/trace/open-telemetry.ts';
import { announcedTags } from './announced-tags.ts';
import { OwnerCalls } from './parts/owner-calls.ts';
import { readConnections } from '../../shared/calls/connections.ts';
import { ReportBuffer } from './report/report-buffer.ts';
import { loadRunners, loadTracing, runnersUrl } from './run/load-runners.ts';
import { startHooks } from './run/hooks.ts';
import { RunnerPool } from './run/runner-pool.ts';
import { makeRunnerTable, onThisThread, withCuts } from './run/runner-table.ts';
import type { Runners } from './run/runner.ts';
import { ThreadRunners } from './run/thread-runners.ts';
import { type CheckedOptions, checkOptions } from './check-options.ts';
import { WorkerMetrics } from './metrics.ts';
import type { TaskTrackerOptions } from './options.ts';
import type { ThreadSettings, ToMain, UndeliveredResult } from './session/messages.ts';
import { directLogOf } from './session/port-logger.ts';
import { type StreamListener, type StreamSide, StreamThread } from './session/stream-thread.ts';
import { TaskClaims } from './session/task-claims.ts';
import { typeRulesOf } from './typed/declared-rules.ts';
import { IdleRunners } from './typed/idle-runners.ts';
import type { Run } from './run/run.ts';

/** Time of a shutdown beyond `graceMs` and `deliverMs`. With it, the sum stays below the 60 s of the deploy files. */
const shutdownReserveMs = 9_000;
/** Minimum time for stop hooks and the export of spans, however late the shutdown is. */
const minCleanUpMs = 5_000;
/** Maximum number of ids in the warning about undelivered results. */
const maxLoggedIds = 20;

/**
 * A worker, which gets the jobs of its group from JobTrackers and runs them.
 *
 *     const worker = new TaskTracker({
 *       trackers: ['127.0.0.1:7401'],
 *       nodeGroup: 'demo',
 *       runners: { greet: async ({ job, log }) => { log.info(`hello ${job.text()}`); } },
 *     });
 *     await worker.run();
 */
export class TaskTracker {
  /** Unique id of this process start. */
  readonly incarnation: string;
  readonly #options: CheckedOptions;
  readonly #log: Logger;
  readonly #started = oneTimeEvent();
  readonly #connected = oneTimeEvent();
  readonly #left = oneTimeEvent();
  readonly #closed = oneTimeEvent();
  readonly #metrics = new WorkerMetrics();
  #accessWatch: Timer | undefined;
  #begun = false;
  readonly #clock: Clock;
  #testWatch: Timer | undefined;
  #thread: StreamSide | undefined;
  #idleRunners: IdleRunners | undefined;
  #pool: RunnerPool | undefined;
  #threads: ThreadRunners | undefined;
  /** Resolves with the function that stops the hooks of the runners. */
  #hooks: Promise<() => Promise<void>> | undefined;
  readonly #onStopError = (error: unknown): void => this.#log.warn('hook.failed', { error });
  #nodeId = '';
  #mastership: Mastership = { master: false, nodeId: '', token: 0 };
  readonly #calls: OwnerCalls;
  readonly #access: string | undefined;
  readonly #masterListeners = new Set<MasterListener>();
  #draining: Promise<void> | undefined;
  #failure: LtsError | undefined;
  #undelivered: readonly UndeliveredResult[] = [];

  /** Checks the options. Throws CONFIG_INVALID, with all problems. */
  constructor(options: TaskTrackerOptions) {
    this.#options = checkOptions(options);
    this.#log = loggerOf(options.log);
    this.#clock = clockFor(this.#options.trackers);
    this.incarnation = newId(this.#clock.now());
    this.#access = this.#options.access ?? accessFor(this.#options.trackers);
    this.#calls = new OwnerCalls('', this.#clock, this.#access);
  }

  /** Name of this node; empty before start() has resolved. */
  get nodeId(): string {
    return this.#nodeId;
  }

  /** The master of the group, as far as this worker knows. */
  get mastership(): Mastership {
    return this.#mastership;
  }

  /**
   * Calls the listener whenever the master of the group changes, and at once if it is already known. A paused process
   * may briefly still believe that it is the master, so store the token with the master's writes and refuse smaller
   * ones.
   */
  onMaster(listener: MasterListener): Disposable & { close(): void } {
    this.#masterListeners.add(listener);
    if (this.#mastership.token > 0) listener(this.#mastership);
    const close = (): void => void this.#masterListeners.delete(listener);
    return { close, [Symbol.dispose]: close };
  }

  /** Number of attempts that are running. */
  get running(): number {
    return this.#pool?.running ?? 0;
  }

  /** The results that drain() could not deliver. Empty until then. Unless they arrive later, their attempts count as lost. */
  get undelivered(): readonly UndeliveredResult[] {
    return this.#undelivered;
  }

  /** Returns the metrics of this worker in the text format of Prometheus, for the application's own `/metrics`. */
  metrics(): string {
    return this.#metrics.text(this.#options.nodeGroup, this.#options.workThreads, this.running);
  }

  /**
   * Resolves when this worker has shut down after drain(). Rejects on a fatal error: INCARNATION_SUPERSEDED (a newer
   * process has its data folder) or INTERNAL.
   */
  get closed(): Promise<void> {
    return this.#closed.promise;
  }

  /** Resolves when the owner of the group first accepts this worker. Rejects if the worker shuts down before that. */
  get connected(): Promise<void> {
    return this.#connected.promise;
  }

  /**
   * Starts the worker. Resolves when the runners and the FailStore are ready, even if no tracker is reachable yet.
   * Errors: CONFIG_INVALID (runners, files, a bundled library), STORE_FAILED and other FailStore errors, CANCELLED after
   * drain(), and that of a `start` hook.
   */
  async start(): Promise<void> {
    if (this.#begun) throw new LtsError('INVALID_ARGUMENT', 'the worker was already started once; make a new one');
    const openStream = this.#streamOpener();
    this.#begun = true;
    const {
      runners: given,
      allow,
      connections,
      secrets: secretsFile,
      tracing,
      namespace,
      logLines,
      log: _log,
      graceMs: _graceMs,
      streamThread: _streamThread,
      ...settings
    } = this.#options;
    if (settings.access !== undefined) checkCallerFolder(settings.access, systemClock.now());
    const secrets = secretsFile === undefined ? noSecrets : readSecrets(secretsFile);
    const tags = announcedTags(settings.tags, secrets);
    const url = typeof given === 'string' || given instanceof URL ? runnersUrl(given) : undefined;
    const clock = this.#clock;
    const reportBuffer = new ReportBuffer((message) => this.#thread?.post(message), clock);
    const shared = { reportBuffer, clock, mastership: (): Mastership => this.#mastership, namespace, logLines };
    const runners = url === undefined ? (given as Runners) : await loadRunners(url);
    // The time of a test does not reach other threads.
    const threads =
      url && !clock.test ? new ThreadRunners({ ...shared, url, onStopError: this.#onStopError }) : undefined;
    const routes = connections === undefined ? [] : readConnections(connections);
    const allowsAny = Object.values({ ...allow }).some((list) => list?.length);
    const { builtInRunners } = allowsAny ? await import('./built-in/built-in-runners.ts') : {};
    const builtIn = builtInRunners?.(allow, { ...settings, secrets, connections: routes, clock: systemClock }) ?? {};
    const table = makeRunnerTable(runners, clock.test ? onThisThread : threads?.perform.bind(threads), builtIn);
    const typeRules = typeRulesOf(runners);
    const api = tracing ?? (url === undefined ? undefined : await loadTracing(url));
    this.#watchRunners(runners);
    const open = await openStream();
    await this.#startHooks(runners);
    this.#threads = threads;
    this.#accessWatch = watchFolder(settings.access, this.#log, systemClock);
    const claims = new TaskClaims();
    const pool = (this.#pool = new RunnerPool({
      ...shared,
      runners: withCuts(table, settings.coordinator ? 'any' : settings.cutTypes),
      claims,
      slots: settings.workThreads,
      stopWaitMs: settings.stopWaitMs,
      calls: this.#calls,
      tracer: api && new Tracer(api),
      log: this.#log,
      catchUp: () => this.#thread?.catchUp(),
      onEnd: (run) => this.#onEnd(run),
    }));
    this.#testWatch = clock.test?.watch(() => pool.busy());
    const links = { claims: claims.shared, directLog: directLogOf(this.#log), access: this.#access };
    const offer = { tags, types: table.types, typeRules, incarnation: this.incarnation, version };
    const listener = { take: this.#take.bind(this), died: this.#died.bind(this) };
    this.#thread = open({ ...settings, ...links, ...offer }, listener);
    await this.#started.promise;
  }

  #watchRunners(runners: Runners): void {
    const idle = (this.#idleRunners = new IdleRunners(runners, this.#options, this.#calls, this.#log));
    this.connected.then(
      () => idle.check(),
      () => undefined,
    );
  }

  #onEnd(run: Run): void {
    this.#metrics.count(run);
    if (run.outcome === 'ATTEMPT_OUTCOME_FAILED' || run.outcome === 'ATTEMPT_OUTCOME_EXCEPTION')
      this.#idleRunners?.checkHandlers();
  }

  /** Chooses the thread of the streams. Throws CONFIG_INVALID if a bundle lacks the file that it would start from. */
  #streamOpener(): () => Promise<OpenStream> {
    const { streamThread, trackers, zookeeper } = this.#options;
    if (!streamThread || trackers.some(isInProcess) || accessFor(trackers) !== undefined)
      return async () => {
        const { InlineStream } = await import('./session/inline-stream.ts');
        if (zookeeper !== undefined) await (await import('./session/cluster-watch.ts')).loadZooKeeper();
        return (settings, listener) => new InlineStream(settings, this.#clock, listener);
      };
    if (isBundled)
      throw new LtsError(
        'CONFIG_INVALID',
        'a bundle lacks the file from which the worker starts its stream thread; mark light-task-scheduler as external in the bundler and install it beside the bundle, or set streamThread: false',
      );
    return async () => (settings, listener) => new StreamThread(settings, listener);
  }

  /** Throws CANCELLED if the worker is shut down before the hooks have started. */
  async #startHooks(runners: Runners): Promise<void> {
    if (this.#draining === undefined) this.#hooks = startHooks(runners, this.#onStopError);
    await this.#hooks;
    if (this.#draining !== undefined)
      throw new LtsError('CANCELLED', 'the worker was shut down before it started; make a new one');
  }

  /** Starts the worker, runs until SIGTERM or SIGINT, drains, and resolves. Rejects like start() and `closed`. */
  async run(): Promise<void> {
    if (workersAwaitingSignal.size === 0) process.on('SIGTERM', leaveAll).on('SIGINT', leaveAll);
    workersAwaitingSignal.add(this);
    try {
      await this.start().catch((error: unknown) => {
        // A signal before the start is no failure. `closed` reports all others.
        if (this.#draining === undefined) throw error;
      });
      await this.closed;
    } finally {
      workersAwaitingSignal.delete(this);
      if (workersAwaitingSignal.size === 0) removeSignalHandlers();
    }
  }

  /**
   * Shuts down gracefully: accepts no more jobs, gives running attempts `graceMs` to finish, aborts the rest (reason
   * shutdown), delivers or stores all results, and disconnects. It logs those that it could not deliver, and lists them
   * in `undelivered`. Never rejects. Later calls wait for the first.
   */
  drain(graceMs: number = this.#options.graceMs): Promise<void> {
    this.#draining ??= this.#drain(graceMs);
    return this.#draining;
  }

  /** Like drain(), for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.drain();
  }

  #take(message: ToMain): void {
    switch (message.kind) {
      case 'tasks':
        return this.#pool?.start(message.tasks);
      case 'abort':
        return this.#pool?.abort(message.handles, message.why);
      case 'pulse':
        return this.#thread?.post({ kind: 'alive' });
      case 'steps':
        return this.#calls.news.take(message.steps);
      case 'log':
        return this.#log[message.level](message.event, message.fields);
      case 'master':
        return this.#mastershipChanged(message.mastership);
      case 'ready':
        this.#nodeId = message.nodeId;
        return this.#started.resolve();
      case 'connected':
        this.#calls.address = message.tracker;
        this.#calls.isRelayed = message.isRelayed;
        this.#metrics.connected = true;
        return this.#connected.resolve();
      case 'disconnected':
        this.#metrics.connected = false;
        return;
      case 'fatal':
        return this.#fail(new LtsError(message.reason, message.message));
      case 'left':
        this.#reportUndelivered(message.undelivered ?? []);
        return this.#left.resolve();
    }
  }

  #reportUndelivered(results: readonly UndeliveredResult[]): void {
    if (results.length === 0 || this.#undelivered.length > 0) return;
    this.#undelivered = results;
    this.#log.warn('result.undelivered', {
      group: this.#options.nodeGroup,
      count: results.length,
      stored: results.filter(({ isStored }) => isStored).length,
      instanceIds: results.slice(0, maxLoggedIds).map(({ instanceId }) => instanceId),
    });
  }

  #mastershipChanged(mastership: Mastership): void {
    this.#mastership = mastership;
    this.#log.info('master.changed', { group: this.#options.nodeGroup, ...mastership });
    notifyListeners(this.#masterListeners, mastership, this.#log);
  }

  async #drain(graceMs: number): Promise<void> {
    const endsAt = systemClock.monotonic() + graceMs + this.#options.deliverMs + shutdownReserveMs;
    this.#connected.reject(new LtsError('CANCELLED', 'the worker left before a JobTracker took it'));
    if (this.#thread !== undefined && this.#failure === undefined) {
      this.#thread.post({ kind: 'leave', graceMs });
      await this.#left.promise;
    }
    // Hooks and exporters may wait for servers that are unreachable, and their own timeouts add up.
    const leftMs = Math.max(Math.round(endsAt - systemClock.monotonic()), minCleanUpMs);
    await withDeadline(this.#end(), leftMs, 'the clean-up of the worker').catch(this.#onStopError);
    this.#closed.resolve();
  }

  #died(error: LtsError): void {
    this.#fail(error);
    // The thread can no longer confirm the shutdown.
    this.#left.resolve();
  }

  /** Ends after a fatal error: running code is aborted, and finished results are in the FailStore. */
  #fail(error: LtsError): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    this.#log.error('process.failed', { error });
    this.#pool?.abortAll('lost');
    this.#started.reject(error);
    this.#connected.reject(error);
    void this.#failLater(error);
  }

  async #failLater(error: LtsError): Promise<void> {
    // Only a live thread can still store results. One that does not answer is not waited for.
    this.#thread?.post({ kind: 'leave', graceMs: 0 });
    await withDeadline(this.#left.promise, 5_000, 'storing results').catch(() => undefined);
    await this.#end();
    this.#closed.reject(error);
  }

  async #end(): Promise<void> {
    this.#accessWatch?.cancel();
    this.#testWatch?.cancel();
    this.#idleRunners?.close();
    await this.#calls.close();
    await this.#thread?.end();
    this.#metrics.connected = false;
    await this.#threads?.close();
    await this.#hooks?.then(
      (stop) => stop(),
      () => undefined,
    );
    await this.#pool?.flushSpans();
  }
}

type OpenStream = (settings: ThreadSettings, listener: StreamListener) => StreamSide;

/** Workers that drain on a signal. They share one listener, because Node.js warns of a leak when there are many. */
const workersAwaitingSignal = new Set<TaskTracker>();

/** Drains all these workers. A second signal ends the process. */
function leaveAll(): void {
  removeSignalHandlers();
  for (const worker of workersAwaitingSignal) void worker.drain();
}

function removeSignalHandlers(): void {
  process.off('SIGTERM', leaveAll).off('SIGINT', leaveAll);
}
