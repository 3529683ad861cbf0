import type { GetClusterResponse__Output } from '../../shared/grpc/generated/lts/v1/GetClusterResponse.ts';
import type { Timer } from '../../shared/time/clock.ts';
import { callAt } from './discover/call-owner.ts';
import type { RunningServices } from './rpc/serve.ts';
import type { ClientDeps } from './wire-client.ts';

const checkIntervalMs = 500;
const pollIntervalMs = 5_000;

/**
 * Reports whether the gateway accepts jobs: while a tracker answers whose disk has room, or else while the FailStore has
 * room. Jobs that a tracker refuses for a full disk do not go to the FailStore.
 */
export function watchReadiness(deps: ClientDeps, failStoreBytes: number, { health, access }: RunningServices): Timer {
  const { router, clock, unsentJobs } = deps;
  let last: boolean | undefined;
  let isDiskLow = false;
  let askedAt = -Infinity;
  let timer: Timer;
  const ask = async (): Promise<void> => {
    const owner = router.ownerOf('');
    if (owner === undefined) return;
    askedAt = clock.monotonic();
    const asked = callAt(deps, owner, { name: 'AdminService/GetCluster', request: {} }, pollIntervalMs);
    const cluster = await (asked as Promise<GetClusterResponse__Output>).catch(() => undefined);
    isDiskLow = cluster?.store_warnings.some(({ reason }) => reason === 'DISK_LOW') ?? false;
  };
  const check = (): void => {
    if (router.connected && clock.monotonic() - askedAt >= pollIntervalMs) void ask();
    const hasRoom = router.connected
      ? !isDiskLow
      : (unsentJobs?.store.counts.bytes ?? Infinity) < failStoreBytes * 0.98;
    const isReady = hasRoom && !access.refusesAll;
    if (isReady !== last) health.setServing(isReady);
    last = isReady;
    timer = clock.after(checkIntervalMs, check, { unref: true });
  };
  check();
  return { cancel: () => timer.cancel() };
}
