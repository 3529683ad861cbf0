import { arrivalWaitMs } from '../../../shared/access/rpc-table.ts';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { GetInstanceRequest } from '../../../shared/grpc/generated/lts/v1/GetInstanceRequest.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { groupInNamespace } from '../../../shared/namespace/groups.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import { realMonotonic } from '../../../shared/time/clock.ts';
import { callOwner, type CallDeps } from '../discover/call-owner.ts';
import { isWorthRepeating } from '../discover/owner-search.ts';

/** Timeout of one call, including the search for a tracker. */
const callTimeoutMs = 10_000;
/** Duration of a long poll at the tracker. It is shorter than a gateway's deadline. */
const longPollTimeoutMs = 1_500;
/**
 * Maximum concurrent long polls, because a connection has room for about a hundred calls. Further waits use short
 * polls.
 */
const maxLongPolls = 50;
/**
 * Maximum concurrent polls for one owner. Further waits skip their poll, so that those of a broken stream do not crowd
 * out the submits. Random pauses give each its turn.
 */
const maxPolls = 100;
const firstPauseMs = 40;
const maxPauseMs = 1_000;
/** Number of consecutive misses after which an accepted job counts as gone. */
const maxMisses = 5;

/** The run to wait for. */
export interface AwaitedRun {
  id: string;
  nodeGroup: string;
  /** Whether the job is still in a FailStore. It cannot be found before it is sent. */
  isStored: boolean;
  /** Whether a run of another group counts as missing. */
  isGroupChecked?: boolean;
  /** Whether the id may be that of a duplicate, or of a job in an outbox. */
  followsSubmit?: boolean;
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
 * Waits for runs to end on one stream for each owner. This needs no receiver, and the next owner of the group knows the
 * answer too. Whenever a stream refuses a run or breaks, a poll finds the owner or the error, and the run goes to a stream
 * again.
 */
export class EndWaiter {
  readonly #deps: CallDeps;
  /** Number of open polls by the address of the owner. */
  readonly #polls = new Map<string | undefined, number>();
  #longPolls = 0;

  constructor(deps: CallDeps) {
    this.#deps = deps;
    deps.router.onChange(() => deps.clients.releaseMovedWaits((group) => deps.router.ownerOf(group)));
  }

  /** Resolves with the ended run, whatever its state. Rejects with the reason of the signal, or the error of a poll. */
  async end(run: AwaitedRun, signal: AbortSignal): Promise<Instance__Output> {
    const { clock, namespace } = this.#deps;
    const { nodeGroup, isStored, isGroupChecked } = run;
    let { id, followsSubmit = false } = run;
    let group = namespace && nodeGroup ? groupInNamespace(namespace, nodeGroup, 'node_group') : nodeGroup;
    for (let tries = 0, misses = 0; ; tries++) {
      signal.throwIfAborted();
      const askedAt = clock.monotonic();
      let polledAt = Infinity;
      try {
        let instance = await this.#watch(id, group, signal);
        polledAt = realMonotonic(clock);
        instance ??= await unlessAborted(this.#ask(id, group, followsSubmit, signal), signal);
        if (instance !== undefined) {
          if (isGroupChecked && instance.job?.node_group !== group)
            throw new LtsError('INSTANCE_NOT_FOUND', `group ${group} has no instance ${id}`);
          group = instance.job?.node_group ?? group;
          if (instance.ended_at > 0) return instance;
          if (followsSubmit) [id, followsSubmit] = [instance.instance_id, false];
          misses = 0;
        }
      } catch (error) {
        signal.throwIfAborted();
        const { reason } = toLtsError(error);
        const wasAwaited = followsSubmit && realMonotonic(clock) - polledAt >= arrivalWaitMs;
        if (reason === 'INSTANCE_NOT_FOUND' ? !isStored && (wasAwaited || ++misses >= maxMisses) : !isRetryable(reason))
          throw error;
      }
      // A poll that is not held, or that fails, ends at once.
      const leftMs = backoffMs(tries, firstPauseMs, maxPauseMs) - (clock.monotonic() - askedAt);
      if (leftMs > 0) await clock.sleep(leftMs, signal);
    }
  }

  /** Resolves with undefined if no stream waits for the run to its end. */
  #watch(id: string, group: string, signal: AbortSignal): Promise<Instance__Output | undefined> {
    const { router, clients } = this.#deps;
    const address = group && router.ownerOf(group);
    return new Promise((resolve, reject) => {
      const done = (instance: Instance__Output | undefined): void => {
        signal.removeEventListener('abort', abort);
        resolve(instance);
      };
      const wait = address ? clients.at(address).ends.watch(id, group, done) : undefined;
      const abort = (): void => {
        wait?.cancel();
        reject(signal.reason as Error);
      };
      if (wait === undefined) resolve(undefined);
      else signal.addEventListener('abort', abort);
    });
  }

  /** Resolves with undefined if too many polls are open. */
  async #ask(
    id: string,
    nodeGroup: string,
    followsSubmit: boolean,
    signal: AbortSignal,
  ): Promise<Instance__Output | undefined> {
    const owner = this.#deps.router.ownerOf(nodeGroup);
    if (this.#polls.get(owner) === maxPolls) return undefined;
    this.#countPolls(owner, 1);
    const isHeld = this.#longPolls < maxLongPolls;
    if (isHeld) this.#longPolls++;
    try {
      const request = {
        instance_id: id,
        node_group: nodeGroup,
        without_payload: true,
        ...(followsSubmit && { follow_submit: true }),
      };
      return await readInstance(this.#deps, { ...request, wait: isHeld ? longPollTimeoutMs : 0 }, signal);
    } finally {
      if (isHeld) this.#longPolls--;
      this.#countPolls(owner, -1);
    }
  }

  #countPolls(owner: string | undefined, change: number): void {
    const count = (this.#polls.get(owner) ?? 0) + change;
    if (count === 0) this.#polls.delete(owner);
    else this.#polls.set(owner, count);
  }
}

/** Whether a wait goes on after an error with this reason. */
export function isRetryable(reason: string): boolean {
  return isWorthRepeating(reason) || reason === 'TOO_MANY_CALLS';
}

/** Rejects when the signal aborts. The work itself continues unobserved. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    signal.addEventListener('abort', abort, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
