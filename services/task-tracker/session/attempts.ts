import type { Task__Output } from '../../../shared/grpc/generated/lts/v1/Task.ts';
import type { TaskResult } from '../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import type { BegunRun } from './messages.ts';

/** An attempt on this worker: it runs, or its result waits for an ack, or both if it exceeded its time limit. */
export interface Attempt {
  /** Handle within this process: see task-claims.ts. 0 for attempts that do not run here. */
  readonly handle: number;
  /** Map key: see keyOf. */
  readonly key: string;
  readonly instanceId: string;
  readonly attempt: number;
  /** Fencing token. 0 if the attempt does not run here. */
  fence: number;
  /** Wall time of the task's arrival. 0 if the attempt does not run here. */
  readonly acceptedAt: number;
  /** Whether the runner has not ended, so that the attempt occupies a slot or waits for one. */
  running: boolean;
  /** The time limit, once the run has started. */
  limit: BegunRun | undefined;
  /** Result of the attempt, kept until a tracker has settled it. */
  result: TaskResult | undefined;
  /** Time of the result in monotonic milliseconds. */
  finishedAt: number;
  /** Whether the result is in the FailStore. */
  stored: boolean;
  /** Whether a tracker has settled the result. */
  settled: boolean;
  addedParts: boolean;
  /** Whether log lines of it have left without its result. */
  hasSentLines: boolean;
}

type AcceptedTask = Pick<Task__Output, 'instance_id' | 'attempt' | 'fencing_token' | 'begin_within'>;

/** Returns the map key of an attempt. */
export function keyOf(instanceId: string, attempt: number): string {
  return `${instanceId}/${attempt}`;
}

/** Index of attempts: the running ones by handle, and all by key. */
export class Attempts {
  readonly #byHandle = new Map<number, Attempt>();
  readonly #byKey = new Map<string, Attempt>();
  #lastHandle = 0;
  #lastAhead = 0;

  /** Number of attempts that occupy a slot or wait for one. */
  get running(): number {
    return this.#byHandle.size;
  }

  /** Handle of the newest task that was not sent ahead. */
  get lastHandle(): number {
    return this.#lastHandle;
  }

  /** Registers an accepted task. The caller has checked that it is new. */
  accept(key: string, task: AcceptedTask, now: number): Attempt {
    const handle = task.begin_within > 0 ? --this.#lastAhead : ++this.#lastHandle;
    const accepted = newAttempt(handle, key, task.instance_id, task.attempt, now);
    accepted.fence = task.fencing_token;
    accepted.running = true;
    this.#byHandle.set(accepted.handle, accepted);
    this.#byKey.set(key, accepted);
    return accepted;
  }

  /** Registers an attempt that does not run here, to hold its result. */
  addWithoutRun(instanceId: string, attempt: number): Attempt {
    const added = newAttempt(0, keyOf(instanceId, attempt), instanceId, attempt, 0);
    this.#byKey.set(added.key, added);
    return added;
  }

  byHandle(handle: number): Attempt | undefined {
    return this.#byHandle.get(handle);
  }

  byKey(key: string): Attempt | undefined {
    return this.#byKey.get(key);
  }

  addsParts(handle: number): void {
    const attempt = this.#byHandle.get(handle);
    if (attempt !== undefined) attempt.addedParts = true;
  }

  /** Frees the slot of an attempt whose runner has ended. */
  ended(attempt: Attempt): void {
    attempt.running = false;
    this.#byHandle.delete(attempt.handle);
  }

  /** Removes an attempt that needs no further report. */
  forget(attempt: Attempt): void {
    attempt.settled = true;
    this.#byKey.delete(attempt.key);
  }

  /** Attempts whose runners have not ended. */
  get runningAttempts(): IterableIterator<Attempt> {
    return this.#byHandle.values();
  }

  /** All attempts that a tracker must know of. */
  get all(): IterableIterator<Attempt> {
    return this.#byKey.values();
  }
}

function newAttempt(handle: number, key: string, instanceId: string, attempt: number, acceptedAt: number): Attempt {
  return {
    handle,
    key,
    instanceId,
    attempt,
    fence: 0,
    acceptedAt,
    running: false,
    limit: undefined,
    result: undefined,
    finishedAt: 0,
    stored: false,
    settled: false,
    addedParts: false,
    hasSentLines: false,
  };
}
