import type { CallOptions, ClientUnaryCall } from '@grpc/grpc-js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import type { Clock } from '../../../shared/time/clock.js';
import { isPassing, OwnerSearch, toCallError } from './owner-search.js';
import type { Router } from './router.js';
import type { ClientsOfTracker, TrackerClients } from './tracker-clients.js';

/** What calls need. */
export interface CallParts {
  router: Router;
  clients: TrackerClients;
  clock: Clock;
}

/** A unary call of a generated client. */
export type UnaryCall<Res> = (
  clients: ClientsOfTracker,
  options: CallOptions,
  answer: (error: unknown, response?: Res) => void,
) => ClientUnaryCall;

/**
 * Calls the owner of the group, or any owner when the group is empty: follows NOT_OWNER and tries again elsewhere
 * until the time is up. For calls that may be repeated. Throws LtsError.
 *
 * @param heldMs time for which the tracker may hold its answer back, besides `timeoutMs`
 */
export async function callOwner<Res>(
  { router, clients, clock }: CallParts,
  nodeGroup: string,
  timeoutMs: number,
  send: UnaryCall<Res>,
  heldMs = 0,
): Promise<Res> {
  const search = new OwnerSearch(router, clock, timeoutMs + heldMs);
  let last = new LtsError('NO_TRACKER', 'no JobTracker is known; start one, or check the addresses');
  for (;;) {
    const address = search.pick(nodeGroup);
    let progress = false;
    if (address !== undefined) {
      try {
        const tryMs = heldMs === 0 ? search.tryMs : Math.max(search.tryMs, heldMs + timeoutMs / 2);
        return await callOnce(clients.at(address), clock.now() + tryMs, send);
      } catch (error) {
        last = toCallError(error, address, router.advice);
        if (!isPassing(last.reason)) throw last;
        if (last.reason === 'NOT_OWNER') progress = search.follow(nodeGroup, address, last.owner ?? '');
        else search.failed(address, last.reason);
      }
    }
    if (!(await search.next(progress))) throw last;
  }
}

/** Calls exactly this tracker, once. Throws LtsError. */
export async function callAt<Res>(
  { router, clients, clock }: CallParts,
  address: string,
  timeoutMs: number,
  send: UnaryCall<Res>,
): Promise<Res> {
  try {
    return await callOnce(clients.at(address), clock.now() + timeoutMs, send);
  } catch (error) {
    throw toCallError(error, address, router.advice);
  }
}

function callOnce<Res>(clients: ClientsOfTracker, deadline: number, send: UnaryCall<Res>): Promise<Res> {
  return new Promise((resolve, reject) => {
    send(clients, { deadline }, (error, response) => {
      if (error !== null && error !== undefined) reject(error as Error);
      else resolve(response as Res);
    });
  });
}
