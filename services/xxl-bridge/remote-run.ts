import { CallFailed } from '../../shared/calls/call-failed.ts';
import { messageOf } from '../../shared/errors/lts-error.ts';
import type { Clock } from '../../shared/time/clock.ts';
import { NotStarted } from '../task-tracker/app.ts';
import { Postpone, type RunnerContext } from '../task-tracker/index.ts';
import type { Callbacks } from './callbacks.ts';
import { type ExecutorClient, NoSuchPath, NotSent, Unreachable } from './executor-client.ts';
import { handlerIdOf, type JobIds, ownIdOf, type Turn } from './job-ids.ts';
import { LogCopy } from './log-copy.ts';
import type { HandlerRecord } from './open-handlers.ts';
import { type Callback, successCode, type Work } from './protocol.ts';
import { failureText } from './work.ts';

const minPollMs = 2_000;
const maxPollMs = 10_000;
/** Time without a sign of a run after which it is lost. Executors repeat a failed callback after 30 s. */
const lostAfterMs = 35_000;
/** Maximum time for which the copy of its log delays a result. */
const maxLogCopyMs = 30_000;
/** Share of its timeout that an attempt may spend in waiting for its turn. */
const maxWaitShare = 0.1;
const timeoutMarginSeconds = 60;
const maxTimeoutSeconds = 2 ** 31 - 1;

/** A reason to doubt that the executor has a run. `gone` is evidence of a loss, and `silent` only a lack of answers. */
interface Doubt {
  kind: 'gone' | 'silent';
  why: string;
}

/** The executor of a run. */
export interface RemoteRunDeps {
  client: Pick<ExecutorClient, 'call' | 'endpoint' | 'library'>;
  jobIds: JobIds;
  callbacks: Callbacks;
  /** The record of the handler, on an executor in Go. */
  record?: HandlerRecord | undefined;
  /** Whether the executor is registered and answers its beats. */
  takesRuns(): boolean;
  /** Whether the executor refuses its beats, as with a wrong token. */
  isRefusing(): boolean;
  /** Whether its registration has ended at some time during this attempt. */
  hasLeft(): boolean;
  /** Called when the executor cannot take a run. */
  onDown(why: string): void;
  stopWaitMs: number;
  answerWaitMs: number;
  clock: Clock;
}

type RunContext = Pick<RunnerContext, 'signal' | 'log' | 'shard'> & {
  job: Pick<RunnerContext['job'], 'extParams' | 'executionTimeoutMs'>;
};

/*
 * One attempt on an executor:
 *
 *   await the turn → /idleBeat until it is idle → /run, once → poll /log and /idleBeat → callback → /log
 *
 * The tracker decides about overlaps and timeouts, so the executor never gets to apply its own rules.
 *
 * On failure: an attempt that has certainly not reached the executor goes back to the queue. /run is never repeated,
 * because an executor would run it twice; without a reply, the polls show whether it has arrived. A run whose executor
 * is idle or unreachable for 35 s is lost, which also finds a restart at the same address. One that only does not
 * answer may be blocked by the handler, and gets --answer-wait. An abort sends /kill and still waits for the callback,
 * because an executor is idle at once after a kill although the code goes on.
 */
export class RemoteRun {
  readonly #context: RunContext;
  readonly #deps: RemoteRunDeps;
  #jobId: number | undefined;
  /** Whether the run was sent, and nothing has shown its loss. */
  #mayRun = false;
  #wasUnreachable = false;
  #callback: Callback | undefined;
  /** Monotonic time at which the abort was noticed. */
  #abortedAt: number | undefined;
  #isKilled = false;
  /** Ends the pause between two polls. */
  #wake: () => void = () => undefined;

  constructor(context: RunContext, deps: RemoteRunDeps) {
    this.#context = context;
    this.#deps = deps;
  }

