import { formatAddress, parseAddress } from '../../../shared/config/address.ts';
import { ClusterWatcher } from '../../../shared/discovery/cluster-watcher.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { gatewayRouter, type Router } from './router.ts';

interface RouterOptions {
  trackers?: readonly string[] | undefined;
  gateway?: string | undefined;
  access?: string | undefined;
}

/** Makes the router for the options of a client. Throws INVALID_ARGUMENT. */
export function toRouter({ trackers = [], gateway, access }: RouterOptions, log: Logger, clock: Clock): Router {
  if (gateway !== undefined) return gatewayRouter(checkedAddress('gateway', gateway));
  if (trackers.length === 0)
    throw new LtsError(
      'INVALID_ARGUMENT',
      'neither trackers nor gateway is given; name one, such as trackers: ["127.0.0.1:7401"]',
    );
  return new ClusterWatcher({
    trackers: trackers.map((address) => checkedAddress('trackers', address)),
    log,
    clock,
    access,
  });
}

function checkedAddress(name: string, text: string): string {
  const address = typeof text === 'string' ? parseAddress(text) : undefined;
  if (address === undefined)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `${name} has ${JSON.stringify(text)}; give host:port, such as 127.0.0.1:7401`,
    );
  return formatAddress(address);
}
