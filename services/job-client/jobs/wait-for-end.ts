import { LtsError, toLtsError } from '../../../shared/errors/lts-error.js';
import type { GetInstanceRequest } from '../../../shared/grpc/generated/lts/v1/GetInstanceRequest.js';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import { callOwner, type CallParts } from '../discover/call-owner.js';
import { isPassing } from '../discover/owner-search.js';

/** Timeout of one call, including the search for a tracker. */
const callWithinMs = 10_000;
/** Duration of a long poll at the tracker. It is shorter than a gateway's deadline. */
const answerWithinMs = 1_500;
/**
 * Maximum concurrent long polls, because a connection has room for about a hundred calls. Further waits use short
 * polls.
 */
const mostHeld = 50;
const firstPauseMs = 20;
const longestPauseMs = 1_000;
/** Number of consecutive misses after which an accepted job counts as gone. */
const mostMisses = 5;

/** The run to wait for. */
export interface AwaitedRun {
  id: string;
  nodeGroup: string;
  /** Whether the job is still in a FailStore. It cannot be found before it is sent. */
  isStored: boolean;
}

/** Reads one instance from the owner of its group. Throws INSTANCE_NOT_FOUND. */
export async function readInstance(parts: CallParts, request: GetInstanceRequest): Promise<Instance__Output> {
  const { instance } = await callOwner(parts, 'AdminService/GetInstance', request, callWithinMs);
  if (instance !== null) return instance;
  throw new LtsError('INTERNAL', `the answer for ${request.instance_id || request.task_id} holds no instance`);
}

/**
 * Waits for runs to end by asking their owners. This needs no receiver, and the next owner of the group knows the
 * answer too.
 */
export class EndWaiter {
  readonly #parts: CallParts;
  #held = 0;

  constructor(parts: CallParts) {
    this.#parts = parts;
  }

  /** Resolves with the ended run, whatever its state. Rejects with the reason of the signal, or the error of a poll. */
  async end({ id, nodeGroup, isStored }: AwaitedRun, signal: AbortSignal): Promise<Instance__Output> {
    const { clock } = this.#parts;
    for (let pauseMs = firstPauseMs, misses = 0; ; pauseMs = Math.min(pauseMs * 2, longestPauseMs)) {
      signal.throwIfAborted();
      const askedAt = clock.monotonic();
      try {
        const instance = await unlessAborted(this.#ask(id, nodeGroup), signal);
        if (instance.ended_at > 0) return instance;
        misses = 0;
      } catch (error) {
        signal.throwIfAborted();
        const { reason } = toLtsError(error);
        if (reason === 'INSTANCE_NOT_FOUND' ? !isStored && ++misses >= mostMisses : !mayPass(reason)) throw error;
      }
      // Older trackers do not support long polls and answer at once.
      const leftMs = pauseMs - (clock.monotonic() - askedAt);
      if (leftMs > 0) await clock.sleep(leftMs, signal);
    }
  }

  async #ask(id: string, nodeGroup: string): Promise<Instance__Output> {
    const isHeld = this.#held < mostHeld;
    if (isHeld) this.#held++;
    try {
      const request = { instance_id: id, node_group: nodeGroup, without_payload: true };
      return await readInstance(this.#parts, { ...request, wait: isHeld ? answerWithinMs : 0 });
    } finally {
      if (isHeld) this.#held--;
    }
  }
}

function mayPass(reason: string): boolean {
  return isPassing(reason) || reason === 'TOO_MANY_CALLS';
}

/** Rejects when the signal aborts. The work itself continues unobserved. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    signal.addEventListener('abort', abort, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