  /** Resolves with the message of a success. Rejects with the failure, or with the reason of an abort. */
  async run(work: Work): Promise<string> {
    const { client, jobIds, callbacks, clock, record } = this.#deps;
    const { signal, log, job } = this.#context;
    const awaited = callbacks.expect(client.endpoint.app, (callback) => {
      this.#callback ??= callback;
      this.#wake();
    });
    const wake = (): void => this.#wake();
    signal.addEventListener('abort', wake);
    const deadline = clock.monotonic() + (job.executionTimeoutMs || Infinity);
    const { library } = client;
    const handlerId = library === 'go' ? handlerIdOf(work.executorHandler) : undefined;
    const fixedIds = [ownIdOf(job.extParams), handlerId].filter((id) => id !== undefined);
    const turn = jobIds.enqueue(fixedIds, wake);
    try {
      await this.#awaitTurn({ isDue: () => turn.isDue() && record?.isInherited() !== true });
      await this.#awaitIdle(fixedIds[0]);
      const logDateTime = Math.trunc(clock.now());
      record?.begin(awaited.logId);
      await this.#start({ ...work, logId: awaited.logId, logDateTime });
      const copy = new LogCopy(client, awaited.logId, logDateTime, log);
      const { code, message } = await this.#awaitCallback(copy);
      // A slow log must not turn a result into a timeout.
      await copy.finish(clock, Math.min(signal.aborted ? Infinity : (deadline - clock.monotonic()) / 2, maxLogCopyMs));
      // Some executors report a killed run as a success.
      if (this.#abortedAt !== undefined) throw signal.reason;
      if (code !== successCode) throw new CallFailed(failureText(code, message));
      return message;
    } finally {
      signal.removeEventListener('abort', wake);
      const retires = this.#abortedAt !== undefined && (this.#jobId !== fixedIds[0] || library === 'node');
      const release = (): void => {
        awaited.close();
        if (this.#callback !== undefined || !this.#mayRun) record?.end();
        if (this.#jobId !== undefined) jobIds.release(this.#jobId, retires);
        turn.end();
      };
      if (library === 'go') void this.#awaitHandlerEnd().then(release);
      else release();
    }
  }

  /** Waits for the earlier runs. A wait that would use up the timeout goes on in the tracker's queue. */
  async #awaitTurn(turn: Pick<Turn, 'isDue'>): Promise<void> {
    const { clock } = this.#deps;
    const { signal, log, job } = this.#context;
    const why = 'the executor is busy with another run of this job id or handler';
    const until = clock.monotonic() + (job.executionTimeoutMs * maxWaitShare || Infinity);
    if (!turn.isDue()) log.info(`waiting: ${why}`);
    while (!turn.isDue()) {
      if (clock.monotonic() >= until) throw new Postpone(minPollMs, why);
      await this.#pause(Math.min(until - clock.monotonic(), minPollMs));
      if (signal.aborted) throw new NotStarted(messageOf(signal.reason));
      if (!this.#deps.takesRuns()) throw new NotStarted('the executor takes no more runs');
    }
  }

  /** Takes a job id. Waits for the end of a run that an earlier bridge has started under it, or exchanges a spare id. */
  async #awaitIdle(fixedId: number | undefined): Promise<void> {
    const { client, jobIds } = this.#deps;
    const { signal, log } = this.#context;
    this.#jobId = fixedId !== undefined && jobIds.take(fixedId) ? fixedId : jobIds.takeSpare();
    for (let tries = 0; ; tries++) {
      const reply = await client
        .call('idleBeat', { jobId: this.#jobId })
        .catch((error) => (error instanceof NoSuchPath ? undefined : this.#handBack(error)));
      if (signal.aborted) throw new NotStarted(messageOf(signal.reason));
      if (reply === undefined || reply.isOk) return;
      if (!this.#deps.takesRuns()) throw new NotStarted('the executor takes no more runs');
      if (tries === 10)
        log.warn(`waiting: the executor is still busy with an earlier run of job ${this.#jobId}: ${reply.message}`);
      if (this.#jobId !== fixedId) {
        jobIds.release(this.#jobId);
        this.#jobId = jobIds.takeSpare(this.#jobId + 1);
      }
      await this.#pause(Math.min(tries * tries, minPollMs));
    }
  }

  /** Waits until a handler that has outlived its attempt, or its process, ends. Its result would go to the next run. */
  async #awaitHandlerEnd(): Promise<void> {
    while (this.#mayRun && this.#callback === undefined && !this.#deps.hasLeft()) {
      if ((await this.#doubt())?.kind === 'gone') return;
      await this.#pause(minPollMs);
    }
  }

  /** Returns a timeout that never ends a run. Java gets none, because with one it confirms a kill before the code ends. */
  #timeoutSeconds(): number {
    if (this.#deps.client.library !== 'python') return 0;
    const limitMs = this.#context.job.executionTimeoutMs || Infinity;
    return Math.min(Math.ceil(limitMs / 1_000) + timeoutMarginSeconds, maxTimeoutSeconds);
  }

  async #start(request: Work & { logId: number; logDateTime: number }): Promise<void> {
    const { client } = this.#deps;
    const { shard, log } = this.#context;
    const body = {
      ...request,
      jobId: this.#jobId,
      executorBlockStrategy: 'SERIAL_EXECUTION',
      executorTimeout: this.#timeoutSeconds(),
      broadcastIndex: shard.index,
      broadcastTotal: shard.count,
    };
    const reply = await client.call(client.endpoint.runPath, body).catch((error: unknown) => {
      if (error instanceof NotSent) this.#handBack(error);
      log.warn(`it is not known yet whether the run has started: ${messageOf(error)}`);
    });
    // Without /idleBeat, only this refusal of the library for Go shows a run of an earlier bridge.
    if (reply?.isOk === false && reply.message === 'There are tasks running')
      throw new Postpone(maxPollMs, `the executor is still busy with an earlier run of job ${this.#jobId}`);
    if (reply?.isOk === false) throw new CallFailed(`the executor refused the run: ${reply.message}`);
    this.#mayRun = true;
  }

  #handBack(error: unknown): never {
    this.#deps.onDown(messageOf(error));
    throw new NotStarted(messageOf(error));
  }

  async #awaitCallback(copy: LogCopy): Promise<Callback> {
    const { clock, stopWaitMs, answerWaitMs } = this.#deps;
    const { signal } = this.#context;
    const startedAt = clock.monotonic();
    let doubtSince: number | undefined;
    let goneSince: number | undefined;
    for (;;) {
      const isAbortNew = signal.aborted && this.#abortedAt === undefined;
      const pauseMs = Math.min(Math.max((clock.monotonic() - startedAt) / 10, minPollMs), maxPollMs);
      if (!isAbortNew) await this.#pause(goneSince === undefined ? pauseMs : minPollMs);
      if (this.#callback !== undefined) return this.#callback;
      const doubt = signal.aborted && !this.#isKilled ? await this.#kill() : await this.#doubt();
      if (this.#callback === undefined) await copy.pull();
      if (this.#callback !== undefined) return this.#callback;
      const now = clock.monotonic();
      doubtSince = doubt === undefined ? undefined : (doubtSince ?? now);
      goneSince = doubt?.kind === 'gone' ? (goneSince ?? now) : undefined;
      this.#mayRun = now - (goneSince ?? now) < lostAfterMs;
      if (!this.#mayRun) throw new CallFailed(`the executor has lost the run: ${doubt?.why}`);
      if (doubt?.kind === 'silent' && now - (doubtSince ?? now) >= answerWaitMs)
        throw new CallFailed(
          `the executor has lost the run, or is blocked for longer than --answer-wait: ${doubt.why}`,
        );
      // The worker has reported the attempt by now.
      if (now - (this.#abortedAt ?? now) > stopWaitMs + minPollMs) throw signal.reason;
    }
  }

  /** Sends /kill. Returns the error if it has not arrived. */
  async #kill(): Promise<Doubt | undefined> {
    this.#abortedAt ??= this.#deps.clock.monotonic();
    try {
      const { isOk, message } = await this.#deps.client.call('kill', { jobId: this.#jobId });
      this.#isKilled = isOk;
      return isOk ? undefined : { kind: 'gone', why: `it refused the kill: ${message}` };
    } catch (error) {
      return doubtOf(error);
    }
  }

  /** Returns the reason to believe that the executor does not have the run. Undefined if it may have it. */
  async #doubt(): Promise<Doubt | undefined> {
    try {
      const { isOk: isIdle, message } = await this.#deps.client.call('idleBeat', { jobId: this.#jobId });
      if (isIdle) return this.#isKilled ? undefined : { kind: 'gone', why: 'it is idle and has sent no result' };
      // A run whose reply was lost may arrive after its kill.
      this.#isKilled = false;
      // A wrong token has the same code as a busy job.
      return this.#deps.isRefusing() ? { kind: 'gone', why: `it refuses calls: ${message}` } : undefined;
    } catch (error) {
      this.#wasUnreachable ||= error instanceof Unreachable;
      if (!(error instanceof NoSuchPath)) return doubtOf(error);
      const wasAway = this.#wasUnreachable || this.#deps.hasLeft();
      return wasAway ? { kind: 'silent', why: 'it was away, and serves no /idleBeat' } : undefined;
    }
  }

  /** Pauses until the time has passed, or a callback or an abort comes. */
  #pause(delayMs: number): Promise<void> {
    if (this.#callback !== undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#deps.clock.after(delayMs, resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}

function doubtOf(error: unknown): Doubt {
  return { kind: error instanceof Unreachable ? 'gone' : 'silent', why: messageOf(error) };
}
