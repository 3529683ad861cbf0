import type { Metadata } from '@grpc/grpc-js';
import { groupIn, type Message } from '../../../shared/access/rpc-row.ts';
import { arrivalWaitMs, rpcNamed } from '../../../shared/access/rpc-table.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import type { UnaryCall } from '../../../shared/grpc/unary-call.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { callInNamespace } from '../../../shared/namespace/calls.ts';
import type { Cutoff } from './cutoff.ts';
import { isSureRefusal, isWorthRepeating, OwnerSearch, toCallError } from './owner-search.ts';
import type { Router } from './router.ts';
import type { TrackerClients } from './tracker-clients.ts';

export interface CallDeps {
  router: Router;
  clients: TrackerClients;
  clock: Clock;
  cutoff?: Cutoff;
  /** Logs a warning about a request that was accepted. */
  warn?: (warning: string) => void;
  /** Metadata with the token of the caller for which `sendBatch` submits. Default: the token of this process. */
  submitAs?: Metadata;
  /** Namespace of `callOwner`. */
  namespace?: string | undefined;
}

/**
 * Calls the owner of the request's group, or any owner. Follows NOT_OWNER and retries elsewhere until the timeout, so
 * the call must be idempotent. Throws LtsError.
 */
export function callOwner<Name extends UnaryName>(
  deps: CallDeps,
  name: Name,
  request: RequestOf<Name>,
  timeoutMs: number,
  metadata?: Metadata,
  signal?: AbortSignal,
): Promise<ResponseOf<Name>> {
  return callInNamespace(deps.namespace ?? '', name, request, (full) => {
    const group = groupIn(rpcNamed(name), full as Message);
    const call = { name, request: full, metadata, signal };
    return sendToOwner(deps, group, call, timeoutMs, arrivalHoldMs(full as Message)) as Promise<ResponseOf<Name>>;
  });
}

/** Returns the time for which a tracker may hold a request until its job arrives. */
export function arrivalHoldMs(request: Message): number {
  return request['follow_submit'] === true ? arrivalWaitMs : 0;
}

/**
 * Like callOwner, for any call and group.
 *
 * @param heldMs time for which the tracker may delay its answer (long poll), in addition to `timeoutMs`
 */
export async function sendToOwner(
  { router, clients, clock }: CallDeps,
  nodeGroup: string,
  call: UnaryCall,
  timeoutMs: number,
  heldMs = 0,
): Promise<unknown> {
  const search = new OwnerSearch(router, clock, timeoutMs + heldMs);
  let last = noTrackerKnown();
  for (;;) {
    const address = search.pick(nodeGroup);
    let progress = false;
    if (address !== undefined) {
      try {
        const tryTimeoutMs = heldMs === 0 ? search.tryTimeoutMs : Math.max(search.tryTimeoutMs, heldMs + timeoutMs / 2);
        return await clients.at(address).send(call, clock.now() + tryTimeoutMs, heldMs > 0);
      } catch (error) {
        last = toCallError(error, address, router.advice);
        if (!isWorthRepeating(last.reason) || call.signal?.aborted) throw last;
        if (last.reason === 'NOT_OWNER') progress = search.follow(nodeGroup, address, last.owner ?? '');
        else search.failed(address, last.reason);
      }
    }
    if (!(await search.next(progress)) || call.signal?.aborted) throw last;
  }
}

/**
 * Like sendToOwner, for a call that hands out work. It is repeated only if it has certainly handed out nothing, and no
 * try begins after `timeoutMs`: a try that is cut short could lose its tasks.
 */
export async function pollOwner(
  { router, clients, clock }: CallDeps,
  nodeGroup: string,
  call: UnaryCall,
  timeoutMs: number,
  heldMs: number,
): Promise<unknown> {
  const search = new OwnerSearch(router, clock, timeoutMs);
  let last = noTrackerKnown();
  for (;;) {
    const address = search.pick(nodeGroup);
    let progress = false;
    if (address !== undefined) {
      try {
        return await clients.at(address).send(call, clock.now() + heldMs + timeoutMs, true);
      } catch (error) {
        last = toCallError(error, address, router.advice);
        if (!isWorthRepeating(last.reason) || call.signal?.aborted) throw last;
        if (last.reason === 'NOT_OWNER') progress = search.follow(nodeGroup, address, last.owner ?? '');
        else search.failed(address, last.reason);
        if (!isSureRefusal(error)) throw last;
      }
    }
    if (!(await search.next(progress))) throw last;
  }
}

export function noTrackerKnown(): LtsError {
  return new LtsError('NO_TRACKER', 'no JobTracker is known; start one, or check the addresses');
}

/** Calls exactly this tracker, once. Throws LtsError. */
export async function callAt(
  { router, clients, clock }: CallDeps,
  address: string,
  call: UnaryCall,
  timeoutMs: number,
): Promise<unknown> {
  try {
    return await clients.at(address).send(call, clock.now() + timeoutMs, false);
  } catch (error) {
    throw toCallError(error, address, router.advice);
  }
}
