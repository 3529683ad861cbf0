import { inCleanContext } from '../../../shared/clean-context.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Mastership } from '../../../shared/master/master-lease.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { withDeadline } from '../../../shared/time/deadline.ts';
import type { Tracer } from '../../../shared/trace/open-telemetry.ts';
import { FeedSender } from '../feed/feed-sender.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';
import type { ReportBuffer } from '../report/report-buffer.ts';
import type { AbortReason } from '../session/messages.ts';
import { readTasks, type TaskBatch } from '../session/task-batch.ts';
import { isAhead, type TaskClaims } from '../session/task-claims.ts';
import { runJob, type RunJobDeps } from './run-job.ts';
import type { RunnerTable } from './runner-table.ts';
import { Run } from './run.ts';
import { SlotQueue } from './slot-queue.ts';
import { endAttemptSpan } from './attempt-span.ts';

/** Maximum wait at shutdown for the export of spans. */
const flushTimeoutMs = 5_000;

/** Time for which runs begin without a turn of the event loop. */
const maxBurstMs = 5;

export interface RunnerPoolDeps {
  runners: RunnerTable;
  reportBuffer: ReportBuffer;
  claims: TaskClaims;
  slots: number;
  clock: Clock;
  mastership: () => Mastership;
  namespace?: string | undefined;
  logLines?: number | undefined;
  stopWaitMs?: number | undefined;
  calls: OwnerCalls;
  tracer?: Tracer | undefined;
  log: Logger;
  /** Processes pending messages of the stream thread, such as aborts of runs that have not begun yet. */
  catchUp(): void;
  /** Called when the runner of a run has ended. */
  onEnd?(run: Run): void;
}

/**
 * The runs of this worker. Tasks that come for granted slots (session/credits.ts) begin at once, and those that were sent
 * ahead as slots become free, unless the stream thread has withdrawn them. The pool owns a run from its arrival to its report.
 */
export class RunnerPool {
  /** The runs that have a slot or have had one. */
  readonly #active = new Map<number, Run>();
  readonly #queue: SlotQueue<Run>;
  /** Whether runs are being begun, or will be in the next turn of the event loop. */
  #isBeginning = false;
  readonly #forget = (run: Run): void => void this.#active.delete(run.facts.handle);
  readonly #deps: RunnerPoolDeps;
  readonly #runDeps: RunJobDeps;

  constructor(deps: RunnerPoolDeps) {
    this.#deps = deps;
    this.#queue = new SlotQueue(deps.slots, deps.claims);
    const { runners, reportBuffer, clock, mastership, namespace, logLines, calls, tracer } = deps;
    this.#runDeps = {
      runners,
      reportBuffer,
      clock,
      mastership,
      namespace,
      logLines,
      stopWaitMs: deps.stopWaitMs,
      calls,
      openFeed: new FeedSender(calls).open,
      tracer,
      onWaiting: (run) => this.#freeSlot(run),
      onEnd: (run) => this.#end(run),
    };
  }

  #end(run: Run): void {
    const { handle, instanceId, attempt } = run.facts;
    this.#active.delete(handle);
    this.#freeSlot(run);
    this.#deps.onEnd?.(run);
    if (run.outcome !== 'ATTEMPT_OUTCOME_EXCEPTION' && run.outcome !== 'ATTEMPT_OUTCOME_FAILED') return;
    // The job goes to another worker. The JobTracker reports it if there is none.
    if (run.endCause === 'END_CAUSE_UNKNOWN_MEMBERS') return;
    const outcome = run.outcome.slice('ATTEMPT_OUTCOME_'.length);
    this.#deps.log.warn('run.failed', { instanceId, attempt, task: run.taskId, outcome, message: run.message });
  }

  get running(): number {
    return this.#active.size;
  }

  /** Names the runs that are at work, and do not only wait for time or for their parts. */
  busy(): string[] {
    const { news, connecting } = this.#deps.calls;
    return [...this.#active.values()]
      .filter((run) => connecting > 0 || !(run.isIdle?.() || news.has(run.facts.instanceId)))
      .map(({ job }) => `the runner ${job.type || 'default'} of task ${job.taskId}`);
  }

  start(tasks: TaskBatch): void {
    readTasks(tasks, (facts, job) => {
      const run = new Run(facts, job);
      this.#queue.add(run);
      if (!isAhead(facts.handle)) this.#active.set(facts.handle, run);
    });
    // Earlier tasks are still being begun, and these follow in their order.
    if (!this.#isBeginning) this.#begin();
  }

  /**
   * Begins runs. Promises settle and results leave only when this returns, so it pauses after runners have kept the thread,
   * and after each run with a timeout, which a later run that blocks would let pass.
   */
  #begin(): void {
    const { clock } = this.#deps;
    const until = clock.now() + maxBurstMs;
    this.#isBeginning = true;
    try {
      for (let run = this.#queue.take(this.#forget); run !== undefined; run = this.#queue.take(this.#forget)) {
        this.#active.set(run.facts.handle, run);
        inCleanContext(runJob, run, this.#runDeps);
        if (!this.#queue.hasNext || run.hasTimeout || clock.now() > until) break;
        this.#deps.catchUp();
      }
    } finally {
      this.#isBeginning = false;
      this.#beginSoon();
    }
  }

  #freeSlot(run: Run): void {
    this.#queue.free(run.facts.handle);
    this.#beginSoon();
  }

  #beginSoon(): void {
    if (this.#isBeginning || !this.#queue.hasNext) return;
    this.#isBeginning = true;
    this.#deps.clock.soon(() => {
      this.#deps.catchUp();
      this.#begin();
    });
  }

  abortAll(why: AbortReason): void {
    this.#queue.dropAhead();
    for (const run of this.#active.values()) run.abort(why);
  }

  abort(handles: readonly number[], why: AbortReason): void {
    for (const handle of handles) {
      const run = this.#active.get(handle);
      run?.abort(why);
      // The outcome is certain now, and code that hangs would keep its span from ever being exported.
      if (run?.aborted === 'timeout') endAttemptSpan(run);
    }
  }

  /** Ends the spans of runs that have not stopped, and exports all spans before the process may end. Never rejects. */
  async flushSpans(): Promise<void> {
    const { tracer } = this.#deps;
    if (tracer === undefined) return;
    for (const run of this.#active.values()) endAttemptSpan(run);
    await withDeadline(tracer.flush(), flushTimeoutMs, 'exporting spans').catch(() => undefined);
  }
}
