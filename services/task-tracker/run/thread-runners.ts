import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import type { Worker } from 'node:worker_threads';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Mastership } from '../../../shared/master/master-lease.ts';
import { startThread } from '../../../shared/start-thread.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { type FromThreadFeed, takeFromThread } from '../feed/thread-feed.ts';
import type { JobContext } from './job-context.ts';
import { readEnded } from '../report/ended-batch.ts';
import type { ReportBuffer } from '../report/report-buffer.ts';
import type { ToStream } from '../session/messages.ts';
import { isBundled } from '../../../shared/on-demand.cjs';
import { withDeadline } from '../../../shared/time/deadline.ts';
import { stopHookTimeoutMs } from './hooks.ts';
import type { Perform } from './runner-table.ts';
import type { Run } from './run.ts';
import type { RunnerThreadSettings, ToRunnerThread } from './thread-messages.ts';

/** Time for which an aborted run may continue before its thread is terminated, in milliseconds. */
const stopTimeoutMs = 2_000;

export interface ThreadRunnersDeps {
  /** URL of the module that exports the runners. */
  url: string;
  reportBuffer: ReportBuffer;
  clock: Clock;
  mastership: () => Mastership;
  namespace?: string | undefined;
  logLines?: number | undefined;
  /** Called when a `stop` hook has failed in a thread. */
  onStopError: (error: unknown) => void;
}

/**
 * Thread pool for runners with `thread: true`. A thread runs one task at a time and is kept for the next one. There are
 * never more than slots; idle ones beyond the number of processors are ended.
 */
export class ThreadRunners {
  readonly #deps: ThreadRunnersDeps;
  readonly #all = new Set<RunnerThread>();
  readonly #idle: RunnerThread[] = [];

  constructor(deps: ThreadRunnersDeps) {
    this.#deps = deps;
  }

  /** Returns the perform function of a type. Throws CONFIG_INVALID in a bundle. */
  perform(type: string): Perform {
    if (isBundled)
      throw new LtsError(
        'CONFIG_INVALID',
        `runners: ${type} asks for a thread of its own, whose file a bundle lacks; mark light-task-scheduler as external in the bundler`,
      );
    return async (context, run) => {
      const thread = this.#idle.pop() ?? this.#spawn();
      try {
        await thread.run(type, run, context as JobContext);
      } finally {
        if (thread.alive && this.#idle.length < availableParallelism()) this.#idle.push(thread);
        else await this.#end(thread);
      }
    };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#all].map((thread) => this.#end(thread)));
  }

  #spawn(): RunnerThread {
    const thread = new RunnerThread(this.#deps, () => this.#forget(thread));
    this.#all.add(thread);
    return thread;
  }

  async #end(thread: RunnerThread): Promise<void> {
    this.#forget(thread);
    await thread.stop();
  }

  #forget(thread: RunnerThread): void {
    this.#all.delete(thread);
    const at = this.#idle.indexOf(thread);
    if (at >= 0) this.#idle.splice(at, 1);
  }
}

/** A run in a thread, awaited by the main thread. */
interface AwaitedRun {
  run: Run;
  context: JobContext;
  resolve(): void;
  reject(error: Error): void;
}

class RunnerThread {
  readonly #deps: ThreadRunnersDeps;
  readonly #worker: Worker;
  #waiting: AwaitedRun | undefined;
  alive = true;

  constructor(deps: ThreadRunnersDeps, onGone: () => void) {
    this.#deps = deps;
    const workerData: RunnerThreadSettings = { url: deps.url, namespace: deps.namespace, logLines: deps.logLines };
    // It inherits the flags of this process, whose loaders the runners may need.
    this.#worker = startThread(new URL('runner-thread.js', import.meta.url), { workerData });
    this.#worker.on('message', (message: ToStream | FromThreadFeed) => this.#take(message));
    const gone = (error: Error): void => {
      this.alive = false;
      onGone();
      this.#waiting?.reject(error);
    };
    this.#worker.on('error', gone);
    this.#worker.on('exit', (code) =>
      gone(new Error(`the runner's thread ended with code ${code} before the run did`)),
    );
  }

  async run(type: string, run: Run, context: JobContext): Promise<void> {
    const { clock } = this.#deps;
    let timer: Timer | undefined;
    const onAbort = (): void => {
      this.#post({ kind: 'abort', why: run.aborted ?? 'cancelled' });
      timer = clock.after(stopTimeoutMs, () => void this.end(), { unref: true });
    };
    try {
      await new Promise<void>((resolve, reject) => {
        this.#waiting = { run, context, resolve, reject };
        this.#post({
          kind: 'run',
          type,
          facts: { ...run.facts, trace: run.trace },
          job: run.jobBytes.slice(),
          mastership: this.#deps.mastership(),
        });
        run.signal.addEventListener('abort', onAbort, { once: true });
      });
    } finally {
      this.#waiting = undefined;
      timer?.cancel();
      run.signal.removeEventListener('abort', onAbort);
    }
  }

  /** Ends the thread. An idle one runs its `stop` hooks first. */
  async stop(): Promise<void> {
    if (this.alive && this.#waiting === undefined) {
      const exited = once(this.#worker, 'exit');
      this.#post({ kind: 'stop' });
      await withDeadline(exited, stopHookTimeoutMs, 'the stop hook').catch(this.#deps.onStopError);
    }
    await this.end();
  }

  async end(): Promise<void> {
    this.alive = false;
    await this.#worker.terminate();
  }

  #post(message: ToRunnerThread): void {
    this.#worker.postMessage(message);
  }

  #take(message: ToStream | FromThreadFeed): void {
    const waiting = this.#waiting;
    if (waiting === undefined) return;
    if (message.kind === 'emit' || message.kind === 'flush')
      return takeFromThread(waiting.context.feed.sink, message, (flushed) => this.#post(flushed));
    if (message.kind !== 'report') return;
    const { reportBuffer } = this.#deps;
    for (const line of message.lines ?? []) reportBuffer.line(line);
    for (const progress of message.progress ?? []) reportBuffer.progress(progress);
    if (message.ended === undefined) return;
    readEnded(message.ended, (_handle, _startedAt, _endedAt, details) => {
      waiting.run.settle(details);
      waiting.run.isMarkedDone = details.isMarkedDone === true;
    });
    waiting.resolve();
  }
}
