import { status, type ServiceError } from '@grpc/grpc-js';
import { connectionText } from '../../../shared/errors/connection-text.ts';
import { fromGrpcError, reasonKey } from '../../../shared/errors/grpc-status.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../shared/errors/reasons.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { proxyAnswer } from '../../../shared/errors/proxy-answer.ts';
import type { Router } from './router.ts';

/** Reasons for which a retry, perhaps at another tracker, can help. The same ids make it safe. */
const transientReasons = new Set<Reason>([
  'NOT_OWNER',
  'LOADING',
  'DRAINING',
  'NO_TRACKER',
  'OLDER_TRACKER',
  'PROVIDER_UNAVAILABLE',
  'STORE_LOCKED',
  'STORE_FAILED',
  'STALE_EPOCH',
  'DEADLINE_PASSED',
  'CANCELLED',
]);

/** Reasons that mean the address is right and only needs time. */
const sameAddressReasons = new Set<Reason>(['LOADING', 'OLDER_TRACKER', 'STORE_LOCKED', 'STORE_FAILED']);

/** Whether a retry with the same ids can help. */
export function isTransient(reason: string): boolean {
  return transientReasons.has(reason as Reason);
}

/** Whether a caller who waits for the answer should try again. An upgrade takes longer than that caller waits. */
export function isWorthRepeating(reason: string): boolean {
  return isTransient(reason) && reason !== 'OLDER_TRACKER';
}

/** Whether a call has certainly had no effect: a tracker has refused it, or there was no connection. */
export function isSureRefusal(error: unknown): boolean {
  const { code, metadata, details = '' } = error as Partial<ServiceError>;
  const hasReason = (metadata?.get(reasonKey).length ?? 0) > 0;
  return code === status.UNAVAILABLE && (hasReason || /^(No connection established|Name resolution)/.test(details));
}

const connectionErrorCodes = new Set([status.UNAVAILABLE, status.CANCELLED, status.INTERNAL, status.UNKNOWN]);

const adviceForTrackers = 'start a JobTracker, or check the setting trackers';

/** Converts the error of a call to this address. A connection error becomes NO_TRACKER. */
export function toCallError(error: unknown, address: string, advice = adviceForTrackers): LtsError {
  const { code, metadata, details } = error as Partial<ServiceError>;
  const hasReason = (metadata?.get(reasonKey).length ?? 0) > 0;
  const answer = hasReason ? undefined : proxyAnswer(error as Partial<ServiceError>, address, advice);
  if (answer !== undefined) return answer;
  if (!hasReason && code !== undefined && connectionErrorCodes.has(code)) {
    return new LtsError(
      'NO_TRACKER',
      `${address} does not answer: ${connectionText(details ?? String(error))}; ${advice}`,
      { cause: error },
    );
  }
  if (code === status.DEADLINE_EXCEEDED)
    return new LtsError(
      'DEADLINE_PASSED',
      `${address} did not answer in time; the outcome is not known: send the same ids again`,
      { cause: error },
    );
  return fromGrpcError(error);
}

/**
 * Finds the owners for a request, or for a batch of several groups. Remembers which addresses failed, which do not own
 * which group, the number of pauses, and the deadline.
 */
export class OwnerSearch {
  readonly #router: Router;
  readonly #clock: Clock;
  readonly #deadline: number;
  /** A try with less time would turn a clear refusal into an unknown outcome. */
  readonly #minTryMs: number;
  readonly #failed = new Set<string>();
  /** Trackers that refused a group and were not named as its owner since, by group. */
  readonly #refused = new Map<string, Set<string>>();
  /** Owner that a tracker named, by group. */
  readonly #namedOwners = new Map<string, string>();
  #pauseCount = 0;
  #redirects = 0;

  constructor(router: Router, clock: Clock, timeoutMs: number) {
    this.#router = router;
    this.#clock = clock;
    this.#deadline = clock.monotonic() + timeoutMs;
    this.#minTryMs = Math.min(250, timeoutMs / 100);
  }

  /** Timeout of one try. While other trackers can be tried, a silent one must not use up all the time. */
  get tryTimeoutMs(): number {
    const left = Math.max(this.#leftMs, 1);
    return this.#router.trackers.length > 1 ? Math.max(left * 0.5, Math.min(left, 250)) : left;
  }

  /** Whether the deadline has passed. */
  get isOver(): boolean {
    return this.#leftMs <= 0;
  }

  get #leftMs(): number {
    return this.#deadline - this.#clock.monotonic();
  }

  /**
   * Returns the address for a call about the group, or undefined if none is known. A call without a group also goes to
   * an owner, because only owners know workers and queues.
   */
  pick(nodeGroup: string): string | undefined {
    const refused = this.#refused.get(nodeGroup);
    const mayTry = (address: string): boolean => !this.#failed.has(address) && refused?.has(address) !== true;
    const owner = this.#namedOwners.get(nodeGroup) ?? this.#router.ownerOf(nodeGroup);
    if (owner !== undefined && mayTry(owner)) return owner;
    const { trackers } = this.#router;
    const other = trackers.find(mayTry);
    if (other === undefined) refused?.clear();
    return other ?? owner ?? trackers[0];
  }

  /** Records that the address failed for this reason. Other addresses are then tried first, if that can help. */
  failed(address: string, reason: Reason): void {
    if (sameAddressReasons.has(reason)) return;
    this.#failed.add(address);
    // The tracker that named this owner may not know yet that the owner is gone.
    for (const [nodeGroup, owner] of this.#namedOwners) if (owner === address) this.#namedOwners.delete(nodeGroup);
    this.#router.recordUnreachable(address);
  }

  /**
   * Records that the address does not own the group. Returns whether it named an owner that is worth trying at once.
   */
  follow(nodeGroup: string, address: string, owner: string): boolean {
    this.#namedOwners.delete(nodeGroup);
    const refused = this.#refused.get(nodeGroup) ?? new Set();
    this.#refused.set(nodeGroup, refused.add(address));
    if (owner === '' || owner === address) return false;
    this.#namedOwners.set(nodeGroup, owner);
    // The owner may have refused during its takeover, so the newer answer counts.
    refused.delete(owner);
    // The owner for a call without a group is valid only for that call.
    if (nodeGroup !== '') this.#router.recordOwner(nodeGroup, owner);
    return !this.#failed.has(owner) && this.#redirects < 4;
  }

  /**
   * Pauses before the next round, unless `progress` says that an untried address comes next. Returns false when the
   * time is up.
   */
  async next(progress: boolean): Promise<boolean> {
    const left = this.#leftMs;
    if (left <= 0) return false;
    if (progress && this.#redirects < 4 && left > this.#minTryMs) {
      this.#redirects++;
      return true;
    }
    const untried = this.#router.trackers.some((address) => !this.#failed.has(address));
    if (!untried) this.#failed.clear();
    // A tracker names this address as the owner now, so its earlier failure no longer counts.
    for (const owner of this.#namedOwners.values()) this.#failed.delete(owner);
    const pause = backoffMs(this.#pauseCount++, untried ? 10 : 50, 500);
    const hasTime = pause + this.#minTryMs < left;
    await this.#clock.sleep(hasTime ? pause : left);
    // The pause takes longer in a busy process.
    return hasTime && this.#leftMs > this.#minTryMs;
  }
}
