import { messageOf } from '../../shared/errors/lts-error.ts';
import type { Logger } from '../../shared/log/logger.ts';
import type { Clock, Timer } from '../../shared/time/clock.ts';
import { every } from '../../shared/time/every.ts';
import {
  Outcome,
  RunAborted,
  type RunnerContext,
  TaskTracker,
  type TaskTrackerOptions,
} from '../task-tracker/index.ts';
import type { Callbacks } from './callbacks.ts';
import { type ExecutorClient, NoSuchPath } from './executor-client.ts';
import type { JobIds } from './job-ids.ts';
import type { OpenHandlers } from './open-handlers.ts';
import { RemoteRun } from './remote-run.ts';
import { workOf } from './work.ts';

const beatIntervalMs = 10_000;
/** Time without a registration after which an executor has left. Executors register every 30 s. */
const registrationTimeoutMs = 90_000;
/** Delay after the grace period of a shutdown until runs are aborted whose worker already drained without a limit. */
const lateAbortMs = 1_000;

export interface ExecutorDeps {
  /** The options that all workers of the bridge share. */
  worker: Omit<TaskTrackerOptions, 'nodeGroup' | 'nodeId' | 'runners'> & { graceMs: number; stopWaitMs: number };
  allowGlue: boolean;
  answerWaitMs: number;
  callbacks: Callbacks;
  handlers: OpenHandlers;
  /** Called with each worker when it has ended. */
  onWorkerEnded(worker: TaskTracker): void;
  clock: Clock;
  log: Logger;
}

/*
 * One executor, which is a worker of the cluster while it is registered and answers its beats.
 *
 * A worker cannot pause. So when the executor leaves or fails a beat, its worker drains without a time limit: it takes
 * no more tasks, and its runs end by their callbacks or are found lost. When the executor is back, a new worker starts
 * beside it under the same node id.
 */
export class Executor {
  readonly client: ExecutorClient;
  /** The worker that takes tasks, and those that drain. */
  readonly workers = new Set<TaskTracker>();
  readonly nodeId: string;
  readonly jobIds: JobIds;
  readonly #deps: ExecutorDeps;
  readonly #onGone: () => void;
  readonly #runs = new Set<AbortController>();
  readonly #beats: Timer;
  #active: TaskTracker | undefined;
  /** Timer of the registration. Undefined after the executor has left. */
  #registration: Timer | undefined;
  /** Result of the last beat. Undefined before the first. */
  #isUp: boolean | undefined;
  /** Whether the last beat that was answered was refused. */
  #isRefusing = false;
  /** Number of times that the executor has left. */
  #departures = 0;

  /** @param onGone called when the executor has left and all its runs have ended */
  constructor(nodeId: string, client: ExecutorClient, jobIds: JobIds, deps: ExecutorDeps, onGone: () => void) {
    this.nodeId = nodeId;
    this.jobIds = jobIds;
    this.client = client;
    this.#deps = deps;
    this.#onGone = onGone;
    this.#beats = every(deps.clock, beatIntervalMs, () => void this.#beat());
  }

  /** Takes a first or repeated registration. */
  registered(): void {
    const { clock, log } = this.#deps;
    if (this.#registration === undefined) log.info('executor.registered', this.#fields);
    this.#registration?.cancel();
    this.#registration = clock.after(registrationTimeoutMs, () => this.leave('it has not registered for 90 s'));
    if (this.#active === undefined) void this.#beat();
  }

  /** Gives the executor no more runs until it registers again. */
  leave(why: string, graceMs = Number.POSITIVE_INFINITY): void {
    if (this.#registration === undefined) return;
    this.#deps.log.info('executor.left', { ...this.#fields, why });
    this.#registration.cancel();
    this.#registration = undefined;
    this.#departures++;
    this.#retireWorker(graceMs);
    this.#endIfGone();
  }

  /** Lets the runs finish within the grace period, and kills the rest. Never rejects. */
  async drain(): Promise<void> {
    const { clock, worker } = this.#deps;
    this.leave('the bridge is shut down', worker.graceMs);
    const timer = clock.after(worker.graceMs + lateAbortMs, () => {
      for (const run of this.#runs) run.abort(new RunAborted('shutdown'));
    });
    await Promise.all([...this.workers].map((each) => each.drain()));
    timer.cancel();
  }

  get #fields(): { app: string; url: string } {
    const { app, url } = this.client.endpoint;
    return { app, url: url.href };
  }

  async #beat(): Promise<void> {
    try {
      const { isOk, message } = await this.client.call('beat', {});
      this.#isRefusing = !isOk;
      if (!isOk) return this.#down(`it refuses calls: ${message.slice(0, 200)}`);
    } catch (error) {
      // Some executors serve no beats, so their registrations must do.
      if (!(error instanceof NoSuchPath)) return this.#down(messageOf(error));
    }
    if (this.#isUp === false) this.#deps.log.info('executor.up', this.#fields);
    this.#isUp = true;
    if (this.#registration !== undefined) this.#active ??= this.#startWorker();
  }

  #down(why: string): void {
    if (this.#isUp !== false) this.#deps.log.warn('executor.down', { ...this.#fields, why });
    this.#isUp = false;
    this.#retireWorker(Number.POSITIVE_INFINITY);
  }

  #retireWorker(graceMs: number): void {
    void this.#active?.drain(graceMs);
    this.#active = undefined;
  }

  #startWorker(): TaskTracker {
    const worker = new TaskTracker({
      ...this.#deps.worker,
      nodeGroup: this.client.endpoint.app,
      nodeId: this.nodeId,
      runners: (context) => this.#run(context),
    });
    this.workers.add(worker);
    void this.#follow(worker);
    return worker;
  }

  /** Runs a worker to its end. One that fails is replaced at the next beat. */
  async #follow(worker: TaskTracker): Promise<void> {
    try {
      await worker.start();
      await worker.closed;
    } catch (error) {
      if (worker === this.#active) this.#deps.log.error('executor.failed', { ...this.#fields, error });
    }
    if (worker === this.#active) this.#active = undefined;
    this.workers.delete(worker);
    this.#deps.onWorkerEnded(worker);
    this.#endIfGone();
  }

  #endIfGone(): void {
    if (this.#registration !== undefined || this.workers.size > 0) return;
    this.#beats.cancel();
    this.#onGone();
  }

  async #run({ job, log, shard, period, signal, markDone }: RunnerContext): Promise<Outcome> {
    const { callbacks, handlers, clock, worker, allowGlue, answerWaitMs } = this.#deps;
    const work = workOf({ job, period, log }, allowGlue);
    const departures = this.#departures;
    const stop = new AbortController();
    signal.addEventListener('abort', () => stop.abort(signal.reason));
    const run = new RemoteRun(
      { job, log, shard, signal: stop.signal },
      {
        client: this.client,
        jobIds: this.jobIds,
        callbacks,
        record:
          this.client.library === 'go' ? handlers.recordOf(this.client.endpoint, work.executorHandler) : undefined,
        takesRuns: () => this.#active !== undefined,
        isRefusing: () => this.#isRefusing,
        hasLeft: () => this.#registration === undefined || this.#departures > departures,
        answerWaitMs,
        onDown: (why) => this.#down(why),
        stopWaitMs: worker.stopWaitMs,
        clock,
      },
    );
    this.#runs.add(stop);
    try {
      const result = await run.run(work);
      // A handler that was killed for a cancel or a timeout may report a success.
      const why = (signal.reason as RunAborted | undefined)?.why;
      if (why === 'shutdown' || why === 'lost') markDone();
      return Outcome.success(result);
    } finally {
      this.#runs.delete(stop);
    }
  }
}
