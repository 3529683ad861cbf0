import type pg from 'pg';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { Lane, Sending } from './lane.ts';
import { PgFailure } from '../pg-errors.ts';

/** Runs the statements of one call within its deadline. */
export type RunStatement = <R extends pg.QueryResultRow>(
  text: string,
  values?: readonly unknown[],
) => Promise<pg.QueryResult<R>>;

/**
 * The kind of a call:
 * - `commit`: one statement, and further ones if its data make that fail
 * - `read`: exactly one statement
 * - `readAhead`: exactly one statement that may miss a split commit, because its caller tracks all changes during the
 *   read
 * - `alone`: any number of statements
 */
export type CallKind = 'commit' | 'read' | 'readAhead' | 'alone';

/**
 * The kinds of running calls behind which a call is sent without waiting. A read waits for commits, because a commit
 * that is split would be stored after it.
 */
const pipelinedBehind: Record<CallKind, readonly CallKind[]> = {
  commit: ['commit', 'read', 'readAhead'],
  read: ['read', 'readAhead'],
  readAhead: ['commit', 'read', 'readAhead'],
  alone: [],
};

/** A read that the server has rolled back is not repeated, because it would then see the commits behind it. */
const sendings: Record<CallKind, Sending> = {
  commit: { behind: true, repeats: true },
  read: { behind: true, repeats: false },
  readAhead: { behind: true, repeats: false },
  alone: { behind: false, repeats: true },
};

interface Call {
  kind: CallKind;
  begin(): void;
}

/**
 * Runs the calls of an owner on a lane in their order. Where that changes no result, a call is sent while the server
 * still works on earlier ones, so that the server does not wait for this process. The deadline of a call starts when
 * it is made.
 */
export class OrderedCalls {
  readonly #lane: Pick<Lane, 'query' | 'server'>;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #waiting: Call[] = [];
  readonly #running = new Set<Call>();
  /** Resolves when the caller of the newest call has acted on its result. */
  #lastHandled: Promise<void> = Promise.resolve();

  constructor(lane: Pick<Lane, 'query' | 'server'>, clock: Clock, timeoutMs: number) {
    this.#lane = lane;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /** Runs `work` in its turn. Rejects with the error of `work`, which is a PgFailure when a statement has failed. */
  run<T>(kind: CallKind, work: (query: RunStatement) => Promise<T>): Promise<T> {
    const done = new Promise<T>((resolve, reject) => {
      const call: Call = { kind, begin: () => void this.#perform(call, () => work(query)).then(resolve, reject) };
      const query = this.#statementsOf(call);
      this.#waiting.push(call);
    });
    this.#beginNext();
    return this.#inOrder(done);
  }

  #beginNext(): void {
    for (let [call] = this.#waiting; call !== undefined && this.#mayBegin(call); [call] = this.#waiting) {
      this.#waiting.shift();
      call.begin();
    }
  }

  #mayBegin({ kind }: Call): boolean {
    for (const running of this.#running) if (!pipelinedBehind[kind].includes(running.kind)) return false;
    return true;
  }

  async #perform<T>(call: Call, work: () => Promise<T>): Promise<T> {
    this.#running.add(call);
    try {
      return await work();
    } finally {
      this.#running.delete(call);
      this.#beginNext();
    }
  }

  /** Returns a function that runs the statements of a call that is made now. */
  #statementsOf(call: Call): RunStatement {
    const until = this.#clock.monotonic() + this.#timeoutMs;
    let statements = 0;
    return (text, values) => {
      // No further call may get between the parts of a split commit.
      if (++statements > 1) call.kind = 'alone';
      const leftMs = until - this.#clock.monotonic();
      if (leftMs > 0) return this.#lane.query(text, values, leftMs, sendings[call.kind]);
      const message = `store ${this.#lane.server}: no turn within ${this.#timeoutMs} ms; earlier calls took too long`;
      return Promise.reject(new PgFailure('STORE_FAILED', message, { rolledBack: true, kind: 'away' }));
    };
  }

  /** Several answers may arrive together. Each caller gets a turn of the event loop before the next one has its result. */
  #inOrder<T>(done: Promise<T>): Promise<T> {
    const result = Promise.allSettled([this.#lastHandled, done]).then(() => done);
    const turn = (): Promise<void> => new Promise((resolve) => this.#clock.soon(resolve));
    this.#lastHandled = result.then(turn, turn);
    return result;
  }
}
