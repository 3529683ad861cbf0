import { LtsError, toLtsError } from '../../../shared/errors/lts-error.js';
import type { GetInstanceRequest } from '../../../shared/grpc/generated/lts/v1/GetInstanceRequest.js';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import { callOwner, type CallDeps } from '../discover/call-owner.js';
import { isTransient } from '../discover/owner-search.js';

/** Timeout of one call, including the search for a tracker. */
const callTimeoutMs = 10_000;
/** Duration of a long poll at the tracker. It is shorter than a gateway's deadline. */
const longPollTimeoutMs = 1_500;
/**
 * Maximum concurrent long polls, because a connection has room for about a hundred calls. Further waits use short
 * polls.
 */
const maxLongPolls = 50;
const firstPauseMs = 20;
const maxPauseMs = 1_000;
/** Number of consecutive misses after which an accepted job counts as gone. */
const maxMisses = 5;

/** The run to wait for. */
export interface AwaitedRun {
  id: string;
  nodeGroup: string;
  /** Whether the job is still in a FailStore. It cannot be found before it is sent. */
  isStored: boolean;
}

/** Reads one instance from the owner of its group. Throws INSTANCE_NOT_FOUND. */
export async function readInstance(
  deps: CallDeps,
  request: GetInstanceRequest,
  signal?: AbortSignal,
): Promise<Instance__Output> {
  const { instance } = await callOwner(deps, 'AdminService/GetInstance', request, callTimeoutMs, undefined, signal);
  if (instance !== null) return instance;
  throw new LtsError('INTERNAL', `the answer for ${request.instance_id || request.task_id} holds no instance`);
}

/**
 * Waits for runs to end by asking their owners. This needs no receiver, and the next owner of the group knows the
 * answer too.
 */
export class EndWaiter {
  readonly #deps: CallDeps;
  #longPolls = 0;

  constructor(deps: CallDeps) {
    this.#deps = deps;
  }

  /** Resolves with the ended run, whatever its state. Rejects with the reason of the signal, or the error of a poll. */
  async end({ id, nodeGroup, isStored }: AwaitedRun, signal: AbortSignal): Promise<Instance__Output> {
    const { clock } = this.#deps;
    for (let pauseMs = firstPauseMs, misses = 0; ; pauseMs = Math.min(pauseMs * 2, maxPauseMs)) {
      signal.throwIfAborted();
      const askedAt = clock.monotonic();
      try {
        const instance = await unlessAborted(this.#ask(id, nodeGroup, signal), signal);
        if (instance.ended_at > 0) return instance;
        misses = 0;
      } catch (error) {
        signal.throwIfAborted();
        const { reason } = toLtsError(error);
        if (reason === 'INSTANCE_NOT_FOUND' ? !isStored && ++misses >= maxMisses : !isRetryable(reason)) throw error;
      }
      // Older trackers do not support long polls and answer at once.
      const leftMs = pauseMs - (clock.monotonic() - askedAt);
      if (leftMs > 0) await clock.sleep(leftMs, signal);
    }
  }

  async #ask(id: string, nodeGroup: string, signal: AbortSignal): Promise<Instance__Output> {
    const isHeld = this.#longPolls < maxLongPolls;
    if (isHeld) this.#longPolls++;
    try {
      const request = { instance_id: id, node_group: nodeGroup, without_payload: true };
      return await readInstance(this.#deps, { ...request, wait: isHeld ? longPollTimeoutMs : 0 }, signal);
    } finally {
      if (isHeld) this.#longPolls--;
    }
  }
}

function isRetryable(reason: string): boolean {
  return isTransient(reason) || reason === 'TOO_MANY_CALLS';
}

/** Rejects when the signal aborts. The work itself continues unobserved. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    signal.addEventListener('abort', abort, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
