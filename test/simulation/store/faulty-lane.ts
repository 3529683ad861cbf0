import { LtsError } from '../../../shared/errors/lts-error.ts';
import { CommitFailed } from '../../../services/job-tracker/store/commit-failed.ts';
import { type Process, Queue, type Scheduler } from '../scheduler.ts';
import type { StatementLane } from './memory-store.ts';

type Result = { value: unknown } | { error: Error };

interface Call {
  name: string;
  statement: () => unknown;
  /** Answers the caller, once. */
  settle(result: Result): void;
  executed: boolean;
}

/** Reasons with which calls are refused. */
export type Refusal = 'STORE_LOCKED' | 'STORE_FAILED' | 'DISK_LOW';

/**
 * A connection of a tracker to the database. Statements run and are answered in the order of the calls. If it breaks,
 * or a statement is not answered in time, nobody knows the outcome: statements on their way are lost, or take effect
 * some time later.
 */
export class FaultyLane implements StatementLane {
  readonly #scheduler: Scheduler;
  readonly #process: Process;
  readonly #deadlineMs: number;
  /** Runs a statement for this connection. */
  readonly #execute: (statement: () => unknown) => unknown;
  #calls: Call[] = [];
  readonly #runs: Queue;
  readonly #leaving: Queue;
  readonly #answers: Queue;
  /** Until then no statement of this connection runs. */
  slowUntil = 0;
  refusing: Refusal | undefined;
  isCutOff = false;
  /** Statements on their way take effect before this time, or not at all. */
  lateUntil = Number.POSITIVE_INFINITY;

  constructor(
    scheduler: Scheduler,
    process: Process,
    deadlineMs: number,
    execute: (statement: () => unknown) => unknown,
  ) {
    this.#scheduler = scheduler;
    this.#process = process;
    this.#deadlineMs = deadlineMs;
    this.#execute = execute;
    this.#runs = new Queue(scheduler);
    this.#leaving = new Queue(scheduler);
    this.#answers = new Queue(scheduler);
  }

  /** Number of calls without an answer. */
  get pending(): number {
    return this.#calls.length;
  }

  run<T>(name: string, statement: () => T): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const answer = (result: Result): void => {
        const what = 'error' in result ? result.error.message : 'done';
        this.#answers.after(
          this.#scheduler.random.tail(1, 30),
          `store ${name} ${what}`,
          () => ('error' in result ? reject(result.error) : resolve(result.value as T)),
          this.#process,
        );
      };
      if (this.isCutOff) return answer({ error: failure(name, 'STORE_FAILED', 'no connection', true) });
      if (this.refusing !== undefined)
        return answer({ error: failure(name, this.refusing, 'the store refuses', true) });
      const deadline = this.#scheduler.after(this.#deadlineMs, `store ${name} deadline`, () =>
        this.breakDown('no answer in time'),
      );
      const settle = (result: Result): void => {
        deadline.cancel();
        answer(result);
      };
      const call: Call = { name, statement, settle, executed: false };
      this.#calls.push(call);
      const runsInMs = Math.max(this.slowUntil - this.#scheduler.now, this.#scheduler.random.tail(2, 60));
      this.#runs.after(runsInMs, `store ${name}`, () => this.#reach(call));
    });
  }

  /** Breaks the connection, so that no caller knows the outcome of its call. */
  breakDown(why: string): void {
    const { random } = this.#scheduler;
    for (const call of this.#calls.splice(0)) {
      call.settle({ error: failure(call.name, 'STORE_FAILED', why, false) });
      if (call.executed) continue;
      const lateMs = Math.min(random.tail(2_000, 20_000), Math.max(this.lateUntil - this.#scheduler.now, 0));
      call.executed = true;
      // Some of the statements on their way are lost. The others run after the caller has gone.
      if (random.chance(0.5)) this.#scheduler.after(lateMs, `store late ${call.name}`, () => this.#attempt(call));
    }
    this.#runs.forget();
    this.slowUntil = 0;
  }

  #reach(call: Call): void {
    if (call.executed) return;
    call.executed = true;
    const result = this.#attempt(call);
    // The connection may still break until the answer has left.
    this.#leaving.after(this.#scheduler.random.tail(1, 20), `store ${call.name} answers`, () => {
      if (!this.#calls.includes(call)) return;
      this.#calls = this.#calls.filter((each) => each !== call);
      call.settle(result);
    });
  }

  #attempt(call: Call): Result {
    try {
      return { value: this.#execute(call.statement) };
    } catch (error) {
      return { error: error as Error };
    }
  }
}

function failure(name: string, reason: Refusal, why: string, rolledBack: boolean): Error {
  return name === 'commit' ? new CommitFailed(reason, why, rolledBack) : new LtsError(reason, why);
}
