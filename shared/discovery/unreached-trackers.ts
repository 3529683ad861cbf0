import { openStreamClient } from '../grpc/channel.ts';
import { contract } from '../grpc/contract.ts';
import type { ClusterMap__Output } from '../grpc/generated/lts/v1/ClusterMap.ts';
import type { Clock, Timer } from '../time/clock.ts';
import { isAddress } from './routes.ts';

/** Pause before a call that has ended is made again. */
const retryMs = 2_000;

/**
 * Holds a call open to each tracker that the other trackers do not reach. A firewall between trackers is allowed, so such
 * a tracker keeps its partitions, or gets them back, while the call of a gateway or worker arrives.
 */
export class UnreachedTrackers {
  readonly #clock: Clock;
  readonly #access: string | undefined;
  /** The function that ends the calls, by address. */
  readonly #calls = new Map<string, () => void>();

  constructor(clock: Clock, access: string | undefined) {
    this.#clock = clock;
    this.#access = access;
  }

  follow({ trackers }: Pick<ClusterMap__Output, 'trackers'>): void {
    const addresses = trackers.flatMap(({ address, unreached }) => (unreached && isAddress(address) ? [address] : []));
    for (const [address, end] of this.#calls) {
      if (addresses.includes(address)) continue;
      end();
      this.#calls.delete(address);
    }
    for (const address of addresses) if (!this.#calls.has(address)) this.#call(address);
  }

  close(): void {
    this.follow({ trackers: [] });
  }

  #call(address: string): void {
    let retry: Timer | undefined;
    let isEnded = false;
    const client = openStreamClient(contract.ClusterService, address, this.#access);
    const call = client.watchCluster({ probe: true });
    const end = (): void => {
      isEnded = true;
      retry?.cancel();
      call.cancel();
      client.close();
    };
    const again = (): void => {
      if (isEnded) return;
      end();
      retry = this.#clock.after(retryMs, () => this.#call(address), { unref: true });
    };
    call.on('error', again).on('end', again).resume();
    this.#calls.set(address, end);
  }
}
