import { isLarge, oversizedBytes } from '../../../shared/text/result-size.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { TaskResult } from '../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import type { EndCause } from '../../../shared/job/ends/end-cause.ts';
import type { AttemptOutcome__Output } from '../../../shared/grpc/generated/lts/v1/AttemptOutcome.ts';
import { timedOut } from '../../../shared/job/failure-output.ts';
import { type EndDetails, type EndedBatch, readEnded } from '../report/ended-batch.ts';
import { ProgressBoard } from '../report/progress-board.ts';
import { ShortLogs } from '../report/short-logs.ts';
import { Deadlines } from './deadlines.ts';
import { StoppingRuns } from './stopping-runs.ts';
import type { BizLogs } from '../report/biz-logs.ts';
import type { Results } from '../report/results.ts';
import type { Attempt, Attempts } from './attempts.ts';
import type { BegunRun, RunLine, RunProgress, ToMain, ToStream } from './messages.ts';
import type { WaitingRuns } from './waiting-runs.ts';

/** The parts of a worker that reports change. */
interface ReportingNode {
  attempts: Attempts;
  results: Results;
  lines: BizLogs;
  waiting: WaitingRuns;
  pump(): void;
}

interface RunReportsDeps {
  hello: { incarnation: string };
  stopWaitMs?: number | undefined;
  post(message: ToMain): void;
  clock: Clock;
}

/** Follows each run from its start to its result: its time limit, progress, log lines and end. */
export class RunReports {
  readonly progress: ProgressBoard;
  readonly stopping: StoppingRuns;
  readonly #deadlines: Deadlines<Attempt>;
  readonly #shortLogs: ShortLogs;
  readonly #node: ReportingNode;
  readonly #deps: RunReportsDeps;

  constructor(node: ReportingNode, deps: RunReportsDeps) {
    this.#node = node;
    this.#deps = deps;
    this.progress = new ProgressBoard(deps.clock, () => node.pump());
    this.#shortLogs = new ShortLogs(node.lines, deps.clock, () => node.pump());
    this.#deadlines = new Deadlines(deps.clock, (passed) => this.#outOfTime(passed));
    this.stopping = new StoppingRuns(deps.clock, deps.stopWaitMs, (attempt, { outcome, message, endCause }) => {
      if (attempt.result === undefined) this.finish(attempt, outcome, message, true, endCause);
      node.pump();
    });
  }

  take({ lines, progress, ended }: Extract<ToStream, { kind: 'report' }>): void {
    if (lines !== undefined) this.#takeLines(lines);
    if (progress !== undefined) this.#takeProgress(progress);
    if (ended !== undefined) this.#takeEnded(ended);
    this.#shortLogs.reported(ended !== undefined);
  }

  /** Ends attempts that were withdrawn from a blocked thread. */
  giveBack(attempts: readonly Attempt[]): void {
    for (const attempt of attempts) {
      this.#node.attempts.ended(attempt);
      this.stopping.ended(attempt);
      if (attempt.result === undefined)
        this.finish(attempt, 'ATTEMPT_OUTCOME_INTERRUPTED', 'the worker is blocked; the run had not begun', false);
    }
    this.#node.pump();
  }

  close(): void {
    this.#deadlines.close();
    this.#shortLogs.close();
    this.stopping.close();
    this.progress.close();
  }

  /** Starts the time limit of a run. */
  begun(run: BegunRun): void {
    const attempt = this.#node.attempts.byHandle(run.handle);
    if (attempt === undefined || attempt.result !== undefined) return;
    attempt.limit = run;
    this.#deadlines.add(attempt, run.limitMs);
  }

  #outOfTime(passed: readonly Attempt[]): void {
    for (const attempt of passed)
      this.stopping.add(attempt, {
        outcome: 'ATTEMPT_OUTCOME_EXCEPTION',
        message: timedOut(attempt.limit?.limitMs),
        endCause: 'END_CAUSE_TIMED_OUT',
      });
    this.#deps.post({ kind: 'abort', handles: passed.map(({ handle }) => handle), why: 'timeout' });
    this.#node.pump();
  }

  /** Reports an end that does not come from the runner. */
  finish(
    attempt: Attempt,
    outcome: AttemptOutcome__Output,
    message: string,
    hasBegun = true,
    endCause?: EndCause,
  ): void {
    this.#shortLogs.release(attempt);
    this.#node.results.add(attempt, {
      instance_id: attempt.instanceId,
      attempt: attempt.attempt,
      incarnation: this.#deps.hello.incarnation,
      outcome,
      message,
      end_cause: endCause ?? 'END_CAUSE_ORDINARY',
      // 0 means that the run has certainly not started.
      started_at: hasBegun ? (attempt.limit?.startedAt ?? attempt.acceptedAt) : 0,
      ended_at: this.#deps.clock.now(),
    });
  }

  #takeEnded(ended: EndedBatch): void {
    const { incarnation } = this.#deps.hello;
    readEnded(ended, (handle, startedAt, endedAt, { outcome, message, endCause, truncated, retryAt, isMarkedDone }) => {
      const attempt = this.#node.attempts.byHandle(handle);
      if (attempt === undefined) return;
      this.#node.attempts.ended(attempt);
      this.progress.ended(handle);
      this.#node.lines.ended(attempt.instanceId, attempt.attempt);
      if (attempt.limit !== undefined) this.#deadlines.remove(attempt);
      const stopped = isMarkedDone && outcome === 'ATTEMPT_OUTCOME_SUCCESS' ? undefined : this.stopping.endOf(attempt);
      this.stopping.ended(attempt);
      this.#node.waiting.ended(attempt);
      // The result was reported earlier, because the run did not stop in time.
      if (attempt.result !== undefined) return;
      const { instanceId } = attempt;
      const result: TaskResult = {
        instance_id: instanceId,
        attempt: attempt.attempt,
        incarnation,
        outcome: stopped?.outcome ?? outcome,
        ...(stopped ? { message: stopped.message } : carried(message, outcome, endCause)),
        truncated: stopped === undefined && truncated,
        retry_at: stopped === undefined ? retryAt : 0,
        started_at: startedAt,
        ended_at: endedAt,
      };
      if (result.outcome !== 'ATTEMPT_OUTCOME_SUCCESS')
        result.end_cause = stopped?.endCause ?? endCause ?? 'END_CAUSE_ORDINARY';
      const logs = this.#shortLogs.take(attempt);
      if (logs !== undefined) result.logs = logs;
      this.#node.results.add(attempt, result);
    });
  }

  #takeLines(lines: readonly RunLine[]): void {
    for (const line of lines) {
      const attempt = this.#node.attempts.byHandle(line.handle);
      if (attempt !== undefined) this.#shortLogs.add(attempt, line);
    }
  }

  #takeProgress(entries: readonly RunProgress[]): void {
    for (const { handle, progress, text } of entries) {
      const attempt = this.#node.attempts.byHandle(handle);
      if (attempt !== undefined && attempt.result === undefined)
        this.progress.set(handle, { instance_id: attempt.instanceId, attempt: attempt.attempt, progress, text });
    }
  }
}

/** Returns the fields that carry a message. A large result needs its own, because the tracker cuts `message`. */
function carried(message: string, outcome: EndDetails['outcome'], cause: EndDetails['endCause']): TaskResult {
  const isResult = outcome === 'ATTEMPT_OUTCOME_SUCCESS';
  if (!(isResult || cause === 'END_CAUSE_OUTCOME_KEPT') || !isLarge(message)) return { message };
  const bytes = isResult && oversizedBytes(message);
  return bytes ? { oversized_bytes: bytes } : { result: message };
}
